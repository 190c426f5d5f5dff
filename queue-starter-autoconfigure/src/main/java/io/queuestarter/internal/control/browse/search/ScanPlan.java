package io.queuestarter.internal.control.browse.search;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;

/**
 * Start and end offsets of a search, limited to offsets that the filter can match.
 * <em>Not thread-safe.</em>
 *
 * @param logs the partitions
 * @param positions next offset by partition
 * @param ends end offset by partition
 */
public record ScanPlan(Map<TopicPartition, LetterLog> logs, Map<TopicPartition, Long> positions,
		Map<TopicPartition, Long> ends) {

	/**
	 * Starts each partition at the highest of these offsets: its first unresolved letter
	 * (or its start, if resolved letters are wanted), the filter's lowest offset, the
	 * cursor, and its first record since the filter's {@code from}. If it has no record
	 * since then, it is not read.
	 */
	public static ScanPlan of(Map<TopicPartition, LetterLog> logs, LetterSearch search,
			ToLongFunction<TopicPartition> cursor, LetterScanner scanner, Deadline deadline) {
		LetterFilter filter = search.filter();
		Instant from = filter.from();
		Map<TopicPartition, Long> since = (from != null && !logs.isEmpty())
				? scanner.offsetsFrom(logs.keySet(), from, deadline.remaining()) : Map.of();
		ScanPlan plan = new ScanPlan(logs, new HashMap<>(), new HashMap<>());
		logs.forEach((partition, log) -> {
			if (filter.admits(partition)) {
				LogSpan span = filter.narrow(partition, log.span())
					.from(search.resolvedToo() ? 0 : log.firstUnresolved())
					.from(cursor.applyAsLong(partition))
					.from(since.getOrDefault(partition, (from != null) ? Long.MAX_VALUE : 0));
				plan.positions.put(partition, Math.min(span.start(), span.end()));
				plan.ends.put(partition, span.end());
			}
		});
		return plan;
	}

	public boolean isResolved(DeadLetter letter) {
		return Objects.requireNonNull(this.logs.get(letter.partition())).resolved().contains(letter.offset());
	}

	/**
	 * Positions of the partitions that are not read to their end.
	 */
	Map<TopicPartition, Long> open() {
		Map<TopicPartition, Long> open = new HashMap<>(this.positions);
		open.entrySet().removeAll(this.ends.entrySet());
		return open;
	}

	/**
	 * Number of offsets that are left to read.
	 */
	public long left() {
		return this.ends.values().stream().mapToLong(Long::longValue).sum()
				- this.positions.values().stream().mapToLong(Long::longValue).sum();
	}

}
