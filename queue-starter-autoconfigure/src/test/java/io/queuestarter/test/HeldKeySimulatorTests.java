package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for the defaults of ordered queues in an auto-configured application.
 */
class HeldKeySimulatorTests {

	private final Ledger ledger = new Ledger();

	@Test
	void recordBecomesALetterOnlyIfSomebodyAsks() {
		try (QueueSimulator queues = simulator()) {
			this.ledger.isBroken = true;
			List.of("1", "2", "3").forEach((entry) -> queues.send("plain", "account", entry));
			queues.advance(Duration.ofSeconds(40));
			this.ledger.isBroken = false;
			queues.send("plain", "account", "4").awaitProcessed();
			assertThat(this.ledger.booked).containsExactly("1", "2", "3", "4");

			Registry.IS_LATE.set(true);
			TestRecord late = queues.send("limited", "account", "late");
			queues.advance(Duration.ofSeconds(5));
			Registry.IS_LATE.set(false);
			late.awaitProcessed();

			TestRecord corrupt = queues.send("limited", "account", "corrupt").awaitDeadLettered();
			assertThat(corrupt.reason()).isEqualTo("undecodable");
			assertThat(corrupt.attempts()).isEqualTo(10);
			assertThat(queues.send("plain", "account", "rejected").awaitDeadLettered().attempts()).isOne();
			assertThat(queues.send("plain", "account", "declined").awaitDeadLettered().attempts()).isOne();
			this.ledger.booked.clear();
			this.ledger.isBroken = true;
			List.of("1", "2", "3").forEach((entry) -> queues.send("heard", "account", entry));
			queues.advance(Duration.ofSeconds(40));
			this.ledger.isBroken = false;
			queues.send("heard", "account", "rejected").awaitDeadLettered();
			queues.advance(Duration.ofSeconds(5));
			assertThat(this.ledger.booked).containsExactly("1", "2", "3", "letter");
		}
	}

	@Test
	@Variant(of = "recordBecomesALetterOnlyIfSomebodyAsks")
	void failedWaitSaysWhyNoLetterComes() {
		try (QueueSimulator queues = simulator()) {
			TestRecord corrupt = queues.send("plain", "account", "corrupt");

			assertThatExceptionOfType(AssertionError.class).isThrownBy(corrupt::awaitDeadLettered)
				.withMessageContainingAll("holds its key until it succeeds", "retry.max-attempts");
		}
	}

	private QueueSimulator simulator() {
		return QueueSimulator.of(new SimulatorProperties(Map.of("kafka-queue.defaults.ordering", "key",
				"spring.kafka.consumer.value-deserializer", Registry.class.getName())), this.ledger);
	}

	/** Kafka creates it by its name. */
	public static class Registry implements Deserializer<String> {

		static final AtomicBoolean IS_LATE = new AtomicBoolean();

		@Override
		public String deserialize(String topic, byte[] data) {
			String text = new String(data, StandardCharsets.UTF_8);
			if (text.equals("corrupt") || (text.equals("late") && IS_LATE.get())) {
				throw new SerializationException("Schema not found");
			}
			return switch (text) {
				case "rejected" -> throw new QueueRejectException("No entry");
				case "declined" -> throw new ArithmeticException();
				default -> text;
			};
		}

	}

	static class Ledger {

		final List<String> booked = new ArrayList<>();

		boolean isBroken;

		@QueueListener(id = "plain", topics = "plain", groupId = "plain", dlqFor = ArithmeticException.class)
		void plain(String entry) {
			if (this.isBroken && entry.equals("1")) {
				throw new IllegalStateException("The account is locked");
			}
			this.booked.add(entry);
		}

		@QueueListener(id = "limited", topics = "limited", groupId = "limited", maxAttempts = "10")
		void limited(String entry) {
			this.booked.add(entry);
		}

		@QueueListener(id = "heard", topics = "heard", groupId = "heard")
		void heard(String entry) {
			plain(entry);
		}

		@QueueDeadLetterListener(queue = "heard")
		void failed(QueueDeadLetter letter) {
			this.booked.add("letter");
		}

	}

}
