package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;

/**
 * Reads partitions piece by piece, up to ends that can grow. <em>Not thread-safe.</em>
 */
final class LogCursor {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final Map<TopicPartition, Long> positions = new HashMap<>();

	private final Map<TopicPartition, Long> ends = new HashMap<>();

	private long scanned;

	/**
	 * Sets the ends. A new partition begins at a time, or at a given offset if that comes
	 * first.
	 */
	void extend(Map<TopicPartition, LogSpan> spans, LetterScanner scanner, Instant since,
			Map<TopicPartition, Long> offsets) {
		List<TopicPartition> added = spans.keySet()
			.stream()
			.filter((partition) -> !this.positions.containsKey(partition))
			.toList();
		Map<TopicPartition, Long> byTime = added.isEmpty() ? Map.of() : scanner.offsetsFrom(added, since, TIMEOUT);
		spans.forEach((partition, span) -> extend(partition,
				Math.min(byTime.getOrDefault(partition, span.end()), offsets.getOrDefault(partition, span.end())),
				span));
	}

	/** Sets the end of a partition, and its start if it is new. */
	void extend(TopicPartition partition, long from, LogSpan span) {
		this.positions.put(partition, Math.max(this.positions.getOrDefault(partition, from), span.start()));
		this.ends.put(partition, span.end());
	}

	/** Returns whether the ends were reached before the deadline. */
	boolean read(LetterScanner scanner, Deadline deadline, Consumer<DeadLetter> visitor) {
		long before = left();
		Scan scan = scanner.read(LogSpan.between(this.positions, this.ends), deadline.remaining(), visitor);
		this.positions.putAll(scan.next());
		this.scanned += before - left();
		return scan.stoppedBy() == StoppedBy.END;
	}

	/** The next offset to read, or 0. */
	long position(TopicPartition partition) {
		return this.positions.getOrDefault(partition, 0L);
	}

	long scanned() {
		return this.scanned;
	}

	long left() {
		return this.ends.entrySet()
			.stream()
			.mapToLong((end) -> Math.max(0, end.getValue() - position(end.getKey())))
			.sum();
	}

}
