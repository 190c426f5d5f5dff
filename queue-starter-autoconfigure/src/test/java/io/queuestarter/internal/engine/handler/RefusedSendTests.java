package io.queuestarter.internal.engine.handler;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers and adopted listeners that return a future send with the real
 * {@link QueueTemplate}. The broker refuses the first receipt of each trip.
 */
@Tag("broker")
@Variant(of = "SendOnOtherThreadTests#refusedSendFailsTheAttempt")
class RefusedSendTests {

	private static final String TOPIC = Broker.newTopic("refused-send", 1);

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	private static final JdbcTransactionManager MANAGER = new JdbcTransactionManager(DATABASE);

	private static QueueApp app;

	@BeforeAll
	static void start() {
		JDBC.execute("CREATE TABLE debit (trip VARCHAR)");
		for (String queue : Set.of("async", "adopted-async", "twice", "adopted-twice")) {
			Broker.createTopic(TOPIC + queue, 1, Map.of());
			Broker.createTopic(TOPIC + queue + "-receipts", 1, Map.of("max.message.bytes", "20000"));
		}
		app = QueueApp.of(Billing.class)
			.with("topic", TOPIC)
			.with("spring.kafka.consumer.auto-offset-reset", "earliest")
			.with("kafka-queue.adopt", "adopted-async, adopted-twice")
			.start();
	}

	@AfterAll
	static void stop() {
		app.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "async", "adopted-async" })
	void sendOfAnAsyncMethodIsNotLost(String queue) {
		Broker.send(TOPIC + queue, null, queue);

		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + queue, TOPIC + queue) == 1);

		// Older versions of Spring Kafka retry no failed result.
		assertThat(Broker.records(TOPIC + queue + "-receipts").size() == 1
				|| DeadLetter.count(TOPIC + queue + "-dlq") == 1)
			.isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "twice", "adopted-twice" })
	void sendBetweenTwoCommitsRepeatsNoDebit(String queue) {
		Broker.send(TOPIC + queue, null, queue);

		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + queue, TOPIC + queue) == 1);

		assertThat(JDBC.queryForList("SELECT trip FROM debit", String.class)).containsOnlyOnce(queue);
		assertThat(DeadLetter.awaitOne(TOPIC + queue).exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
	}

	@EnableAsync
	static class Billing {

		private final Set<String> seen = ConcurrentHashMap.newKeySet();

		@Autowired
		private QueueTemplate queues;

		@Value("${topic}")
		private String topic;

		@Bean
		static JdbcTransactionManager transactionManager() {
			return MANAGER;
		}

		@Async
		@QueueListener(id = "async", topics = "${topic}async", groupId = "${topic}async")
		CompletableFuture<String> async(String trip) {
			sendReceipt(trip);
			return CompletableFuture.completedFuture(null);
		}

		@Async
		@KafkaListener(id = "adopted-async", topics = "${topic}adopted-async", groupId = "${topic}adopted-async")
		CompletableFuture<String> adoptedAsync(String trip) {
			return async(trip);
		}

		@Async
		@QueueListener(id = "twice", topics = "${topic}twice", groupId = "${topic}twice")
		CompletableFuture<?> twice(String trip) {
			debit(trip);
			sendReceipt(trip);
			debit("fee");
			return CompletableFuture.completedFuture(null);
		}

		@Async
		@KafkaListener(id = "adopted-twice", topics = "${topic}adopted-twice", groupId = "${topic}adopted-twice")
		CompletableFuture<?> adoptedTwice(String trip) {
			return twice(trip);
		}

		private static void debit(String trip) {
			new TransactionTemplate(MANAGER)
				.executeWithoutResult((transaction) -> JDBC.update("INSERT INTO debit VALUES (?)", trip));
		}

		private void sendReceipt(String trip) {
			this.queues.send(this.topic + trip + "-receipts", trip, this.seen.add(trip) ? "x".repeat(40_000) : trip);
		}

	}

}
