package io.queuestarter.internal.engine.queue.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class StartingQueuesTests {

	private long millis;

	private final StartingQueues starting = new StartingQueues(() -> TimeUnit.MILLISECONDS.toNanos(this.millis));

	@Test
	void firstConsumerWaitsUntilNoFurtherOneFollows() {
		BooleanSupplier waits = this.starting.addConsumer();
		this.millis = 400;
		this.starting.addConsumer();

		this.millis = 899;
		assertThat(waits.getAsBoolean()).isTrue();
		this.millis = 900;
		assertThat(waits.getAsBoolean()).isFalse();
	}

	@Test
	void checksWaitForOtherQueuesOnlyInTheFirstFifteenSeconds() {
		assertThat(this.starting.untilFirstRecords(101)).isZero();
		this.starting.addConsumer();
		assertThat(this.starting.untilFirstRecords(1)).isZero();
		assertThat(this.starting.untilFirstRecords(101)).hasSeconds(5);
		this.millis = 14_000;
		this.starting.addConsumer();
		assertThat(this.starting.untilFirstRecords(101)).hasSeconds(1);
		this.millis = 60_000;
		this.starting.addConsumer();
		assertThat(this.starting.untilFirstRecords(101)).isZero();
	}

	@Test
	void waitEndsAlthoughConsumersKeepComing() {
		BooleanSupplier waits = this.starting.addConsumer();
		this.millis = 15_000;
		this.starting.addConsumer();

		assertThat(waits.getAsBoolean()).isFalse();
	}

}
