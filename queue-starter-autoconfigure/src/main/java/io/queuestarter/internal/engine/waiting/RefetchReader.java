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

import io.queuestarter.delivery.TimeSource;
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

	private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Longest time for one refetch queue, so that a partition without a leader does not
	 * block the others.
	 */
	private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Up to this many offsets are read through instead of skipped by a seek. */
	private static final long NEAR = 500;

	private final Readers readers;

	private final TimeSource time;

	private final LogLimit failures;

	private @Nullable Consumer<byte[], byte[]> consumer;

	private @Nullable RefetchQueue line;

	/** The next record has at least this offset. */
	private long position;

	private long beganNanos;

	private long restUntilNanos;

	RefetchReader(Readers readers, TimeSource time) {
		this.readers = readers;
		this.time = time;
		this.failures = new LogLimit(time::nanoTime);
		this.restUntilNanos = time.nanoTime();
	}

	/**
	 * The refetch queue that is being served, or null if the caller may choose the next.
	 */
	@Nullable RefetchQueue line() {
		return this.line;
	}

	/** Polls once. Returns the records that the log no longer holds. */
	Loss fetch(RefetchQueue current, MemoryAllowance share) {
		Delivery first = current.firstWanted();
		long now = this.time.nanoTime();
		if (first == null || now - this.restUntilNanos < 0
				|| (this.line != null && now - this.beganNanos > TURN_NANOS)) {
			this.line = null;
			return Loss.NONE;
		}
		TopicPartition partition = current.range().partition();
		try {
			Consumer<byte[], byte[]> reader = (this.consumer != null) ? this.consumer
					: this.readers.open(Readers.Purpose.SHELF);
			this.consumer = reader;
			if (this.line == null || first.offset() < this.position || first.offset() > this.position + NEAR) {
				seek(reader, current, first.offset());
			}
			long from = this.position;
			List<ConsumerRecord<byte[], byte[]>> records = reader.poll(Duration.ZERO).records(partition);
			int lost = take(current, records, share);
			return new Loss(lost, lost > 0 && !records.isEmpty() && isRetained(reader, partition, from));
		}
		catch (KafkaException ex) {
			this.failures.warn(LOGGER, "Waiting records of '{}' could not be fetched; next attempt in a second: {}",
					partition, ex.toString());
			close();
			rest();
			return Loss.NONE;
		}
	}

	/** Whether the log is known to start at or before an offset. */
	private static boolean isRetained(Consumer<?, ?> reader, TopicPartition partition, long offset) {
		try {
			return LogStart.of(reader, partition, reader.position(partition, Duration.ZERO))
				.orElse(Long.MAX_VALUE) <= offset;
		}
		catch (KafkaException ex) {
			return false;
		}
	}

	private void seek(Consumer<?, ?> reader, RefetchQueue current, long offset) {
		Set<TopicPartition> partition = Set.of(current.range().partition());
		if (!reader.assignment().equals(partition)) {
			reader.assign(partition);
		}
		reader.seek(current.range().partition(), offset);
		this.beganNanos = (this.line == null) ? this.time.nanoTime() : this.beganNanos;
		this.line = current;
		this.position = offset;
	}

	/**
	 * Offers polled records to the refetch queue, and returns the number of lost records.
	 */
	private int take(RefetchQueue current, List<ConsumerRecord<byte[], byte[]>> records, MemoryAllowance share) {
		int lost = 0;
		for (ConsumerRecord<byte[], byte[]> record : records) {
			if (record.offset() < this.position) {
				// The log was truncated, so the partition is about to restart.
				rest();
				return lost;
			}
			lost += (record.offset() > this.position) ? current.lose(this.position, record.offset()) : 0;
			this.position = record.offset() + 1;
			current.firstWanted();
			if (!current.offer(record, share)) {
				this.line = null;
				return lost;
			}
		}
		Delivery first = current.firstWanted();
		if (records.isEmpty() && first != null) {
			lost += loseUpToPosition(current);
		}
		else if (first != null && first.offset() < this.position) {
			this.failures.warn(LOGGER,
					"{} has changed since it was first read, and keeps waiting. Either its log was "
							+ "truncated, or a consumer interceptor changes records in a different way each time",
					first);
			rest();
		}
		return lost;
	}

	/**
	 * After an empty poll, settles the records that the consumer's position has passed,
	 * because retention may have deleted the whole log. Returns their number.
	 */
	private int loseUpToPosition(RefetchQueue current) {
		TopicPartition partition = current.range().partition();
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
		return current.lose(from, this.position);
	}

	private void rest() {
		this.line = null;
		this.restUntilNanos = this.time.nanoTime() + PAUSE_NANOS;
	}

	void close() {
		this.line = null;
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
