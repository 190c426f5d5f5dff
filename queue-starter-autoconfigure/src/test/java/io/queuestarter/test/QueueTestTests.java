package io.queuestarter.test;

import java.time.Instant;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.test.annotation.DirtiesContext;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link QueueTest}.
 */
@QueueTest(classes = QueueTestTests.Application.class, properties = { "kafka-queue.listeners.codes.max-age=10m",
		"spring.autoconfigure.exclude=org.springframework.boot.security.autoconfigure.UserDetailsServiceAutoConfiguration" })
@Tag("broker")
@DirtiesContext
class QueueTestTests {

	@Autowired
	private QueueTester queues;

	/** Otherwise later tests in this JVM would connect to this broker. */
	@AfterAll
	static void forgetTheBroker() {
		System.clearProperty("spring.kafka.bootstrap-servers");
	}

	@Test
	void recordIsProcessed() {
		assertThat(this.queues.send("billing", new Trip("visa")).awaitProcessed().attempts()).isOne();
	}

	@Test
	void recordIsRetriedAndDeadLettered() {
		TestRecord trip = this.queues.send("billing", new Trip("broken")).awaitRetried().awaitDeadLettered();

		assertThat(trip.reason()).isEqualTo("retries_exhausted");
		assertThat(trip.exception()).isEqualTo(IllegalStateException.class.getName());
		assertThat(trip.attempts()).isEqualTo(10);
	}

	@Test
	@Variant(of = "recordIsRetriedAndDeadLettered")
	void scheduledRecordIsAwaited() {
		Instant due = Instant.now().plusSeconds(3);

		this.queues.send(QueueSchedule.at(due, new ProducerRecord<>("trips", Broker.bytes("{\"card\":\"visa\"}"))))
			.awaitProcessed();

		assertThat(Instant.now()).isAfterOrEqualTo(due);
	}

	@Test
	void firstRecordOfANewTopicCanBeTooOld() {
		long hourAgo = Instant.now().minusSeconds(3600).toEpochMilli();

		assertThat(this.queues.send(new ProducerRecord<>("codes", null, hourAgo, null, Broker.bytes("4711")))
			.awaitDeadLettered()
			.reason()).isEqualTo("too_old");
	}

	@Test
	void recordIsRejected() {
		assertThat(this.queues.send("billing", new Trip("stolen")).awaitDeadLettered().reason()).isEqualTo("nack");
	}

	@Test
	void recordOfAnOrderedQueueRunsAfterTheDeadLetterOfItsKey() {
		TestRecord broken = this.queues.send("ledger", "account", new Trip("broken"));

		this.queues.send("ledger", "account", new Trip("visa")).awaitProcessed();

		assertThat(broken.awaitDeadLettered().reason()).isEqualTo("retries_exhausted");
		this.queues.awaitIdle();
	}

	record Trip(String card) {

	}

	@SpringBootApplication
	static class Application {

		@QueueListener(id = "codes", topics = "codes", groupId = "codes")
		void text(String code) {
			throw new QueueRejectException("The code is too old to send");
		}

		@QueueListener(id = "ledger", topics = "entries", groupId = "ledger", ordering = "key", maxAttempts = "2")
		void book(Trip trip) {
			charge(trip);
		}

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(Trip trip) {
			switch (trip.card()) {
				case "broken" -> throw new IllegalStateException("The card reader is broken");
				case "stolen" -> throw new QueueRejectException("The card is stolen");
				default -> {
				}
			}
		}

	}

}
