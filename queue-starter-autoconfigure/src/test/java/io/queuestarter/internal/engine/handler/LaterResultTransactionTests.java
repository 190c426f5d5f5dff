package io.queuestarter.internal.engine.handler;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.mockito.Mockito.mock;

/** A transaction must not commit before the result of its handler is known. */
class LaterResultTransactionTests {

	private final JdbcTransactionManager manager = new JdbcTransactionManager(
			new DriverManagerDataSource(Database.h2()));

	static Stream<Object> refused() {
		return Stream.of(new ReturnsStage(), new ReturnsMono(), new ReturnsFutures(), new ReturnsObject(),
				new LetterListener());
	}

	@ParameterizedTest
	@MethodSource("refused")
	void startIsRefused(Object handler) {
		assertThatException().isThrownBy(() -> QueueSimulator.of(this.manager, handler).close())
			.withStackTraceContaining(handler.getClass().getSimpleName() + ".debit has @Transactional, but returns");
	}

	@Test
	void handlersWithoutEarlyCommitRun() {
		try (QueueSimulator queues = QueueSimulator.of(this.manager, new Allowed())) {
			assertThat(List.of("read-only", "none", "async", "acknowledging", "value"))
				.allSatisfy((queue) -> assertThat(queues.send(queue, "trip").awaitProcessed().attempts()).isOne());
		}
	}

	@Test
	void reactiveTransactionEndsWithItsMono() {
		try (QueueSimulator queues = QueueSimulator.of(mock(ReactiveTransactionManager.class), new ReturnsMono())) {
			assertThat(queues.send("debits", "trip").awaitProcessed().attempts()).isOne();
		}
	}

	static class ReturnsStage {

		@Transactional
		@QueueListener(id = "debits", topics = "trips", groupId = "g")
		CompletionStage<String> debit(String trip) {
			return CompletableFuture.completedFuture(trip);
		}

	}

	@Transactional
	static class ReturnsMono {

		@QueueListener(id = "debits", topics = "trips", groupId = "g")
		Mono<String> debit(String trip) {
			return Mono.just(trip);
		}

	}

	static class ReturnsFutures {

		@jakarta.transaction.Transactional
		@QueueListener(id = "debits", topics = "trips", groupId = "g")
		List<CompletableFuture<String>> debit(String trip) {
			return List.of();
		}

	}

	static class ReturnsObject {

		@Transactional
		@QueueListener(id = "debits", topics = "trips", groupId = "g")
		Object debit(String trip) {
			return CompletableFuture.completedFuture(trip);
		}

	}

	static class LetterListener {

		@QueueListener(id = "debits", topics = "trips", groupId = "g")
		void charge(String trip) {
		}

		@Transactional
		@QueueDeadLetterListener(queue = "debits")
		CompletionStage<String> debit(QueueDeadLetter letter) {
			return CompletableFuture.completedFuture("refunded");
		}

	}

	static class Allowed {

		@Transactional(readOnly = true)
		@QueueListener(id = "read-only", topics = "read-only", groupId = "g")
		CompletionStage<String> read(String trip) {
			return CompletableFuture.completedFuture(trip);
		}

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		@QueueListener(id = "none", topics = "none", groupId = "g")
		CompletionStage<String> without(String trip) {
			return CompletableFuture.completedFuture(trip);
		}

		@Async
		@Transactional
		@QueueListener(id = "async", topics = "async", groupId = "g")
		CompletableFuture<String> elsewhere(String trip) {
			return CompletableFuture.completedFuture(trip);
		}

		@Transactional
		@QueueListener(id = "acknowledging", topics = "acknowledging", groupId = "g")
		void acknowledge(String trip, Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
		}

		@Transactional
		@QueueListener(id = "value", topics = "value", groupId = "g")
		String value(String trip) {
			return trip;
		}

	}

}
