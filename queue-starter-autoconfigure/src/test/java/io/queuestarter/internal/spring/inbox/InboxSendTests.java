package io.queuestarter.internal.spring.inbox;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers with an inbox that also send: in a Kafka transaction, as a reply, or to retry
 * topics. One application runs them all.
 */
@Tag("slow")
class InboxSendTests {

	private static final String TOPIC = Broker.newTopic("sending", 1);

	/** The broker refuses it after the send has returned. */
	private static final String LARGE = "x".repeat(5_000);

	private static QueueApp app;

	@BeforeAll
	static void start() {
		Stream.of("-charges", "-bookings", "-slow", "-invoices")
			.forEach((suffix) -> Broker.createTopic(TOPIC + suffix, 1, Map.of()));
		Stream.of("-receipts", "-confirmations")
			.forEach((suffix) -> Broker.createTopic(TOPIC + suffix, 1, Map.of("max.message.bytes", "2000")));
		app = QueueApp.of(Database.Beans.class, Shop.class)
			.web()
			.with("topic", TOPIC)
			.with("url", Database.postgres())
			.with("spring.kafka.consumer.auto-offset-reset", "earliest")
			// So that retries come soon.
			.with("spring.kafka.consumer.fetch-max-wait", "20ms")
			.with("spring.kafka.listener.poll-timeout", "200ms")
			.with("management.endpoints.web.exposure.include", "*")
			.with("management.endpoints.access.default", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.with("kafka-queue.dlq.show-payloads", "always")
			.with("kafka-queue.inbox.initialize-schema", "always")
			.with("kafka-queue.adopt", "charges, bookings")
			.with("kafka-queue.listeners.charges.inbox", "key")
			.with("kafka-queue.listeners.bookings.inbox", "record")
			.start();
	}

	@AfterAll
	static void stop() {
		app.close();
	}

	@Test
	@Variant(of = "refusedSendIsRolledBackBeforeTheCommitAndGivesADeadLetterAfterIt")
	void failedKafkaCommitGivesADeadLetterThatNoMergeResolves() {
		Broker.send(TOPIC, "good", "payment-good");
		Broker.send(TOPIC, "large", "payment-large");

		DeadLetter letter = DeadLetter.awaitOne(TOPIC);
		assertThat(letter.text(KafkaHeaders.DLT_EXCEPTION_MESSAGE)).contains("Kafka sends", "may be missing");
		Http http = Http.actuator(app);
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(http.get("queuesearch/payments?key=large").body())
				.contains("PARTLY_COMMITTED", "\"mayHaveRun\":true"));

		awaitListener(1);
		http.runJob("payments", Map.of("action", "merge", "target", "source", "offsets", "0@0"));
		awaitListener(2);
		String second = "0@" + DeadLetter.await(TOPIC, 2).get(1).record().offset();
		QueueApp.eventually()
			.until(() -> http.post("queuedlq/payments", Map.of("action", "merge", "offsets", second, "dryRun", "false"))
				.status() == 202);

		assertThat(DeadLetter.await(TOPIC, 3)).extracting(DeadLetter::exception)
			.containsOnly(QueuePartialCommitException.class.getName());
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(booked("payment")).containsExactly("payment-good", "payment-large"));

		Broker.send(TOPIC, null, "declined");
		awaitListener(4);
		assertThat(booked("refund")).containsExactly("refund of declined");
	}

	@Test
	@Variant(of = "refusedSendIsRolledBackBeforeTheCommitAndGivesADeadLetterAfterIt")
	void timeoutAfterTheCommitGivesADeadLetter() {
		Broker.send(TOPIC + "-slow", null, "slow");

		assertThat(DeadLetter.awaitOne(TOPIC + "-slow").exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(booked("slow")).hasSize(1);
	}

	@Test
	void refusedSendIsRolledBackBeforeTheCommitAndGivesADeadLetterAfterIt() {
		String source = TOPIC + "-invoices";
		Stream.of("invoice-before", "invoice-after").forEach((value) -> Broker.send(source, null, value));

		QueueApp.eventually().until(() -> Broker.committedSum(source, source) == 2);

		assertThat(booked("invoice")).containsExactly("invoice-after", "invoice-before 2");
		assertThat(DeadLetter.awaitOne(source).exception()).isEqualTo(QueuePartialCommitException.class.getName());
	}

	@Test
	void listenersOfRetryTopicsShareTheInbox() {
		String source = TOPIC + "-charges";
		Broker.send(source, "4711", "charge");
		QueueApp.eventually().until(() -> Broker.committedSum(source + "-retry", source + "-retry") == 3);
		assertThat(booked("charge")).hasSize(1);

		// A repeat in each topic, and a record that an earlier release has forwarded.
		ConsumerRecord<byte[], byte[]> forwarded = Broker.records(source + "-retry").get(0);
		Broker
			.send(new ProducerRecord<>(forwarded.topic(), 0, forwarded.key(), forwarded.value(), forwarded.headers()));
		Broker.send(source, "4711", "charge");
		Broker.send(forwarded.topic(), "4712", "charge-old");

		QueueApp.eventually()
			.until(() -> Broker.committedSum(forwarded.topic(), forwarded.topic()) == 5
					&& Broker.committedSum(source, source) == 2);
		assertThat(booked("charge")).containsExactly("charge", "charge-old");
	}

	@Test
	void onlyACommittedBookingIsConfirmedAndAFailedReplyIsNotHidden() {
		String source = TOPIC + "-bookings";
		Stream.of("booking-conflict", "booking-large", "booking-good")
			.forEach((value) -> Broker.send(source, null, value));

		QueueApp.eventually().until(() -> Broker.committedSum(source, source) == 3);

		assertThat(Broker.records(TOPIC + "-confirmations"))
			.map((reply) -> new String(reply.value(), StandardCharsets.UTF_8))
			.containsExactly("booking-good");
		assertThat(booked("booking")).containsExactly("booking-good", "booking-large");
		assertThat(DeadLetter.await(source, 2)).extracting(DeadLetter::exception)
			.containsExactly(IllegalStateException.class.getName(), QueuePartialCommitException.class.getName());
	}

	private static void awaitListener(int letters) {
		long offset = DeadLetter.await(TOPIC, letters).get(letters - 1).record().offset();
		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + ".letters", TOPIC + "-dlq") > offset);
	}

	private static List<String> booked(String prefix) {
		return app.bean(JdbcTemplate.class)
			.queryForList("SELECT name FROM work WHERE name LIKE ? ORDER BY name", String.class, prefix + "%");
	}

	static class Shop implements AutoCloseable {

		private final DefaultKafkaProducerFactory<String, String> producers = new DefaultKafkaProducerFactory<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "transactional.id", TOPIC), new StringSerializer(),
				new StringSerializer());

		private final AtomicInteger charges = new AtomicInteger();

		private final JdbcTemplate jdbc;

		Shop(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
			jdbc.execute("CREATE TABLE work (name VARCHAR)");
		}

		@Bean
		static ThreadPoolTaskScheduler scheduler() {
			return new ThreadPoolTaskScheduler();
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment) {
			Assert.state(!payment.equals("declined"), "declined");
			new KafkaTemplate<>(this.producers).send(TOPIC + "-receipts", work(payment));
		}

		@QueueListener(id = "slow", topics = "${topic}-slow", groupId = "${topic}-slow", inbox = "record",
				timeout = "3s")
		void hangAfterCommit(String name) {
			work(name);
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCommit() {
					Broker.await(new CompletableFuture<>());
				}
			});
		}

		@QueueListener(id = "invoices", topics = "${topic}-invoices", groupId = "${topic}-invoices", inbox = "record")
		void invoice(String name, QueueContext context) {
			// Too large to share a batch with the other send.
			Runnable refused = () -> app.bean(QueueTemplate.class).send(TOPIC + "-receipts", LARGE.repeat(4));
			if (name.endsWith("after")) {
				work(name);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCompletion(int status) {
						refused.run();
					}

				});
				return;
			}
			work(name + " " + context.attempt());
			if (context.attempt() == 1) {
				refused.run();
			}
		}

		@QueueDeadLetterListener(queue = "payments")
		void refund(QueueDeadLetter letter, @Nullable String payment) {
			work("refund of " + payment);
		}

		@RetryableTopic(attempts = "4")
		@KafkaListener(id = "charges", topics = "${topic}-charges", groupId = "${topic}-charges")
		void charge(String trip) {
			work(trip);
			Assert.state(this.charges.incrementAndGet() > 3, "declined");
		}

		@SendTo("${topic}-confirmations")
		@KafkaListener(id = "bookings", topics = "${topic}-bookings", groupId = "${topic}-bookings")
		String book(String booking) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void beforeCommit(boolean readOnly) {
					Assert.state(!booking.endsWith("conflict"), "taken");
				}
			});
			return work(booking);
		}

		/** Returns what to send. */
		private String work(String name) {
			this.jdbc.update("INSERT INTO work VALUES (?)", name);
			return name.endsWith("large") ? LARGE : name;
		}

		@Override
		public void close() {
			this.producers.destroy();
		}

	}

}
