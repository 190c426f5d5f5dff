package io.queuestarter.internal.engine.handler;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;

import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.transaction.OpenSends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.then;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link SendTransactionLimiter} and {@link SendTransaction}.
 */
class SendTransactionLimiterTests {

	private final SendTransactionLimiter transactions = new SendTransactionLimiter(
			new DefaultKafkaProducerFactory<>(Map.of()));

	@Test
	void onlyAFewBeginAtOnceUnlessTheirHandlersAreSlow() {
		List<SendTransactionLimiter.Permit> turns = Stream.generate(this.transactions::acquire).limit(32).toList();
		CompletableFuture<SendTransactionLimiter.Permit> next = CompletableFuture
			.supplyAsync(this.transactions::acquire);
		assertThat(next).failsWithin(Duration.ofMillis(50));

		turns.get(0).handlerContinues();

		assertThat(next).succeedsWithin(Duration.ofSeconds(30));
	}

	@Test
	void acknowledgementDoesNotCountIfTheSendGetsNoProducer() {
		DefaultKafkaProducerFactory<String, String> producers = new DefaultKafkaProducerFactory<>(Map.of());
		producers.setTransactionIdPrefix("no-serializers-");
		HandlerCall call = mock(HandlerCall.class);
		Runnable settle = mock(Runnable.class);
		willAnswer((invocation) -> {
			OpenSends.after(invocation.getArgument(0), settle);
			return null;
		}).given(call).awaitSends(any());

		assertThatExceptionOfType(ConfigException.class)
			.isThrownBy(() -> new SendTransaction(new SendTransactionLimiter(producers), call)
				.run(() -> new KafkaTemplate<>(producers).send("charges", "trip")));

		then(call).should().markUndone();
		then(settle).shouldHaveNoInteractions();
	}

}
