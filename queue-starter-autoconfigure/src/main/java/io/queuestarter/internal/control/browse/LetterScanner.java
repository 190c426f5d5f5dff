package io.queuestarter.internal.control.browse;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Reads spans of offsets from several partitions in parallel, and passes each record to a
 * visitor. It is made for dead-letter topics, so it wraps each record as a
 * {@link DeadLetter}, but other topics are read with it too. Its consumer joins no group
 * and commits no offsets. <em>Not thread-safe.</em>
 */
public final class LetterScanner implements AutoCloseable {

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

	/**
	 * Timeout for reading the consumer's position, which blocks only while the position
	 * is reset or validated.
	 */
	private static final Duration POSITION_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

	private final Consumer<byte[], byte[]> consumer;

	private final LongSupplier nanoTime;

	LetterScanner(Consumer<byte[], byte[]> consumer, LongSupplier nanoTime) {
		this.consumer = consumer;
		this.nanoTime = nanoTime;
	}

	/** Opens a scanner, which the caller must close. */
	public static LetterScanner open(ReadAccess access, LongSupplier nanoTime) {
		try {
			return new LetterScanner(
					access.cluster()
						.newConsumer(Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, access.isolation().toString())),
					nanoTime);
		}
		catch (KafkaException ex) {
			throw new BrowseException("Could not create the consumer for dead letters: " + ex.getMessage(), ex);
		}
	}

	/**
	 * Reads the start and end offsets of partitions.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public Map<TopicPartition, LogSpan> spans(Collection<TopicPartition> partitions, Duration timeout) {
		if (partitions.isEmpty()) {
			return Map.of();
		}
		Deadline deadline = new Deadline(timeout, this.nanoTime);
		return ask("start and end offsets of " + partitions, () -> {
			// Kafka logs a line for each partition that is asked for and not assigned.
			this.consumer.assign(partitions);
			Map<TopicPartition, Long> ends = this.consumer.endOffsets(partitions, deadline.remaining());
			Map<TopicPartition, Long> starts = this.consumer.beginningOffsets(partitions, deadline.remaining());
			Map<TopicPartition, LogSpan> spans = new HashMap<>();
			partitions.forEach((partition) -> spans.put(partition,
					new LogSpan(starts.getOrDefault(partition, 0L), ends.getOrDefault(partition, 0L))));
			return spans;
		});
	}

	/**
	 * Finds the first offset at or after a time. Partitions without such a record are
	 * missing from the result.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public Map<TopicPartition, Long> offsetsFrom(Collection<TopicPartition> partitions, Instant from,
			Duration timeout) {
		Map<TopicPartition, Long> times = new HashMap<>();
		partitions.forEach((partition) -> times.put(partition, from.toEpochMilli()));
		return ask("offsets for time " + from, () -> {
			this.consumer.assign(partitions);
			Map<TopicPartition, Long> offsets = new HashMap<>();
			for (Map.Entry<TopicPartition, @Nullable OffsetAndTimestamp> found : this.consumer
				.offsetsForTimes(times, timeout)
				.entrySet()) {
				OffsetAndTimestamp first = found.getValue();
				if (first != null) {
					offsets.put(found.getKey(), first.offset());
				}
			}
			return offsets;
		});
	}

	/**
	 * Reads records until the end offsets, the visitor or a limit stops the scan.
	 * @param positions start offsets by partition
	 * @param ends end offsets by partition, exclusive
	 * @param maxScan maximum number of records to read
	 * @param timeout maximum duration, checked between polls
	 * @param visitor called on this thread for each record, in offset order within a
	 * partition
	 * @throws BrowseException if the broker returned an error
	 */
	public Scan scan(Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends, long maxScan,
			Duration timeout, Function<DeadLetter, ScanDecision> visitor) {
		Deadline deadline = new Deadline(timeout, this.nanoTime);
		ScanProgress progress = new ScanProgress(positions, ends, maxScan, visitor);
		Set<TopicPartition> open = progress.open();
		if (open.isEmpty()) {
			return progress.result(StoppedBy.END);
		}
		return ask("records of " + open.stream().map(TopicPartition::topic).distinct().sorted().toList(), () -> {
			// Only these partitions stay assigned. Others would keep their fetched
			// records in memory, and cause warnings once they are deleted.
			if (!this.consumer.assignment().equals(open)) {
				this.consumer.assign(open);
			}
			this.consumer.resume(open);
			open.forEach((partition) -> this.consumer.seek(partition, progress.position(partition)));
			StoppedBy reason = null;
			while (reason == null) {
				reason = deadline.isOver() ? StoppedBy.TIMEOUT : poll(progress, deadline);
			}
			return progress.result(reason);
		});
	}

	private @Nullable StoppedBy poll(ScanProgress progress, Deadline deadline) {
		ConsumerRecords<byte[], byte[]> records = this.consumer.poll(deadline.within(POLL_TIMEOUT).remaining());
		StoppedBy reason = progress.accept(records);
		if (reason != null) {
			return reason;
		}
		// A partition may end without a record, as with the marker of a transaction.
		for (TopicPartition partition : records.isEmpty() ? progress.open() : records.partitions()) {
			if (progress.isOpen(partition)) {
				progress.advanceTo(partition, this.consumer.position(partition, POSITION_TIMEOUT));
			}
			if (!progress.isOpen(partition)) {
				this.consumer.pause(Set.of(partition));
			}
		}
		return progress.isDone() ? StoppedBy.END : null;
	}

	private static <T> T ask(String question, Supplier<T> call) {
		try {
			return call.get();
		}
		catch (InterruptException ex) {
			throw ex;
		}
		catch (KafkaException ex) {
			throw new BrowseException("Could not read " + question + ": " + ex, ex);
		}
	}

	/** Uses the deprecated method, because CloseOptions requires Kafka 4.1. */
	@Override
	@SuppressWarnings("deprecation")
	public void close() {
		this.consumer.close(CLOSE_TIMEOUT);
	}

}
