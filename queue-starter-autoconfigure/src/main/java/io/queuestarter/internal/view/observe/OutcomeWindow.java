package io.queuestarter.internal.view.observe;

import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The latest records of a topic and lane: those of the last minute. If these are few,
 * older ones fill up, so that a quiet queue is judged, too, and silence is no recovery.
 * <em>Not thread-safe.</em>
 */
final class OutcomeWindow {

	private static final int MINUTE = 60;

	private static final int HOUR = 3_600;

	private static final int LEAST_RECORDS = 20;

	/** By the second in which they ended, the latest first. */
	private final NavigableMap<Long, OutcomeCounts> seconds = new TreeMap<>(Comparator.reverseOrder());

	void add(long second, OutcomeCounts counts) {
		this.seconds.merge(second, counts, OutcomeCounts::plus);
	}

	/** The dead letters from before a second are resolved. */
	void forgetDeadLetters(long second) {
		this.seconds.tailMap(second, false).replaceAll((ended, counts) -> counts.withoutDeadLetters());
	}

	/** Also forgets what no longer counts. */
	OutcomeCounts latest(long now) {
		OutcomeCounts sum = OutcomeCounts.NONE;
		Iterator<Map.Entry<Long, OutcomeCounts>> all = this.seconds.entrySet().iterator();
		while (all.hasNext()) {
			Map.Entry<Long, OutcomeCounts> second = all.next();
			long age = now - second.getKey();
			double room = LEAST_RECORDS - sum.tried();
			if (age < MINUTE) {
				sum = sum.plus(second.getValue());
			}
			else if (age < HOUR && room >= 1 && second.getValue().tried() > 0) {
				sum = sum.plus(second.getValue(), Math.min(1, room / second.getValue().tried()));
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
			.reduce(OutcomeCounts.NONE, OutcomeCounts::plus);
	}

}
