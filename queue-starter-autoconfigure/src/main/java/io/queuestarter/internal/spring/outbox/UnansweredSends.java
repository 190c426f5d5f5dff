package io.queuestarter.internal.spring.outbox;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Tracks the outbox rows that the producer holds and the broker has not answered. A
 * partition is <em>silent</em> from a slow send until its next acknowledgement. If that
 * lasts, the partition is <em>stalled</em> and gets no further rows, because they would
 * use up the memory that all partitions share. <em>Relay thread only.</em>
 */
final class UnansweredSends {

	/**
	 * A silent partition is stalled once its oldest send has been unanswered this long.
	 */
	private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(2);

	/**
	 * A silent partition is also stalled while all unanswered sends together have this
	 * size.
	 */
	private static final long STALLED_BYTES = 2L * 1024 * 1024;

	/** While the unanswered sends have this size, the relay claims no rows at all. */
	private static final long MAX_BYTES = Math.min(16L * 1024 * 1024,
			Math.max(2 * STALLED_BYTES, Runtime.getRuntime().maxMemory() / 32));

	/**
	 * A topic counts as failing for this time, which is longer than a refused row waits
	 * for its next attempt.
	 */
	private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final TimeSource time;

	/** For each partition, the ids of its open sends with their start, oldest first. */
	private final Map<TopicPartition, Map<String, Long>> open = new HashMap<>();

	/** Partitions that have acknowledged nothing since a send was slow. */
	private final Set<TopicPartition> silent = new HashSet<>();

	/** For each failing topic, the time of its last slow or refused send. */
	private final Map<String, Long> failing = new HashMap<>();

	private long bytes;

	UnansweredSends(TimeSource time) {
		this.time = time;
	}

	boolean isEmpty() {
		return this.open.isEmpty();
	}

	boolean isBelowMemoryLimit() {
		return this.bytes < MAX_BYTES;
	}

	boolean contains(TopicPartition partition, OutboxRow row) {
		return this.open.getOrDefault(partition, Map.of()).containsKey(row.id());
	}

	/**
	 * While this is true, the relay frees its lease after each round, because another
	 * instance may be able to reach Kafka.
	 */
	boolean isAnySilent() {
		return !this.silent.isEmpty();
	}

	boolean isSilent(TopicPartition partition) {
		return this.silent.contains(partition);
	}

	/**
	 * Whether further rows for a partition should stay in the table. If the partition is
	 * unknown, the producer may choose a healthy partition, so only the memory limit
	 * applies.
	 */
	boolean isStalled(TopicPartition partition) {
		Map<String, Long> starts = this.open.get(partition);
		return starts != null && isSilent(partition)
				&& (this.bytes >= STALLED_BYTES || (partition.partition() != RecordMetadata.UNKNOWN_PARTITION
						&& this.time.nanoTime() - starts.values().iterator().next() >= STALLED_NANOS));
	}

	/**
	 * The topics whose sends were slow or refused lately. The relay claims their rows
	 * separately, so that they do not crowd out other topics. This method also forgets
	 * the topics without a failure in the last minute, whose partitions are then no
	 * longer silent.
	 */
	Set<String> failingTopics() {
		long now = this.time.nanoTime();
		this.failing.values().removeIf((nanos) -> now - nanos > FORGET_NANOS);
		this.silent.removeIf((partition) -> !this.failing.containsKey(partition.topic()));
		return new TreeSet<>(this.failing.keySet());
	}

	void add(TopicPartition partition, OutboxRow row) {
		this.open.computeIfAbsent(partition, (first) -> new LinkedHashMap<>()).put(row.id(), this.time.nanoTime());
		this.bytes += row.bytes();
	}

	void remove(TopicPartition partition, OutboxRow row) {
		Objects.requireNonNull(this.open.get(partition)).remove(row.id());
		this.open.remove(partition, Map.of());
		this.bytes -= row.bytes();
	}

	void noteAcknowledged(TopicPartition partition) {
		this.silent.remove(partition);
		if (this.silent.stream().noneMatch((other) -> other.topic().equals(partition.topic()))) {
			this.failing.remove(partition.topic());
		}
	}

	void noteSlow(TopicPartition partition) {
		this.silent.add(partition);
		noteFailing(partition.topic());
	}

	void noteFailing(String topic) {
		this.failing.put(topic, this.time.nanoTime());
	}

}
