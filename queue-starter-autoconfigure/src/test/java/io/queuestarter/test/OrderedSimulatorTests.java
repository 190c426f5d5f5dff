package io.queuestarter.test;

import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link QueueSimulator} with each ordering. Each test has one simulator for
 * all its cases, because its start takes longer than they do.
 */
class OrderedSimulatorTests {

	private final Ledger ledger = new Ledger();

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key", "partition" })
	@Variant(of = "tenFailingKeysPauseTheQueueInsteadOfFillingTheDeadLetterTopic")
	void featuresWorkWithEachOrdering(String ordering) {
		try (QueueSimulator queues = simulator(ordering, Map.of("kafka-queue.listeners.tenants.dispatch.tenant-header",
				"tenant", "kafka-queue.listeners.codes.max-age", "10m"))) {
			recordRunsAtOnce(queues);
			retryHoldsBackWhatTheOrderingSays(queues, ordering);
			deadLetterReachesItsListenerAndFreesItsKey(queues);
			batchesRun(queues);
			delayPasses(queues);
			inboxSkipsARepeat(queues);
			tenantsRun(queues);
			oldRecordExpires(queues);
			queueGoesOnAfterAnOutageOfManyKeys(queues);
		}
	}

	private void recordRunsAtOnce(QueueSimulator queues) {
		TestRecord entry = queues.send("entries", "a", "first");

		assertThat(this.ledger.takeBooked()).containsExactly("first");
		assertThat(entry.awaitProcessed().attempts()).isOne();
	}

	private void retryHoldsBackWhatTheOrderingSays(QueueSimulator queues, String ordering) {
		this.ledger.broken.add("a1");
		TestRecord failed = queues.send("entries", "a", "a1").awaitRetried();
		TestRecord follower = queues.send("entries", "a", "a2");
		TestRecord other = queues.send("entries", "b", "b1");
		this.ledger.broken.clear();
		List.of(failed, follower, other).forEach(TestRecord::awaitProcessed);

		assertThat(this.ledger.takeBooked()).isEqualTo(switch (ordering) {
			case "key" -> List.of("b1", "a1", "a2");
			case "partition" -> List.of("a1", "a2", "b1");
			default -> List.of("a2", "b1", "a1");
		});
	}

	private void deadLetterReachesItsListenerAndFreesItsKey(QueueSimulator queues) {
		TestRecord broken = queues.send("entries", "a", "broken");
		TestRecord follower = queues.send("entries", "a", "next");

		assertThat(broken.awaitDeadLettered().reason()).isEqualTo("nack");
		follower.awaitProcessed();
		assertThat(this.ledger.takeBooked()).containsExactlyInAnyOrder("letter broken", "next");
	}

	private void batchesRun(QueueSimulator queues) {
		queues.send("batches", "a", "one");
		queues.advance(Duration.ZERO);
		TestRecord rejected = queues.send("batches", "a", "rejected");
		queues.send("batches", "a", "two");

		rejected.awaitDeadLettered();
		queues.advance(Duration.ofSeconds(5));
		assertThat(this.ledger.takeBooked()).containsExactly("one", "two");
	}

	private void delayPasses(QueueSimulator queues) {
		Instant due = queues.now().plusSeconds(60);

		queues.send("reminders", "a", "renew").awaitProcessed();

		assertThat(queues.now()).isBetween(due, due.plusMillis(200));
		assertThat(this.ledger.takeBooked()).containsExactly("renew");
	}

	private void inboxSkipsARepeat(QueueSimulator queues) {
		queues.send("once", "a", "first").awaitProcessed();
		queues.send("once", "a", "again");
		queues.send("once", "b", "next").awaitProcessed();

		assertThat(this.ledger.takeBooked()).containsExactly("first", "next");
	}

	private void tenantsRun(QueueSimulator queues) {
		for (String tenant : List.of("large", "small")) {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("tenants", bytes(tenant), bytes(tenant));
			record.headers().add("tenant", bytes(tenant));
			queues.send(record).awaitProcessed();
		}

		assertThat(this.ledger.takeBooked()).containsExactly("large", "small");
	}

	private void oldRecordExpires(QueueSimulator queues) {
		long hourAgo = queues.now().minusSeconds(3600).toEpochMilli();

		TestRecord code = queues.send(new ProducerRecord<>("codes", null, hourAgo, bytes("a"), bytes("4711")));

		assertThat(code.awaitDeadLettered().reason()).isEqualTo("too_old");
	}

	private void queueGoesOnAfterAnOutageOfManyKeys(QueueSimulator queues) {
		this.ledger.isDown = true;
		List<String> keys = IntStream.range(0, 30).mapToObj((number) -> "key " + number).toList();
		List<TestRecord> entries = keys.stream().map((key) -> queues.send("entries", key, key)).toList();
		queues.advance(Duration.ofMinutes(1));
		this.ledger.isDown = false;

		entries.forEach(TestRecord::awaitProcessed);
		assertThat(this.ledger.takeBooked()).containsExactlyInAnyOrderElementsOf(keys);
	}

	@Test
	void tenFailingKeysPauseTheQueueInsteadOfFillingTheDeadLetterTopic() {
		try (QueueSimulator queues = simulator("key", Map.of())) {
			List<String> keys = IntStream.range(0, 30).mapToObj((number) -> "key " + number).toList();
			this.ledger.broken.addAll(keys);
			List<TestRecord> entries = keys.stream().map((key) -> queues.send("entries", key, key)).toList();
			queues.advance(Duration.ofMinutes(1));
			this.ledger.broken.clear();

			entries.forEach(TestRecord::awaitProcessed);
			assertThat(this.ledger.takeBooked()).containsExactlyInAnyOrderElementsOf(keys);
		}
	}

	/** The queue leaves such a backlog in the log, and reads it again later. */
	@ParameterizedTest
	@ValueSource(ints = { 1, 10_000 })
	void backlogOfAStuckKeyStopsNoOtherKeyAndKeepsItsOrder(int size) {
		// A small buffer is full after few records.
		try (QueueSimulator queues = simulator("key", Map.of("kafka-queue.defaults.buffer.max-size", "200KB"))) {
			List<String> backlog = IntStream.range(0, (size > 1) ? 100 : 2_000)
				.mapToObj((number) -> number + "x".repeat(size))
				.toList();
			this.ledger.postponed.add(backlog.get(0));
			List<TestRecord> entries = backlog.stream().map((text) -> queues.send("entries", "stuck", text)).toList();

			queues.send("entries", "other", "other").awaitProcessed();
			assertThat(this.ledger.takeBooked()).containsExactly("other");

			this.ledger.postponed.clear();
			entries.get(entries.size() - 1).awaitProcessed();
			assertThat(this.ledger.takeBooked()).isEqualTo(backlog);
		}
	}

	private QueueSimulator simulator(String ordering, Map<String, Object> settings) {
		Map<String, Object> properties = new HashMap<>(settings);
		properties.put("kafka-queue.defaults.ordering", ordering);
		return QueueSimulator.of(new SimulatorProperties(properties), this.ledger);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	static class Ledger {

		final Set<String> broken = new HashSet<>();

		final Set<String> postponed = new HashSet<>();

		boolean isDown;

		private final List<String> booked = new ArrayList<>();

		List<String> takeBooked() {
			List<String> taken = List.copyOf(this.booked);
			this.booked.clear();
			return taken;
		}

		@QueueListener(id = "entries", topics = "entries", groupId = "entries")
		void book(String entry) throws ConnectException {
			if (this.isDown) {
				throw new ConnectException("refused");
			}
			if (entry.equals("broken")) {
				throw new QueueRejectException("The entry is invalid");
			}
			if (this.broken.contains(entry)) {
				throw new IllegalStateException("The entry is broken");
			}
			if (this.postponed.contains(entry)) {
				throw new QueueRetryException(Duration.ofMinutes(1));
			}
			this.booked.add(entry);
		}

		@QueueDeadLetterListener(queue = "entries")
		void failed(QueueDeadLetter letter, @Nullable String entry) {
			this.booked.add("letter " + entry);
		}

		@QueueListener(id = "batches", topics = "batches", groupId = "batches")
		void bookAll(List<String> entries) {
			if (entries.contains("rejected")) {
				throw new QueueRejectException("The entry is rejected");
			}
			this.booked.addAll(entries);
		}

		@QueueListener(id = "reminders", topics = "reminders", groupId = "reminders", delay = "1m")
		void remind(String text) {
			this.booked.add(text);
		}

		@QueueListener(id = "once", topics = "once", groupId = "once", inbox = "key")
		void once(String text) {
			this.booked.add(text);
		}

		@QueueListener(id = "tenants", topics = "tenants", groupId = "tenants")
		void ofTenant(String text) {
			this.booked.add(text);
		}

		@QueueListener(id = "codes", topics = "codes", groupId = "codes")
		void code(String text) {
			this.booked.add(text);
		}

	}

}
