package io.queuestarter.internal.engine.handler.decode;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class DeserializersTests {

	private static final long SLOW = Duration.ofMillis(20).toNanos();

	private final AtomicInteger created = new AtomicInteger();

	private final Deserializers instances = new Deserializers(new StringDeserializer(), () -> {
		this.created.incrementAndGet();
		return new StringDeserializer();
	});

	@Test
	void oneThatStaysSlowOnAverageGetsCompany() throws InterruptedException {
		for (int call = 0; call < 100; call++) {
			this.instances.giveBack(this.instances.take(), (call % 2 == 0) ? 0 : SLOW);
		}

		assertThat(this.instances.take()).isNotSameAs(this.instances.take());
		assertThat(this.created).hasValue(1);
	}

	@Test
	void lookUpsOfSchemasAreWaitedForUntilTheAttemptIsInterrupted() throws InterruptedException {
		for (int call = 0; call < 100; call++) {
			this.instances.giveBack(this.instances.take(), (call < 20 || call == 70) ? 10 * SLOW : 0);
		}
		this.instances.take();
		Thread.currentThread().interrupt();

		assertThatExceptionOfType(InterruptedException.class).isThrownBy(this.instances::take);
		assertThat(this.created).hasValue(0);
	}

	@Test
	@Tag("slow")
	void oneThatHangsIsReplaced() throws InterruptedException {
		assertThat(this.instances.take()).isNotSameAs(this.instances.take());
	}

}
