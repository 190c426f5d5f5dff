package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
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
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Reads records from Kafka again whose content was dropped from memory and is now wanted.
 * It has a consumer of its own, and serves one {@link RefetchQueue} at a time. Records
 * that retention or compaction has deleted meanwhile are settled and reported as lost.
 * <em>Consumer thread only.</em>
 */
final class RefetchReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(Refetcher.class);

	private static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Longest time for one refetch queue, so that a partition without a leader does not
	 * block the others.
	 */
	private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Up to this many offsets are read through instead of skipped by a seek. */
	private static final long MAX_READ_THROUGH = 500;

	private final Readers readers;

	private final TimeSource time;

	private final LogLimit failureLogLimit;

	private @Nullable Consumer<byte[], byte[]> consumer;

	private @Nullable RefetchQueue activeQueue;

	/** The next record has at least this offset. */
	private long position;

	private long beganNanos;

	private long backOffUntilNanos;

	RefetchReader(Readers readers, TimeSource time) {
		this.readers = readers;
		this.time = time;
		this.failureLogLimit = new LogLimit(time::nanoTime);
		this.backOffUntilNanos = time.nanoTime();
	}

	/**
	 * The refetch queue that is being served, or null if the caller may choose the next.
	 */
	@Nullable RefetchQueue activeQueue() {
		return this.activeQueue;
	}

	/** Polls once. Returns the records that the log no longer holds. */
	Loss fetch(RefetchQueue queue, MemoryAllowance allowance) {
		Delivery first = (this.activeQueue != null) ? queue.nextToFetch(this.position) : queue.firstWanted();
		long now = this.time.nanoTime();
		if (first == null || now - this.backOffUntilNanos < 0
				|| (this.activeQueue != null && now - this.beganNanos > TURN_NANOS)) {
			this.activeQueue = null;
			return Loss.NONE;
		}
		TopicPartition partition = queue.range().partition();
		try {
			Consumer<byte[], byte[]> reader = (this.consumer != null) ? this.consumer
					: this.readers.open(Readers.Purpose.SHELF);
			this.consumer = reader;
			if (this.activeQueue == null || first.offset() < this.position
					|| first.offset() > this.position + MAX_READ_THROUGH) {
				seek(reader, queue, first.offset());
			}
			long from = this.position;
			List<ConsumerRecord<byte[], byte[]>> records = reader.poll(Duration.ZERO).records(partition);
			int lost = restore(queue, records, allowance);
			return new Loss(lost, lost > 0 && !records.isEmpty() && isRetained(reader, partition, from));
		}
		catch (KafkaException ex) {
			this.failureLogLimit.warn(LOGGER,
					"Waiting records of '{}' could not be fetched; next attempt in a second: {}", partition,
					ex.toString());
			close();
			backOff();
			return Loss.NONE;
		}
	}

	/**
	 * Whether the log is known to start at or before an offset. Retention then cannot
	 * have deleted the records from that offset on, so their loss is put down to
	 * compaction.
	 */
	private static boolean isRetained(Consumer<?, ?> reader, TopicPartition partition, long offset) {
		try {
			return LogStart.of(reader, partition, reader.position(partition, Duration.ZERO))
				.orElse(Long.MAX_VALUE) <= offset;
		}
		catch (KafkaException ex) {
			return false;
		}
	}

	private void seek(Consumer<?, ?> reader, RefetchQueue queue, long offset) {
		Set<TopicPartition> partition = Set.of(queue.range().partition());
		if (!reader.assignment().equals(partition)) {
			reader.assign(partition);
		}
		reader.seek(queue.range().partition(), offset);
		this.beganNanos = (this.activeQueue == null) ? this.time.nanoTime() : this.beganNanos;
		this.activeQueue = queue;
		this.position = offset;
	}

	/**
	 * Offers polled records to the refetch queue, and returns the number of lost records.
	 */
	private int restore(RefetchQueue queue, List<ConsumerRecord<byte[], byte[]>> records, MemoryAllowance allowance) {
		int lost = 0;
		for (ConsumerRecord<byte[], byte[]> record : records) {
			if (record.offset() < this.position) {
				// The log was truncated, so the partition is about to restart.
				backOff();
				return lost;
			}
			lost += (record.offset() > this.position) ? queue.settleLost(this.position, record.offset()) : 0;
			this.position = record.offset() + 1;
			queue.firstWanted();
			if (!queue.offer(record, allowance)) {
				this.activeQueue = null;
				return lost;
			}
		}
		Delivery first = queue.firstWanted();
		if (records.isEmpty() && first != null) {
			lost += settleLostUpToPosition(queue);
		}
		else if (first != null && first.offset() < this.position) {
			this.failureLogLimit.warn(LOGGER,
					"{} has changed since it was first read, and keeps waiting. Either its log was "
							+ "truncated, or a consumer interceptor changes records in a different way each time",
					first);
			backOff();
		}
		return lost;
	}

	/**
	 * After an empty poll, settles the records that the consumer's position has passed,
	 * because retention may have deleted the whole log. Returns their number.
	 */
	private int settleLostUpToPosition(RefetchQueue queue) {
		TopicPartition partition = queue.range().partition();
		Consumer<?, ?> reader = Objects.requireNonNull(this.consumer);
		long reached;
		try {
			reached = reader.position(partition, Duration.ZERO);
		}
		catch (org.apache.kafka.common.errors.TimeoutException ex) {
			// The client is still asking where the log starts.
			return 0;
		}
		long from = this.position;
		this.position = Math.max(from, reached);
		return queue.settleLost(from, this.position);
	}

	private void backOff() {
		this.activeQueue = null;
		this.backOffUntilNanos = this.time.nanoTime() + BACKOFF_NANOS;
	}

	void close() {
		this.activeQueue = null;
		if (this.consumer != null) {
			Readers.close(this.consumer);
			this.consumer = null;
		}
	}

	/**
	 * Records that the log no longer holds.
	 *
	 * @param records their number
	 * @param isCompacted whether retention is ruled out as the cause
	 */
	record Loss(int records, boolean isCompacted) {

		static final Loss NONE = new Loss(0, false);

	}

}
