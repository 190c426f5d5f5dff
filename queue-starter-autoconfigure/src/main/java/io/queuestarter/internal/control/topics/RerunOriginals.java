package io.queuestarter.internal.control.topics;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.LetterScanner;

/**
 * Finds the merged copies whose originals are still in the part of the source that runs
 * again. It reads each original, because retention or compaction may have deleted it.
 * <em>Not thread-safe.</em>
 */
final class RerunOriginals {

	/**
	 * Originals that are closer than this are read in one go, because a seek costs more.
	 */
	private static final long NEAR = 2_000;

	private final Map<TopicPartition, LogSpan> reruns;

	/**
	 * The copies that are not checked yet, by source partition and offset of their
	 * original.
	 */
	private final Map<TopicPartition, NavigableMap<Long, List<MergedCopy>>> unchecked = new HashMap<>();

	/**
	 * Begins without copies.
	 * @param reruns the offsets that run again, by source partition
	 */
	RerunOriginals(Map<TopicPartition, LogSpan> reruns) {
		this.reruns = reruns;
	}

	void add(MergedCopy copy) {
		LogSpan rerun = this.reruns.get(copy.source());
		long offset = copy.original().offset();
		if (rerun != null && rerun.contains(offset)) {
			copiesIn(copy.source()).computeIfAbsent(offset, (same) -> new ArrayList<>()).add(copy);
		}
	}

	/** Returns the copies whose originals it has found before the deadline. */
	List<MergedCopy> confirm(LetterScanner scanner, Deadline deadline) {
		List<MergedCopy> confirmed = new ArrayList<>();
		while (!this.unchecked.isEmpty() && !deadline.isOver()) {
			Map<TopicPartition, LogSpan> spans = new HashMap<>();
			this.unchecked.forEach(
					(source, copies) -> spans.put(source, new LogSpan(copies.firstKey(), lastNearFirst(copies) + 1)));
			scanner.read(spans, deadline.remaining(),
					(found) -> copiesIn(found.partition()).getOrDefault(found.offset(), List.of())
						.stream()
						.filter((copy) -> copy.isCopyOf(found.record()))
						.forEach(confirmed::add));
			spans.forEach((source, span) -> copiesIn(source).headMap(span.end()).clear());
			this.unchecked.values().removeIf(Map::isEmpty);
		}
		return confirmed;
	}

	private NavigableMap<Long, List<MergedCopy>> copiesIn(TopicPartition source) {
		return this.unchecked.computeIfAbsent(source, (same) -> new TreeMap<>());
	}

	private static long lastNearFirst(NavigableMap<Long, ?> copies) {
		long last = copies.firstKey();
		for (long offset : copies.keySet()) {
			if (offset - last > NEAR) {
				break;
			}
			last = offset;
		}
		return last;
	}

}
