package io.queuestarter.internal.view.report.exchange;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.view.report.status.Report;

/**
 * The ids of the tenants that operators have lately looked for on this instance.
 * <em>Thread-safe.</em>
 */
final class WantedTenants {

	private static final int MAX_OWN = 20;

	private static final int MAX_OF_GROUP = 100;

	/** Long enough for a page that refreshes itself, or for a script that polls. */
	private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(30);

	/** When each was last wanted, the oldest first. */
	@GuardedBy("this")
	private final Map<String, Long> wanted = new LinkedHashMap<>();

	synchronized void add(String id, long nowNanos) {
		this.wanted.remove(id);
		this.wanted.put(id, nowNanos);
		if (this.wanted.size() > MAX_OWN) {
			this.wanted.remove(this.wanted.keySet().iterator().next());
		}
	}

	synchronized List<String> own(long nowNanos) {
		this.wanted.values().removeIf((nanos) -> nowNanos - nanos > KEEP_NANOS);
		return List.copyOf(this.wanted.keySet());
	}

	/** Adds the ids that other instances want. */
	static List<String> ofGroup(List<String> own, List<Report> others) {
		return Stream
			.concat(own.stream(),
					others.stream()
						.filter(Report::isFresh)
						.flatMap((report) -> report.status().tenants().wanted().stream()))
			.distinct()
			.limit(MAX_OF_GROUP)
			.toList();
	}

}
