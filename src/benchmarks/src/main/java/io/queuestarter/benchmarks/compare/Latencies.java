package io.queuestarter.benchmarks.compare;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The latencies of requests or records, counted from the time when each was due.
 * <em>Thread-safe.</em>
 */
final class Latencies {

	/** What takes this long counts as unanswered. */
	static final long LIMIT_MILLIS = 5_000;

	private final NavigableMap<Long, Long> byDueMillis = new ConcurrentSkipListMap<>();

	void sent(long dueMillis) {
		this.byDueMillis.put(dueMillis, LIMIT_MILLIS);
	}

	void answered(long dueMillis, long nowMillis) {
		this.byDueMillis.replace(dueMillis, Math.max(1, Math.min(LIMIT_MILLIS, nowMillis - dueMillis)));
	}

	List<Double> dueSeconds() {
		return this.byDueMillis.keySet().stream().map((due) -> (due - this.byDueMillis.firstKey()) / 1e3).toList();
	}

	List<Long> millis() {
		return List.copyOf(this.byDueMillis.values());
	}

	int unanswered() {
		return Collections.frequency(millis(), LIMIT_MILLIS);
	}

	/** Median, worst and unanswered. The unanswered count for the first two as well. */
	String summary() {
		List<Long> sorted = millis().stream().sorted().toList();
		return sorted.isEmpty() ? "" : String.format("%s / %s / %d of %d", text(sorted.get(sorted.size() / 2)),
				text(sorted.get(sorted.size() - 1)), unanswered(), sorted.size());
	}

	private static String text(long millis) {
		return String.format(Locale.ROOT, "%s%,d", (millis == LIMIT_MILLIS) ? ">" : "", millis);
	}

}
