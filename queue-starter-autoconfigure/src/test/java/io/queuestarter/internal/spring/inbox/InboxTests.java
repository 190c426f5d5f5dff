package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * Handlers that book payments in a database, for queues with an inbox.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("broker")
class InboxTests {

	@Test
	void recordDeliveredAgainIsNotBookedAgain() {
		bookOnceIn(Database.h2());
		bookOnceIn(Database.postgres());
	}

	static void bookOnceIn(String url) {
		String topic = Broker.newTopic("payments", 2);
		for (int payment = 0; payment < 40; payment++) {
			Broker.send(topic, "card-" + payment, "pays " + payment);
		}
		try (QueueApp app = app(topic, url, Booking.class).start()) {
			QueueApp.eventually().until(() -> bookings(app).size() == 40);
			assertThat(app.queue("payments").settings().properties().dispatch().maxInFlight()).isEqualTo(7);
		}
		Broker.await(Broker.admin().deleteConsumerGroups(List.of(topic)).all());
		try (QueueApp app = app(topic, url, Booking.class).start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 40);
			assertThat(bookings(app)).hasSize(40).doesNotHaveDuplicates();
			assertThat(app.queue("payments").outcomes().duplicateCount()).isEqualTo(40);
		}
	}

	@ParameterizedTest
	@Cases(value = { "throws", "asks for a later retry" }, variants = "asks for a retry")
	void failedAttemptIsNotRemembered(String payment) {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = app(topic, Database.h2(), Booking.class).start()) {
			Broker.send(topic, null, payment);

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(bookings(app)).containsExactly(payment);
			assertThat(app.bean(Booking.class).attempts.get(payment)).hasValue(2);
			assertThat(app.queue("payments").outcomes().duplicateCount()).isZero();
		}
	}

	@Test
	void rejectedRecordIsNotRemembered() {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = app(topic, Database.h2(), Booking.class).start()) {
			Broker.send(topic, null, "is rejected");

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(bookings(app)).isEmpty();
			assertThat(rows(app)).isZero();
			assertThat(app.queue("payments").copyWriter().counts().published()).isOne();
		}
	}

	@Test
	void attemptThatTimedOutBooksNothing() {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = app(topic, Database.h2(), Booking.class).with("kafka-queue.defaults.timeout", "2s")
			.start()) {
			Broker.send(topic, null, "hangs");

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(bookings(app)).containsExactly("hangs");
		}
	}

	@Test
	void producerThatSendsTwiceIsChargedOnceByTheNamedHeader() {
		String topic = Broker.newTopic("payments", 3);
		try (QueueApp app = app(topic, Database.h2(), Booking.class)
			.with("kafka-queue.listeners.payments.inbox", "header:payment-id")
			.start()) {
			for (int time = 0; time < 3; time++) {
				ProducerRecord<byte[], byte[]> payment = new ProducerRecord<>(topic, time, null,
						Broker.bytes("sent " + time));
				payment.headers().add("payment-id", Broker.bytes("p-7"));
				Broker.send(payment);
			}
			Broker.send(topic, null, "without an id");

			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 4);
			assertThat(bookings(app)).hasSize(2).contains("without an id");
		}
	}

	@Test
	void batchIsBookedWithoutTheRecordsThatWereBookedBefore() {
		bookBatchesIn(Database.h2());
		bookBatchesIn(Database.postgres());
	}

	static void bookBatchesIn(String url) {
		String topic = Broker.newTopic("payments", 1);
		for (int payment = 0; payment < 30; payment++) {
			Broker.send(topic, null, "pays " + payment);
		}
		try (QueueApp app = app(topic, url, Batches.class).start()) {
			QueueApp.eventually().until(() -> bookings(app).size() == 30);
		}
		Broker.await(Broker.admin().deleteConsumerGroups(List.of(topic)).all());
		for (int payment = 30; payment < 50; payment++) {
			Broker.send(topic, null, (payment == 40) ? "fails" : "pays " + payment);
		}
		try (QueueApp app = app(topic, url, Batches.class).start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 50);
			assertThat(bookings(app)).hasSize(49).doesNotHaveDuplicates().doesNotContain("fails");
		}
	}

	@Test
	void methodThatIsNotDoneWhenItReturnsIsRefused() {
		assertThatThrownBy(() -> app("refused", Database.h2(), Later.class).start())
			.hasStackTraceContaining("Later.pay has an inbox, but its record may be settled after it has returned");
		assertThatThrownBy(() -> app("refused", Database.h2(), Acknowledging.class).start())
			.hasStackTraceContaining("Acknowledging.pay has an inbox");
		assertThatThrownBy(() -> app("refused", Database.h2(), Detached.class).start())
			.hasStackTraceContaining("Detached.pay has an inbox, but @Async");
		assertThatThrownBy(() -> app("refused", Database.h2(), Apart.class).start())
			.hasStackTraceContaining("Apart.pay has an inbox, but the propagation of its @Transactional");
	}

	@Test
	void missingTableOrDatabaseIsToldAtStartup() {
		assertThatThrownBy(
				() -> app("refused", Database.h2(), Booking.class).with("kafka-queue.inbox.initialize-schema", "never")
					.start())
			.hasStackTraceContaining("An inbox needs the table 'kafka_queue_inbox'");
		assertThatThrownBy(() -> QueueApp.of(NoDatabase.class).with("topic", "refused").start())
			.hasStackTraceContaining("Queue 'payments' has an inbox, but the application has no database");
	}

	@Test
	void handlersInATransactionGetTheirShareOfThePoolAsSlots(CapturedOutput output) {
		try (QueueApp app = app(Broker.newTopic("pool", 1), Database.h2(), Plain.class).with("connections", 7)
			.start()) {
			assertThat(app.queue("transactional").figures().limit()).isEqualTo(5);
			assertThat(app.queue("other").figures().limit()).isEqualTo(250);
		}
		try (QueueApp app = app(Broker.newTopic("pool", 1), Database.h2(), Plain.class)
			.with("kafka-queue.defaults.dispatch.max-in-flight", 50)
			.start()) {
			assertThat(app.queue("transactional").figures().limit()).isEqualTo(50);
			assertThat(output).containsOnlyOnce("the pool has 10 connections")
				.contains("so 7 transactions run at a time; set dispatch.max-in-flight to at most 9");
		}
	}

	@Test
	void lanesShareTheInbox() {
		String topic = Broker.newTopic("payments", 1);
		String url = Database.h2();
		for (String lane : List.of("a", "b")) {
			ProducerRecord<byte[], byte[]> payment = new ProducerRecord<>(topic, Broker.bytes("pays " + lane));
			payment.headers().add("lane", Broker.bytes(lane));
			Broker.send(payment);
		}
		for (int time = 0; time < 2; time++) {
			try (QueueApp app = app(topic, url, Booking.class).with("kafka-queue.defaults.lanes.header", "lane")
				.with("kafka-queue.defaults.lanes.default-lane", "a")
				.with("kafka-queue.defaults.lanes.named.b.timeout", "10s")
				.with("kafka-queue.defaults.ordering", "key")
				.start()) {
				QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 2);
				assertThat(bookings(app)).containsExactlyInAnyOrder("pays a", "pays b");
			}
			Broker.await(Broker.admin().deleteConsumerGroups(List.of(topic)).all());
		}
	}

	@Test
	void onlyATransactionManagerOfTheDatabaseIsUsed() {
		assertThatThrownBy(() -> QueueApp.of(OnlyKafka.class, Booking.class)
			.with("topic", "refused")
			.with("url", Database.h2())
			.with("spring.kafka.producer.transaction-id-prefix", "refused")
			.start())
			.hasStackTraceContaining("An inbox needs a transaction manager for its database, but there is none");
	}

	private static QueueApp.Builder app(String topic, String url, Class<?> handler) {
		return QueueApp.of(Database.Beans.class, handler)
			.with("topic", topic)
			.with("url", url)
			.with("kafka-queue.inbox.initialize-schema", url.contains(":h2:") ? "embedded" : "always");
	}

	private static List<String> bookings(QueueApp app) {
		return app.bean(JdbcTemplate.class)
			.queryForList("SELECT payment FROM bookings", String.class)
			.stream()
			.map(Objects::requireNonNull)
			.toList();
	}

	private static int rows(QueueApp app) {
		return app.bean(JdbcTemplate.class)
			.queryForList("SELECT id FROM kafka_queue_inbox WHERE id NOT LIKE 'keep%'")
			.size();
	}

	/** Each payment goes wrong once as it says. */
	static class Booking {

		final ConcurrentHashMap<String, AtomicInteger> attempts = new ConcurrentHashMap<>();

		private final JdbcTemplate jdbc;

		@Autowired
		Booking(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
			jdbc.execute("CREATE TABLE IF NOT EXISTS bookings (payment VARCHAR(100))");
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment, QueueContext context) throws InterruptedException {
			this.jdbc.update("INSERT INTO bookings VALUES (?)", payment);
			if (payment.equals("is rejected")) {
				context.reject("fraud");
			}
			if (this.attempts.computeIfAbsent(payment, (first) -> new AtomicInteger()).incrementAndGet() > 1) {
				return;
			}
			switch (payment) {
				case "throws" -> throw new IllegalStateException(payment);
				case "asks for a retry" -> context.retryAfter(Duration.ZERO);
				case "asks for a later retry" -> context.retryAfter(Duration.ofMillis(300));
				case "hangs" -> new CountDownLatch(1).await();
				default -> {
				}
			}
		}

	}

	static class Batches {

		private final JdbcTemplate jdbc;

		@Autowired
		Batches(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
			jdbc.execute("CREATE TABLE IF NOT EXISTS bookings (payment VARCHAR(100))");
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "record", batchSize = "10")
		void pay(List<String> payments) {
			payments.forEach((payment) -> this.jdbc.update("INSERT INTO bookings VALUES (?)", payment));
			if (payments.contains("fails")) {
				throw new IllegalStateException("fails");
			}
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OnlyKafka {

		@Bean
		DataSource dataSource(@Value("${url}") String url) {
			return new DriverManagerDataSource(url);
		}

		@Bean
		JdbcTemplate jdbc(DataSource database) {
			return new JdbcTemplate(database);
		}

		@Bean
		KafkaTransactionManager<?, ?> kafkaTransactionManager(ProducerFactory<?, ?> producers) {
			return new KafkaTransactionManager<>(producers);
		}

	}

	static class Plain {

		@Transactional
		@QueueListener(id = "transactional", topics = "${topic}", groupId = "${topic}")
		void pay(String payment) {
		}

		@QueueListener(id = "other", topics = "${topic}", groupId = "${topic}-other")
		void look(String payment) {
		}

	}

	static class Later {

		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		CompletableFuture<Void> pay(String payment) {
			return CompletableFuture.completedFuture(null);
		}

	}

	static class Acknowledging {

		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment, Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
		}

	}

	static class Apart {

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment) {
		}

	}

	static class Detached {

		@Async
		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment) {
		}

	}

	static class NoDatabase {

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment) {
		}

	}

}
