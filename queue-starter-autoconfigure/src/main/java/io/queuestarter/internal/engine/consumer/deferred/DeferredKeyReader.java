package io.queuestarter.internal.engine.consumer.deferred;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.waiting.LogStart;
import io.queuestarter.internal.engine.waiting.Readers;

/**
 * Reads the backlogs of one consumer's deferred keys, with one {@link Sweep} at a time.
 * The partitions take turns. Its own Kafka consumer never joins the group, and exists
 * only while keys are deferred. After a failure, that consumer is opened again a second
 * later. <em>Consumer thread only.</em>
 */
public final class DeferredKeyReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeferredKeyReader.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	private static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Longest wait for records, so that a partition without a leader does not block the
	 * others.
	 */
	private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * Time between two polls during a sweep. One thread polls all consumers of a member.
	 */
	private static final long SWEEPING_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** Time between two checks whether a key needs records. */
	private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	/**
	 * Up to this many offsets are read through, because a seek discards what was fetched.
	 */
	private static final long MAX_READ_THROUGH = 500;

	private final ConsumerHost queue;

	private final Readers readers;

	private final Intake intake;

	private final TimeSource time;

	/** Polled records that no sweep has taken yet. */
	private final Deque<ConsumerRecord<byte[], byte[]>> polled = new ArrayDeque<>();

	private @Nullable Consumer<byte[], byte[]> consumer;

	/** The partition in which the consumer has a valid position, or null. */
	private @Nullable OwnedPartition positioned;

	/** {@code polled} has all records from this offset to {@code polledEnd}. */
	private long polledStart;

	private long polledEnd;

	private int positionedEpoch;

	private @Nullable Sweep sweep;

	private int turn;

	private long progressNanos;

	private long backoffUntilNanos;

	private boolean hasFailed;

	private long nanosUntilRead = Long.MAX_VALUE;

	public DeferredKeyReader(ConsumerHost queue, Readers readers, Intake intake, TimeSource time) {
		this.queue = queue;
		this.readers = readers;
		this.intake = intake;
		this.time = time;
		this.backoffUntilNanos = time.nanoTime();
	}

	/**
	 * Polls at most once, without waiting, and dispatches the records that keys have room
	 * for.
	 */
	public void read(long nowNanos) {
		List<OwnedPartition> partitions = this.intake.partitionsWithDeferredKeys();
		if (partitions.isEmpty()) {
			this.nanosUntilRead = Long.MAX_VALUE;
			close();
			succeeded();
			return;
		}
		this.nanosUntilRead = IDLE_NANOS;
		divideMemory(partitions);
		try {
			Sweep current = (nowNanos - this.backoffUntilNanos >= 0) ? currentSweep(partitions, nowNanos) : null;
			if (current != null) {
				proceed(current, nowNanos);
			}
		}
		catch (KafkaException ex) {
			close();
			this.backoffUntilNanos = nowNanos + BACKOFF_NANOS;
			this.hasFailed = true;
			this.queue.deferredKeysRead(ex);
		}
	}

	/**
	 * All keys get an equal share. Those of one partition take at most a quarter of its
	 * memory.
	 */
	private void divideMemory(List<OwnedPartition> partitions) {
		int count = partitions.stream().mapToInt((partition) -> partition.ranges().backlogs().size()).sum();
		for (OwnedPartition partition : partitions) {
			DeferredKeys keys = Objects.requireNonNull(DeferredKeys.of(partition.ranges().last()));
			keys.shares()
				.setBytesPerKey(Math.min(this.intake.bytesForDeferredKeys() / count,
						partition.reader().range().memory().bytes().limit() / 4 / keys.all().size()));
		}
	}

	private @Nullable Sweep currentSweep(List<OwnedPartition> partitions, long nowNanos) {
		if (this.sweep != null && !this.sweep.isOver() && nowNanos - this.progressNanos < TURN_NANOS) {
			return this.sweep;
		}
		this.sweep = null;
		for (int left = partitions.size(); left > 0 && this.sweep == null; left--) {
			this.turn = (this.turn + 1) % partitions.size();
			this.sweep = Sweep.next(this.intake, partitions.get(this.turn));
		}
		this.progressNanos = nowNanos;
		return this.sweep;
	}

	/**
	 * Seeks unless the consumer is about to read that offset. With a new leader epoch,
	 * what it has fetched ahead may have been truncated, so it seeks then, too.
	 */
	private void seek(OwnedPartition partition, long offset) {
		int epoch = partition.reader().range().leaderEpoch();
		if (partition == this.positioned && epoch == this.positionedEpoch && offset >= this.polledStart
				&& offset <= this.polledEnd + MAX_READ_THROUGH) {
			return;
		}
		Consumer<byte[], byte[]> reader = (this.consumer != null) ? this.consumer
				: this.readers.open(Readers.Purpose.KEYS);
		this.consumer = reader;
		if (!reader.assignment().equals(Set.of(partition.id()))) {
			reader.assign(Set.of(partition.id()));
		}
		reader.seek(partition.id(), offset);
		this.positioned = partition;
		this.positionedEpoch = epoch;
		this.polled.clear();
		this.polledStart = offset;
		this.polledEnd = offset;
	}

	private void proceed(Sweep current, long nowNanos) {
		this.nanosUntilRead = SWEEPING_NANOS;
		seek(current.partition(), current.position());
		if (this.polled.isEmpty() && !poll(current.partition())) {
			// The partition's own reader notices the truncation, too, and restarts it.
			close();
			this.backoffUntilNanos = nowNanos + BACKOFF_NANOS;
			return;
		}
		long before = this.polledStart;
		current.read(this.polled, this.polledEnd, nowNanos);
		this.polledStart = this.polled.isEmpty() ? this.polledEnd : this.polled.element().offset();
		if (this.polledStart != before) {
			this.progressNanos = nowNanos;
			this.nanosUntilRead = 0;
			succeeded();
		}
	}

	/** Returns false if the log was truncated. */
	private boolean poll(OwnedPartition partition) {
		Consumer<byte[], byte[]> reader = Objects.requireNonNull(this.consumer);
		TopicPartition id = partition.id();
		List<ConsumerRecord<byte[], byte[]>> records = reader.poll(Duration.ZERO).records(id);
		// The position also passes transaction markers and aborted records.
		long position = new Positions(reader).of(id);
		long first = records.isEmpty() ? Math.max(position, this.polledEnd) : records.get(0).offset();
		if (first < this.polledEnd) {
			return false;
		}
		if (first > this.polledEnd) {
			OptionalLong known = (records.isEmpty() || position < 0) ? OptionalLong.empty()
					: LogStart.of(reader, id, position);
			countLost(partition,
					known.orElseGet(() -> reader.beginningOffsets(Set.of(id), TIMEOUT).getOrDefault(id, 0L)));
		}
		this.polled.addAll(records);
		this.polledEnd = records.isEmpty() ? first : records.get(records.size() - 1).offset() + 1;
		return true;
	}

	private void countLost(OwnedPartition partition, long logStart) {
		long lost = 0;
		for (DeferredBacklog backlog : DeferredKeys.backlogsOf(partition.ranges().last())) {
			lost += backlog.loseBefore(logStart);
		}
		if (lost > 0) {
			this.intake.counts().lost(lost, false);
			LOGGER.warn(
					"About {} records of '{}' were lost to retention: deferred keys of queue '{}' still needed offsets before {}",
					lost, partition.id(), this.queue.id(), logStart);
		}
	}

	private void succeeded() {
		if (this.hasFailed) {
			this.hasFailed = false;
			this.queue.deferredKeysRead(null);
		}
	}

	/** Time after which {@link #read} should be called again. */
	public long nanosUntilRead() {
		return this.nanosUntilRead;
	}

	public void close() {
		this.sweep = null;
		this.positioned = null;
		this.polled.clear();
		if (this.consumer != null) {
			Readers.close(this.consumer);
			this.consumer = null;
		}
	}

}
