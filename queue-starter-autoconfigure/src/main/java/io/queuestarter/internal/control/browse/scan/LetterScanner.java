package io.queuestarter.internal.control.browse.scan;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogReader;
import io.queuestarter.internal.base.cluster.LogSpan;

/**
 * Reads spans of offsets from several partitions in parallel, and passes each record to a
 * visitor. It is made for dead-letter topics, so it wraps each record as a
 * {@link DeadLetter}, but other topics are read with it too. Its consumer joins no group
 * and commits no offsets. <em>Not thread-safe.</em>
 */
public final class LetterScanner implements AutoCloseable {

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

	private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

	/**
	 * Kafka's client needs new metadata for each change of topics, and asks for them only
	 * after its back-off. That still grows while requests fail.
	 */
	private static final int BACKOFF_MILLIS = 10;

	private final LogReader reader;

	private final LongSupplier nanoTime;

	/**
	 * Its cluster keeps the reader for the next scanner; null if this scanner is its only
	 * user.
	 */
	private final @Nullable ReadAccess keeper;

	private boolean hasFailed;

	private LetterScanner(LogReader reader, LongSupplier nanoTime, @Nullable ReadAccess keeper) {
		this.reader = reader;
		this.nanoTime = nanoTime;
		this.keeper = keeper;
	}

	/** Opens a scanner, which the caller must close. */
	public static LetterScanner open(ReadAccess access, LongSupplier nanoTime) {
		return new LetterScanner(newReader(access), nanoTime, null);
	}

	/**
	 * Opens a scanner for a recurring check of topics that only queues write to. It uses
	 * the consumer of the last check, unless that has failed. The caller must close it.
	 */
	public static LetterScanner openRecurring(KafkaCluster cluster) {
		return openRecurring(ReadAccess.toOwnTopics(cluster));
	}

	/** Like the other {@code openRecurring}, for any topics. */
	public static LetterScanner openRecurring(ReadAccess access) {
		LogReader kept = access.cluster().takeReader(access.isolation());
		return new LetterScanner((kept != null) ? kept : newReader(access), access.cluster().time()::nanoTime, access);
	}

	private static LogReader newReader(ReadAccess access) {
		return new LogReader(access.cluster(), Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG,
				access.isolation().toString(), ConsumerConfig.RETRY_BACKOFF_MS_CONFIG, BACKOFF_MILLIS), POLL_TIMEOUT);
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
		return ask("start and end offsets of " + partitions, (consumer) -> {
			// Kafka logs a line for each partition that is asked for and not assigned.
			consumer.assign(partitions);
			return this.reader.spans(partitions, deadline);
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
		return ask("offsets for time " + from, (consumer) -> {
			consumer.assign(partitions);
			return this.reader.offsetsFrom(times, new Deadline(timeout, this.nanoTime));
		});
	}

	/**
	 * Reads records until the ends of the spans, the visitor or the timeout stops the
	 * scan.
	 * @param timeout maximum duration, checked between polls
	 * @param visitor called on this thread for each record, in offset order within a
	 * partition; returns whether the scan continues
	 * @throws BrowseException if the broker returned an error
	 */
	public Scan scan(Map<TopicPartition, LogSpan> spans, Duration timeout, Predicate<DeadLetter> visitor) {
		Deadline deadline = new Deadline(timeout, this.nanoTime);
		ScanProgress progress = new ScanProgress(spans, visitor);
		Map<TopicPartition, Long> ends = progress.open();
		Set<TopicPartition> open = ends.keySet();
		if (open.isEmpty()) {
			return progress.result();
		}
		String question = "records of " + open.stream().map(TopicPartition::topic).distinct().sorted().toList();
		return ask(question, (consumer) -> {
			// Only these partitions stay assigned. Others would keep their fetched
			// records in memory, and cause warnings once they are deleted.
			if (!consumer.assignment().equals(open)) {
				consumer.assign(open);
			}
			open.forEach((partition) -> consumer.seek(partition, Objects.requireNonNull(spans.get(partition)).start()));
			try {
				this.reader.readUpTo(ends, deadline, progress::accept, progress::advanceTo);
				return progress.result();
			}
			catch (TimeoutException ex) {
				// The deadline came while a position was being reset.
				return progress.result();
			}
		});
	}

	/** Like {@link #scan}, for a visitor that never stops it. */
	public Scan read(Map<TopicPartition, LogSpan> spans, Duration timeout,
			java.util.function.Consumer<DeadLetter> visitor) {
		return scan(spans, timeout, (record) -> {
			visitor.accept(record);
			return true;
		});
	}

	/**
	 * Reads one record. Returns null if the offset has none.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public @Nullable ConsumerRecord<byte[], byte[]> record(TopicPartition partition, long offset, Duration timeout) {
		Deadline deadline = new Deadline(timeout, this.nanoTime);
		LogSpan span = Objects.requireNonNull(spans(List.of(partition), timeout).get(partition));
		return span.contains(offset) ? recordInLog(partition, offset, deadline.remaining()) : null;
	}

	/** Like {@link #record}, for an offset between the start and the end of the log. */
	public @Nullable ConsumerRecord<byte[], byte[]> recordInLog(TopicPartition partition, long offset,
			Duration timeout) {
		AtomicReference<@Nullable ConsumerRecord<byte[], byte[]>> found = new AtomicReference<>();
		Scan scan = read(Map.of(partition, new LogSpan(offset, offset + 1)), timeout,
				(letter) -> found.set(letter.record()));
		if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
			throw new BrowseException(partition + "@" + offset + " could not be read before the timeout", null);
		}
		return found.get();
	}

	private <T> T ask(String question, Function<Consumer<byte[], byte[]>, T> call) {
		try {
			this.reader.connect();
			return call.apply(this.reader.consumer());
		}
		catch (InterruptException ex) {
			throw ex;
		}
		catch (KafkaException ex) {
			this.hasFailed = true;
			throw new BrowseException("Could not read " + question + ": " + ex, ex);
		}
	}

	@Override
	public void close() {
		if (this.keeper == null || this.hasFailed
				|| !this.keeper.cluster().keepReader(this.keeper.isolation(), this.reader)) {
			this.reader.disconnect(CLOSE_TIMEOUT);
		}
	}

}
