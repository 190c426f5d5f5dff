package io.queuestarter.internal.view.observe;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The latest records of a topic and lane: those of the last minute. If these are few,
 * older ones fill up, so that a quiet queue is judged, too, and silence is no recovery.
 * <em>Not thread-safe.</em>
 */
/*
 * Retries make the failed records of a burst end last. A minute later, they alone would
 * be the latest. So a failure counts in the second in which a later offset of its
 * partition succeeded, if that was shortly before.
 */
final class OutcomeWindow {

	private static final int MINUTE = 60;

	private static final int HOUR = 3_600;

	private static final int RETRY_SECONDS = 10;

	private static final int LEAST_RECORDS = 20;

	/** The latest first. */
	private final NavigableMap<Long, Second> seconds = new TreeMap<>(Comparator.reverseOrder());

	void add(long now, int partition, OffsetRanges offsets, OutcomeCounts counts) {
		Second second = (counts.failed() > 0) ? secondOfFailure(now, partition, offsets.first(0)) : at(now);
		second.counts = second.counts.plus(counts);
		second.changed = now;
		if (counts.processed() > 0) {
			second.highestProcessed.merge(partition, offsets.last(offsets.size() - 1), Math::max);
		}
	}

	private Second secondOfFailure(long now, int partition, long offset) {
		return this.seconds.headMap(now - RETRY_SECONDS, true)
			.descendingMap()
			.values()
			.stream()
			.filter((second) -> second.highestProcessed.getOrDefault(partition, -1L) > offset)
			.findFirst()
			.orElseGet(() -> at(now));
	}

	private Second at(long now) {
		return this.seconds.computeIfAbsent(now, (key) -> new Second());
	}

	/** The dead letters from before a second are resolved. */
	void forgetDeadLetters(long end) {
		for (Second second : this.seconds.values()) {
			if (second.changed < end) {
				second.counts = second.counts.withoutDeadLetters();
			}
		}
	}

	/** Also forgets what no longer counts. */
	OutcomeCounts latest(long now) {
		OutcomeCounts sum = OutcomeCounts.NONE;
		Iterator<Map.Entry<Long, Second>> all = this.seconds.entrySet().iterator();
		while (all.hasNext()) {
			Map.Entry<Long, Second> second = all.next();
			long age = now - second.getKey();
			OutcomeCounts counts = second.getValue().counts;
			double room = LEAST_RECORDS - sum.tried();
			if (age > RETRY_SECONDS) {
				second.getValue().highestProcessed.clear();
			}
			if (age < MINUTE) {
				sum = sum.plus(counts);
			}
			else if (age < HOUR && room >= 1 && counts.tried() > 0) {
				sum = sum.plus(counts, Math.min(1, room / counts.tried()));
			}
			// Passed records fill up only while no later one was meant for the handler.
			else if (age < HOUR && sum.tried() == 0 && sum.total() < LEAST_RECORDS && counts.total() > 0) {
				sum = sum.plus(counts);
			}
			else {
				all.remove();
			}
		}
		return sum;
	}

	OutcomeCounts lastMinute(long now) {
		return this.seconds.headMap(now - MINUTE, false)
			.values()
			.stream()
			.map((second) -> second.counts)
			.reduce(OutcomeCounts.NONE, OutcomeCounts::plus);
	}

	/** The records that count in one second. */
	private static final class Second {

		/** By partition. */
		private final Map<Integer, Long> highestProcessed = new HashMap<>();

		private OutcomeCounts counts = OutcomeCounts.NONE;

		/** When the last of them ended. */
		private long changed;

	}

}
