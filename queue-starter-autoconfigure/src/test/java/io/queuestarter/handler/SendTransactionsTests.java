package io.queuestarter.handler;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Slow handlers that send hold up no others.
 */
class SendTransactionsTests {

	private final SendTransactions transactions = new SendTransactions(new DefaultKafkaProducerFactory<>(Map.of()));

	@Test
	void onlyAFewBeginAtOnceUnlessTheirHandlersAreSlow() {
		List<SendTransactions.Turn> turns = Stream.generate(this.transactions::awaitTurn).limit(32).toList();
		CompletableFuture<SendTransactions.Turn> next = CompletableFuture.supplyAsync(this.transactions::awaitTurn);
		assertThat(next).failsWithin(Duration.ofMillis(50));

		turns.get(0).handlerContinues();

		assertThat(next).succeedsWithin(Duration.ofSeconds(30));
	}

}
