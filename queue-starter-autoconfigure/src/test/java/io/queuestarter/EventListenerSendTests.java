package io.queuestarter;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A handler debits, and a callback of its transaction sends with a transactional
 * {@code KafkaTemplate}. The value of a record says how.
 */
@Tag("broker")
class EventListenerSendTests {

	private static final List<String> DELIVERED = List.of("event", "event, send", "send, event", "event, event",
			"afterCommit", "afterCompletion", "inner, send", "undone");

	@ParameterizedTest
	@CsvSource({ "none, false", "record, false", "none, true" })
	void sendsAreCommittedOrTheRecordIsALetter(String inbox, boolean isAsync) {
		String topic = Broker.newTopic("debits", 1);
		String receipts = Broker.newTopic("receipts", 1, Map.of("max.message.bytes", "10000"));
		try (QueueApp app = QueueApp.of(Billing.class, Transactions.class, isAsync ? AsyncHandler.class : Handler.class)
			.with("topic", topic)
			.with("receipts", receipts)
			.with("kafka-queue.defaults.inbox", inbox)
			.with("kafka-queue.inbox.initialize-schema", "always")
			.with("spring.kafka.producer.transaction-id-prefix", topic)
			.start()) {
			Stream.concat(DELIVERED.stream(), Stream.of("refused", "oversized"))
				.forEach((steps) -> Broker.send(topic, null, steps));

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == DELIVERED.size() + 2);

			assertThat(TransactionTests.committed(receipts)).containsExactlyInAnyOrderElementsOf(
					DELIVERED.stream().flatMap((steps) -> Stream.of(steps.split(", ")).map((step) -> steps)).toList());
			assertThat(DeadLetter.await(topic, 2)).map(DeadLetter::exception)
				.containsOnly(QueuePartialCommitException.class.getName())
				.hasSize(2);
			assertThat(app.bean(JdbcTemplate.class).queryForObject("SELECT count(*) FROM debit", Integer.class))
				.isEqualTo(DELIVERED.size() + 2);
		}
	}

	record Debited(String receipt) {

	}

	record Undone(String receipt) {

	}

	record Handler(Billing billing) {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void handle(String steps) {
			this.billing.debit(steps);
		}

	}

	@EnableAsync
	static class AsyncHandler {

		@Autowired
		private Billing billing;

		@Async
		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		CompletableFuture<Boolean> handle(String steps) {
			this.billing.debit(steps);
			return CompletableFuture.completedFuture(true);
		}

	}

	record Billing(JdbcTransactionManager manager, JdbcTemplate jdbc, KafkaTemplate<Object, Object> kafka,
			ApplicationEventPublisher events, @Value("${receipts}") String receipts) {

		void debit(String steps) {
			new TransactionTemplate(this.manager).executeWithoutResult((transaction) -> {
				this.jdbc.update("INSERT INTO debit VALUES (1)");
				Stream.of(steps.split(", ")).forEach((step) -> take(step, steps));
			});
		}

		private void take(String step, String receipt) {
			TransactionTemplate inner = new TransactionTemplate(this.manager);
			inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			switch (step) {
				case "send" -> send(receipt);
				case "event" -> this.events.publishEvent(new Debited(receipt));
				// The broker refuses the first, and the producer the second.
				case "refused" -> this.events.publishEvent(new Debited("x".repeat(20_000)));
				case "oversized" -> this.events.publishEvent(new Debited("x".repeat(2_000_000)));
				case "inner" -> inner.executeWithoutResult((transaction) -> take("event", receipt));
				case "undone" -> inner.executeWithoutResult((transaction) -> {
					this.events.publishEvent(new Undone(receipt));
					transaction.setRollbackOnly();
				});
				default -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						if (step.equals("afterCommit")) {
							send(receipt);
						}
					}

					@Override
					public void afterCompletion(int status) {
						if (step.equals("afterCompletion")) {
							send(receipt);
						}
					}

				});
			}
		}

		private void send(String receipt) {
			this.kafka.send(this.receipts, receipt);
		}

		@TransactionalEventListener
		void debited(Debited event) {
			send(event.receipt());
		}

		@TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
		void undone(Undone event) {
			send(event.receipt());
		}

	}

	@EnableTransactionManagement
	static class Transactions {

		@Bean
		DriverManagerDataSource dataSource() {
			return new DriverManagerDataSource(Database.h2());
		}

		@Bean
		JdbcTemplate jdbc(DriverManagerDataSource database) {
			JdbcTemplate jdbc = new JdbcTemplate(database);
			jdbc.execute("CREATE TABLE debit (cents INT)");
			return jdbc;
		}

		@Bean
		@Primary
		JdbcTransactionManager transactionManager(DriverManagerDataSource database) {
			return new JdbcTransactionManager(database);
		}

	}

}
