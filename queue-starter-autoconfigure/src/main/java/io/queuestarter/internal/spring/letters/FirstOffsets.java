package io.queuestarter.internal.spring.letters;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.base.context.StoredHeaders;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Decides where a dead-letter listener starts in partitions for which its group has no
 * offset, so that it skips the letters from before its first deployment, and those that
 * are resolved by then. <em>Thread-safe</em> for consumers with different partitions.
 */
/*
 * Such a group is new, or its offsets have expired. The letters show which, because a
 * queue that has a listener marks its letters with the NOTIFY header. So a partition
 * starts at the first letter that is marked or was written since this instance started,
 * or else at its end. For example, if letters 0 to 6 are old and 7 is marked, it starts
 * at 7. The source queue, which writes the letters, need not wait for this search.
 */
final class FirstOffsets {

	private static final Logger LOGGER = LoggerFactory.getLogger(FirstOffsets.class);

	/**
	 * Longest scan in one call. A longer search throws a timeout, and the next call
	 * continues it.
	 */
	private static final Duration MAX_SCAN_TIME = Duration.ofSeconds(3);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final Queue sourceQueue;

	/** Null if the listener also wants the old letters. */
	private final @Nullable Instant started;

	/** The resolved letters for which the first commit of a partition had no room. */
	private final Map<TopicPartition, Overflow> overflows = new ConcurrentHashMap<>();

	/**
	 * For each partition of an unfinished search, the offset below which all letters are
	 * old.
	 */
	private final Map<TopicPartition, Long> skippedUpTo = new ConcurrentHashMap<>();

	FirstOffsets(Queue sourceQueue, @Nullable Instant started) {
		this.sourceQueue = sourceQueue;
		this.started = started;
	}

	/**
	 * Replaces {@code Consumer.committed}: finds and commits the missing offsets, and
	 * seeks to them. After a Kafka exception, the caller tries again.
	 */
	Map<TopicPartition, OffsetAndMetadata> committed(Consumer<?, ?> consumer, Set<TopicPartition> partitions) {
		Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>(consumer.committed(partitions, TIMEOUT));
		List<TopicPartition> missing = partitions.stream()
			.filter((partition) -> commits.get(partition) == null)
			.toList();
		if (!missing.isEmpty()) {
			Map<TopicPartition, OffsetAndMetadata> starts = find(missing);
			// Do this before the commit, because a commit may succeed although it
			// throws.
			missing.forEach(this.skippedUpTo::remove);
			starts.forEach(consumer::seek);
			consumer.commitSync(starts, TIMEOUT);
			commits.putAll(starts);
		}
		return commits;
	}

	private Map<TopicPartition, OffsetAndMetadata> find(List<TopicPartition> partitions) {
		Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(this.sourceQueue),
				this.sourceQueue.time()::nanoTime)) {
			Map<TopicPartition, Long> ends = new HashMap<>();
			scanner.spans(partitions, TIMEOUT).forEach((partition, span) -> {
				this.skippedUpTo.merge(partition, span.start(), Math::max);
				ends.put(partition, span.end());
			});
			if (this.started != null) {
				skipOldLetters(scanner, ends, this.started);
			}
			Map<TopicPartition, LetterLog> logs = logs(partitions, scanner);
			partitions.forEach((partition) -> starts.put(partition, startOf(partition, logs.get(partition))));
		}
		catch (QueueException ex) {
			throw new TimeoutException("The old dead letters could not be read: " + ex.getMessage(), ex);
		}
		return starts;
	}

	private Map<TopicPartition, LetterLog> logs(List<TopicPartition> partitions, LetterScanner scanner) {
		LetterSource source = LetterSource.of(this.sourceQueue)
			.only(partitions.stream().map(TopicPartition::topic).toList());
		try {
			return new LetterLogs(source.access(), List.of(source), TIMEOUT, true).of(source, () -> scanner);
		}
		catch (ClusterException ex) {
			if (!ex.isDenied() && !ex.isUnsupported()) {
				throw ex;
			}
			LOGGER.debug("Without access to the group of the jobs, no letter can be resolved", ex);
		}
		catch (UnreadableException ex) {
			LOGGER.debug("All letters count as unresolved; the source queue has a finding", ex);
		}
		return Map.of();
	}

	private OffsetAndMetadata startOf(TopicPartition partition, @Nullable LetterLog log) {
		long first = this.skippedUpTo.getOrDefault(partition, 0L);
		if (log == null) {
			return new OffsetAndMetadata(first);
		}
		long watermark = log.resolved().nextUnresolved(first);
		AckedSetCodec.Encoded resolved = new AckedSetCodec().encode(watermark,
				new AckedSet(log.resolved().above(), watermark));
		if (resolved.truncated()) {
			this.overflows.put(partition, new Overflow(log.resolved(), this.sourceQueue.time().brokerNow()));
		}
		return new OffsetAndMetadata(watermark, resolved.text());
	}

	/** Whether a letter was resolved before the listener began. */
	boolean skips(DeadLetter letter) {
		Overflow overflow = this.overflows.get(letter.partition());
		return overflow != null && overflow.resolved().contains(letter.offset())
				&& letter.timestamp().isBefore(overflow.time());
	}

	/**
	 * Advances {@code skippedUpTo} to the first new letter of each partition, or to its
	 * end. Throws a timeout if the scan has not come that far.
	 */
	private void skipOldLetters(LetterScanner scanner, Map<TopicPartition, Long> ends, Instant since) {
		LetterSource source = LetterSource.of(this.sourceQueue);
		Map<TopicPartition, Long> positions = new HashMap<>(this.skippedUpTo);
		positions.keySet().retainAll(ends.keySet());
		Map<TopicPartition, Long> firstNew = new HashMap<>();
		Scan scan = scanner.scan(LogSpan.between(positions, ends), MAX_SCAN_TIME, (letter) -> {
			// A letter of another queue also ends the search if it is marked for this
			// listener's group, because a commit past it would hide it from that queue's
			// listener.
			if ((isNew(letter, since) && source.owns(letter)) || isMarkedFor(this.sourceQueue, letter)) {
				firstNew.putIfAbsent(letter.partition(), letter.offset());
			}
			return firstNew.size() < ends.size();
		});
		this.skippedUpTo.putAll(scan.next());
		this.skippedUpTo.putAll(firstNew);
		if (ends.entrySet()
			.stream()
			.anyMatch((end) -> !firstNew.containsKey(end.getKey())
					&& this.skippedUpTo.getOrDefault(end.getKey(), 0L) < end.getValue())) {
			throw new TimeoutException(
					"The dead-letter listener is still skipping the letters from before its first deployment");
		}
	}

	private static boolean isNew(DeadLetter letter, Instant since) {
		return letter.record().headers().lastHeader(DeadLetterHeaders.NOTIFY) != null
				|| !letter.timestamp().isBefore(since);
	}

	/**
	 * Whether the letter's mark names the group of this queue's dead-letter listener.
	 */
	static boolean isMarkedFor(Queue queue, DeadLetter letter) {
		return StoredHeaders.text(letter.record().headers(), DeadLetterHeaders.NOTIFY)
			.equals(queue.copyWriter().listenerGroup());
	}

	/** The time tells its letters from those of a topic that was created again. */
	private record Overflow(Resolved resolved, Instant time) {
	}

}
