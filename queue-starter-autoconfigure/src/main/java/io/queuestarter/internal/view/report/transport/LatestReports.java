package io.queuestarter.internal.view.report.transport;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps the latest report for each name, such as the id of an instance or job, in limited
 * memory. If there are too many reports or bytes, the reports that were updated longest
 * ago are dropped. <em>Not thread-safe.</em>
 */
final class LatestReports<T> {

	private static final int MAX_BYTES = 16 * 1024 * 1024;

	private final int maxReports;

	private final Map<String, Sized<T>> reports = new LinkedHashMap<>();

	private long bytes;

	LatestReports(int maxReports) {
		this.maxReports = maxReports;
	}

	void put(String name, T report, int size) {
		remove(name);
		this.reports.put(name, new Sized<>(report, size));
		this.bytes += size;
		while (this.reports.size() > this.maxReports || this.bytes > MAX_BYTES) {
			remove(this.reports.keySet().iterator().next());
		}
	}

	void remove(String name) {
		Sized<T> removed = this.reports.remove(name);
		this.bytes -= (removed != null) ? removed.size() : 0;
	}

	/** Returns a copy. */
	Map<String, T> all() {
		Map<String, T> all = new HashMap<>();
		this.reports.forEach((name, sized) -> all.put(name, sized.report()));
		return all;
	}

	private record Sized<T>(T report, int size) {
	}

}
