package io.queuestarter.internal.control.browse.count;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.Scanners;

/**
 * Counts the unresolved dead letters of the queues on one cluster. That means reading
 * them, which can take longer than one request. So the counts are kept between calls.
 * Concurrent callers take turns, each of which reads for up to two seconds and continues
 * where the previous turn stopped. <em>Thread-safe.</em>
 */
public final class DeadLetterCounter {

	private static final Duration MAX_TURN_TIME = Duration.ofSeconds(2);

	private final ReadAccess access;

	private final Scanners scanners;

	private final Semaphore turn = new Semaphore(1, true);

	/** By queue id. Only the caller that holds {@link #turn} uses the values. */
	private final Map<String, Map<TopicPartition, PartitionCount>> counts = new ConcurrentHashMap<>();

	public DeadLetterCounter(ReadAccess access, Scanners scanners) {
		this.access = access;
		this.scanners = scanners;
	}

	public void forget(Predicate<String> ids) {
		this.counts.keySet().removeIf(ids);
	}

	/**
	 * Counts until all sources are complete or the time of a request is over.
	 */
	public Map<LetterSource, SourceOverview> count(List<LetterSource> sources, boolean isQuiet) {
		Map<LetterSource, SourceOverview> found = new HashMap<>();
		List<LetterSource> open = new ArrayList<>(sources);
		Deadline deadline = this.scanners.deadline();
		try {
			boolean hasAdvanced = false;
			do {
				hasAdvanced |= takeTurn(open, found, isQuiet);
				open.removeIf((source) -> !Objects.requireNonNull(found.get(source)).isCounting());
			}
			while (!open.isEmpty() && !deadline.isOver());
			if (!open.isEmpty() && !hasAdvanced) {
				throw new BrowseException("No dead letter could be read within kafka-queue.dlq.search.timeout", null);
			}
		}
		catch (QueueException ex) {
			open.forEach((source) -> found.put(source, SourceOverview.failed(ex)));
		}
		return found;
	}

	/**
	 * Waits for a turn, continues the counts, and puts the results into {@code found}.
	 * Returns whether any offset was read.
	 */
	private boolean takeTurn(List<LetterSource> sources, Map<LetterSource, SourceOverview> found, boolean isQuiet) {
		if (!this.scanners.acquire(this.turn)) {
			throw new BrowseException(
					"Another count of the dead letters took longer than kafka-queue.dlq.search.timeout", null);
		}
		try {
			return this.scanners.lend(this.access, (scanner) -> {
				LetterLogs logs = new LetterLogs(this.access, sources, this.scanners.deadline().remaining(), isQuiet);
				Map<LetterSource, Map<TopicPartition, PartitionCount>> current = new HashMap<>();
				for (LetterSource source : sources) {
					try {
						current.put(source, renew(source, logs.of(source, scanner)));
					}
					catch (QueueException ex) {
						found.put(source, SourceOverview.failed(ex));
					}
				}
				boolean hasAdvanced = scan(current.values(), scanner);
				current.forEach((source, partitions) -> found.put(source, overview(source, partitions)));
				return hasAdvanced;
			});
		}
		finally {
			this.turn.release();
		}
	}

	/**
	 * Starts the new counts of a queue from the parts of its previous counts that are
	 * still valid.
	 */
	private Map<TopicPartition, PartitionCount> renew(LetterSource source, Map<TopicPartition, LetterLog> logs) {
		Map<TopicPartition, PartitionCount> earlier = this.counts.getOrDefault(source.queue(), Map.of());
		Map<TopicPartition, PartitionCount> current = new HashMap<>();
		LetterStatistics.Names names = new LetterStatistics.Names();
		logs.forEach((partition, log) -> current.put(partition,
				new PartitionCount(source, log, earlier.get(partition), names)));
		this.counts.put(source.queue(), current);
		return current;
	}

	/**
	 * Reads uncounted offsets, and returns whether it read any. One scan serves all
	 * queues, even if they share a topic.
	 */
	private boolean scan(Collection<Map<TopicPartition, PartitionCount>> queues, Supplier<LetterScanner> scanner) {
		Map<TopicPartition, List<PartitionCount>> readers = new HashMap<>();
		Map<TopicPartition, Long> starts = new HashMap<>();
		Map<TopicPartition, Long> ends = new HashMap<>();
		queues.forEach((partitions) -> partitions.forEach((partition, count) -> {
			if (count.toRead().size() > 0) {
				readers.computeIfAbsent(partition, (key) -> new ArrayList<>()).add(count);
				starts.merge(partition, count.toRead().start(), Math::min);
				ends.merge(partition, count.toRead().end(), Math::max);
			}
		}));
		if (readers.isEmpty()) {
			return false;
		}
		Scan scan = scanner.get()
			.read(LogSpan.between(starts, ends), this.scanners.deadline().within(MAX_TURN_TIME).remaining(),
					(letter) -> readers.getOrDefault(letter.partition(), List.of())
						.forEach((count) -> count.add(letter)));
		scan.next()
			.forEach((partition, next) -> readers.getOrDefault(partition, List.of())
				.forEach((count) -> count.reached(next)));
		return !scan.next().equals(starts);
	}

	private static SourceOverview overview(LetterSource source, Map<TopicPartition, PartitionCount> partitions) {
		Map<String, List<PartitionCount>> byTopic = new HashMap<>();
		partitions.forEach((partition,
				count) -> byTopic.computeIfAbsent(partition.topic(), (topic) -> new ArrayList<>()).add(count));
		Map<TopicPartition, PartitionOverview> overviews = new HashMap<>();
		partitions.forEach((partition, count) -> overviews.put(partition, count.overview()));
		return new SourceOverview(source.topics()
			.stream()
			.sorted()
			.map((topic) -> PartitionCount.overview(topic, byTopic.getOrDefault(topic, List.of())))
			.toList(), overviews, null);
	}

}
