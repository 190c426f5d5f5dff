package io.queuestarter.test;

import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.MessageHeaders;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link QueueSimulator}.
 */
class QueueSimulatorTests {

	private final Billing billing = new Billing();

	@Test
	void processesJsonWithoutABroker() {
		try (QueueSimulator queue = QueueSimulator.of(this.billing)) {
			queue.send("billing", "{\"card\":\"visa\",\"cents\":2500}").awaitProcessed();

			assertThat(this.billing.charged).containsExactly(new Trip("visa", 2500));
		}
	}

	@Test
	void settingsOfOtherQueuesAreNoMistake() {
		String key = "kafka-queue.listeners.absent.timeout";
		System.setProperty(key, "5s");
		try (QueueSimulator queue = QueueSimulator.of(this.billing)) {
			assertThat(queue.send("billing", new Trip("visa", 2500)).awaitProcessed().attempts()).isOne();
		}
		finally {
			System.clearProperty(key);
		}
	}

	@Test
	void failedAttemptIsRepeatedWhenTheTestMovesTheClock() {
		this.billing.failures.add(new IllegalStateException("declined"));
		try (QueueSimulator queue = QueueSimulator.of(this.billing)) {
			TestRecord trip = queue.send("billing", new Trip("visa", 2500)).awaitRetried();
			assertThat(this.billing.charged).isEmpty();

			queue.advance(Duration.ofSeconds(1));

			assertThat(trip.awaitProcessed().attempts()).isEqualTo(2);
		}
	}

	@Test
	void anHourOfRetriesTakesNoTime() {
		this.billing.alwaysFails = true;
		try (QueueSimulator queue = QueueSimulator.of(this.billing)) {
			TestRecord trip = queue.send("billing", new Trip("visa", 2500)).awaitDeadLettered();

			assertThat(trip.reason()).isEqualTo("outage");
			assertThat(trip.exceptionMessage()).contains("refused");
			assertThat(trip.attempts()).isGreaterThan(10);
			assertThatExceptionOfType(AssertionError.class).isThrownBy(trip::awaitProcessed)
				.withMessageContaining("trips-0@0 was not processed")
				.withMessageContaining("dead-lettered: outage");
		}
	}

	@Test
	void resultThatNeverComesTimesOut() {
		this.billing.results.add(new CompletableFuture<>());
		try (QueueSimulator queue = QueueSimulator.of(this.billing)) {
			TestRecord trip = queue.send("later", "visa");
			assertThat(trip.attempts()).isZero();

			queue.advance(Duration.ofMinutes(1));

			assertThat(trip.awaitRetried().awaitProcessed().attempts()).isEqualTo(2);
		}
	}

	@Test
	@Variant(of = "textIsNotReadAsJsonForAHandlerThatTakesTheHeadersFirst")
	void delayOfHoursPassesWithTheClock() {
		Reminders handler = new Reminders();
		try (QueueSimulator queue = QueueSimulator.of(handler)) {
			queue.send("reminders", "renew");
			queue.advance(Duration.ofHours(2).minusMillis(100));
			assertThat(handler.sent).isEmpty();

			queue.advance(Duration.ofMillis(200));

			assertThat(handler.sent).containsExactly("renew");
		}
	}

	@Test
	void failedAttemptOfAQueueWithAnInboxRunsAgain() {
		Reminders handler = new Reminders();
		try (QueueSimulator queue = QueueSimulator.of(handler)) {
			handler.fails = true;
			queue.send("once", "renew").awaitRetried();
			handler.fails = false;
			queue.advance(Duration.ofSeconds(1));
			queue.send("once", "renew").awaitProcessed();

			assertThat(handler.sent).containsExactly("renew", "renew");
		}
	}

	@Test
	void inboxSkipsAKeyThatWasProcessed() {
		Bookings handler = new Bookings();
		try (QueueSimulator queue = QueueSimulator.of(handler)) {
			queue.send("bookings", "4711", "first").awaitProcessed();
			queue.send("bookings", "4711", "again");
			queue.send("bookings", "4712", "next").awaitProcessed();

			assertThat(handler.booked).containsExactly("first", "next");
		}
	}

	/** Spring Kafka takes the first parameter for the payload. */
	@Test
	void textIsNotReadAsJsonForAHandlerThatTakesTheHeadersFirst() {
		HeadersFirst handler = new HeadersFirst();
		try (QueueSimulator queue = QueueSimulator.of(handler)) {
			queue.send("headers-first", "visa").awaitProcessed();

			assertThat(handler.cards).containsExactly("visa");
		}
	}

	@Test
	void outboxAndDeadLetterListenerRunWithoutADatabase() {
		SimulatedOutbox outbox = new SimulatedOutbox();
		Orders orders = new Orders(outbox);
		try (QueueSimulator queues = QueueSimulator.of(outbox, orders)) {
			orders.place("good", "declined");
			queues.advance(Duration.ZERO);
			assertThat(orders.events).containsExactlyInAnyOrder("charged good", "failed declined: No funds");

			queues.advance(Orders.LIFE);
			assertThat(orders.events).hasSize(3).endsWith("expired declined");
			assertThat(outbox.sent()).map(ProducerRecord::topic).containsExactly("charges", "charges", "expiries");
		}
	}

	static class Reminders {

		final List<String> sent = new ArrayList<>();

		boolean fails;

		@QueueListener(id = "reminders", topics = "reminders", groupId = "reminders", delay = "2h")
		void remind(String text) {
			this.sent.add(text);
		}

		@QueueListener(id = "once", topics = "once", groupId = "once", inbox = "record")
		void once(String text) {
			if (this.fails) {
				throw new IllegalStateException(text);
			}
			this.sent.add(text);
		}

	}

	static class Bookings {

		final List<String> booked = new ArrayList<>();

		@QueueListener(id = "bookings", topics = "bookings", groupId = "bookings", inbox = "key")
		void book(String text) {
			this.booked.add(text);
		}

	}

	static class HeadersFirst {

		final List<String> cards = new ArrayList<>();

		@QueueListener(id = "headers-first", topics = "cards", groupId = "cards")
		void handle(MessageHeaders headers, String card) {
			this.cards.add(card);
		}

	}

	record Trip(String card, int cents) {

	}

	static class Billing {

		final List<Trip> charged = new ArrayList<>();

		final List<RuntimeException> failures = new ArrayList<>();

		final List<CompletableFuture<Void>> results = new ArrayList<>();

		boolean alwaysFails;

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(Trip trip, QueueContext context) throws ConnectException {
			if (this.alwaysFails) {
				throw new ConnectException("refused");
			}
			if (!this.failures.isEmpty()) {
				throw this.failures.remove(0);
			}
			this.charged.add(trip);
		}

		@QueueListener(id = "later", topics = "cards", groupId = "billing")
		CompletableFuture<Void> chargeLater(String card) {
			return this.results.isEmpty() ? CompletableFuture.completedFuture(null) : this.results.remove(0);
		}

	}

}
