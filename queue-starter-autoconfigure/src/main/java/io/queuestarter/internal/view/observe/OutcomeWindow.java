package io.queuestarter.internal.view.observe;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The outcomes of the latest records of a topic and lane, counted by second. The latest
 * records are those of the last minute. If they are fewer than 20, older records of the
 * last hour are added up to that number. So a quiet queue can be judged too, and a
 * failing queue does not seem to recover when its traffic stops. <em>Not
 * thread-safe.</em>
 */
/*
 * Because of their retries, the failed records of a burst end last. A minute later they
 * alone would be the latest, and the queue would seem to fail completely. So a failure
 * remembers its neighbours: the successes of the first second in which a higher offset of
 * its partition succeeded. The latest records include at least as many successes as their
 * failures have neighbours. With steady traffic, they have that many anyway.
 */
final class OutcomeWindow {

	private static final int MINUTE = 60;

	private static final int HOUR = 3_600;

	private static final int MIN_RECORDS = 20;

	/** The latest first. */
	private final NavigableMap<Long, Second> seconds = new TreeMap<>(Comparator.reverseOrder());

	void add(long now, int partition, OffsetRanges offsets, OutcomeCounts counts) {
		Second second = this.seconds.computeIfAbsent(now, (key) -> new Second());
		second.counts = second.counts.plus(counts);
		if (counts.processed() > 0) {
			second.highestProcessed.merge(partition, offsets.last(offsets.size() - 1), Math::max);
		}
		if (counts.failed() > 0) {
			this.seconds.descendingMap()
				.entrySet()
				.stream()
				.filter((
						earlier) -> earlier.getValue().highestProcessed.getOrDefault(partition, -1L) > offsets.first(0))
				.findFirst()
				.ifPresent((found) -> second.neighbours.put(found.getKey(), found.getValue().counts.processed()));
		}
	}

	/**
	 * Stops counting the dead letters from before a second, because they are resolved.
	 */
	void forgetDeadLetters(long end) {
		for (Second second : this.seconds.tailMap(end, false).values()) {
			second.counts = second.counts.withoutDeadLetters();
		}
	}

	/**
	 * Adds up the latest records, and removes the seconds that no longer count. An older
	 * second counts only in part if it has more records than are missing: with 15 records
	 * in the last minute, a second with 50 records gets the weight 0.1.
	 */
	OutcomeCounts latest(long now) {
		OutcomeCounts sum = OutcomeCounts.NONE;
		Map<Long, Double> neighbours = new HashMap<>();
		Iterator<Map.Entry<Long, Second>> all = this.seconds.entrySet().iterator();
		while (all.hasNext()) {
			Map.Entry<Long, Second> second = all.next();
			long age = now - second.getKey();
			OutcomeCounts counts = second.getValue().counts;
			double missing = MIN_RECORDS - sum.tried();
			if (age < MINUTE) {
				sum = sum.plus(counts);
			}
			else if (age < HOUR && missing >= 1 && counts.tried() > 0) {
				sum = sum.plus(counts, Math.min(1, missing / counts.tried()));
			}
			// Older records that were passed over on purpose, such as filtered ones, are
			// added only if no later record was processed or failed.
			else if (age < HOUR && sum.tried() == 0 && sum.total() < MIN_RECORDS && counts.total() > 0) {
				sum = sum.plus(counts);
			}
			else {
				all.remove();
				continue;
			}
			second.getValue().neighbours.forEach((time, count) -> neighbours.merge(time, count, Math::max));
		}
		double lacking = neighbours.values().stream().mapToDouble(Double::doubleValue).sum() - sum.processed();
		return (lacking > 0) ? sum.plus(new OutcomeCounts(lacking, Map.of(), Map.of(), Map.of())) : sum;
	}

	OutcomeCounts lastMinute(long now) {
		return this.seconds.headMap(now - MINUTE, false)
			.values()
			.stream()
			.map((second) -> second.counts)
			.reduce(OutcomeCounts.NONE, OutcomeCounts::plus);
	}

	/** The records that have ended in one second. */
	private static final class Second {

		/** By partition. */
		private final Map<Integer, Long> highestProcessed = new HashMap<>();

		/**
		 * The number of neighbours of its failures, by the second in which they
		 * succeeded.
		 */
		private final Map<Long, Double> neighbours = new HashMap<>();

		private OutcomeCounts counts = OutcomeCounts.NONE;

	}

}
