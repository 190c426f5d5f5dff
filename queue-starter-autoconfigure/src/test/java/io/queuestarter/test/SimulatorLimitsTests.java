package io.queuestarter.test;

import java.time.Duration;
import java.time.Instant;

import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Each wait of a {@link QueueSimulator} ends, and its failure says why it was in vain.
 */
class SimulatorLimitsTests {

	private final SimulatedOutbox outbox = new SimulatedOutbox();

	private final Handlers handlers = new Handlers(this.outbox);

	@Test
	void failureNamesTheRecordThatHoldsTheKey() {
		try (QueueSimulator queues = QueueSimulator.of(this.outbox, this.handlers)) {
			queues.send("stuck", "other", "first");
			queues.send("stuck", "key", "first");
			TestRecord follower = queues.send("stuck", "key", "second");

			assertThatExceptionOfType(AssertionError.class).isThrownBy(follower::awaitProcessed)
				.withMessageStartingWith("stuck-0@2 was not processed within a simulated day: in queue 'stuck', "
						+ "it waits for an earlier record of its key or partition: "
						+ "stuck-0@1 waits for the end of its retry delay, after ")
				.withMessageContaining("QueueRetryException");
		}
	}

	@Test
	@Variant(of = "failureNamesTheRecordThatHoldsTheKey")
	void failureNamesTheDelayAndTheNextWaitEndsOnTime() {
		try (QueueSimulator queues = QueueSimulator.of(this.outbox, this.handlers)) {
			Instant due = queues.now().plus(Duration.ofHours(25));
			TestRecord reminder = queues.send("late", "renew");

			assertThatExceptionOfType(AssertionError.class).isThrownBy(reminder::awaitProcessed)
				.withMessageContaining("it waits for the delay of its queue, until " + due);

			reminder.awaitProcessed();
			assertThat(queues.now()).isBetween(due, due.plusMillis(200));
		}
	}

	@Test
	@Variant(of = "failureNamesTheRecordThatHoldsTheKey")
	void recordsThatAreSentInACircleFailTheTest() {
		try (QueueSimulator queues = QueueSimulator.of(this.outbox, this.handlers)) {
			assertThatExceptionOfType(AssertionError.class).isThrownBy(() -> queues.send("echo", "hello"))
				.withMessageContaining("send records in a circle")
				.withMessageEndingWith("in queue 'echo'");
		}
	}

	static class Handlers {

		private final QueueOutbox outbox;

		Handlers(QueueOutbox outbox) {
			this.outbox = outbox;
		}

		@QueueListener(id = "stuck", topics = "stuck", groupId = "stuck", ordering = "key")
		void postpone(String text) {
			throw new QueueRetryException(Duration.ofHours(20));
		}

		@QueueListener(id = "late", topics = "late", groupId = "late", delay = "25h")
		void remind(String text) {
			// Only the time of the call matters.
		}

		@QueueListener(id = "echo", topics = "echo", groupId = "echo")
		void echo(String text) {
			this.outbox.send("echo", text);
		}

	}

}
