package io.queuestarter.internal.view.report;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The last hour of a queue, over all instances.
 *
 * @param samples one for every ten seconds in which all partitions were reported, the
 * oldest first
 * @param catchUp time until the backlog is gone at the pace of the last minute, or
 * {@code null} if it does not shrink or is not fully known
 * @param problem why other instances may be missing, or {@code null}
 */
public record LastHour(List<Sample> samples, @Nullable Duration catchUp, @Nullable String problem) {

	private static final int RECENT = 6;

	/** Allows for rounding. */
	private static final double WHOLE = 0.9999;

	/**
	 * A sample that lacks an instance would show a backlog that is not gone. It is used
	 * only if there is no better one.
	 */
	static LastHour of(List<Sample> all, @Nullable String problem) {
		List<Sample> whole = all.stream().filter((sample) -> sample.share() > WHOLE).toList();
		if (whole.isEmpty()) {
			return new LastHour(all, null, problem);
		}
		boolean isCurrent = whole.get(whole.size() - 1).equals(all.get(all.size() - 1));
		return new LastHour((problem != null) ? all : whole,
				isCurrent ? catchUp(whole.subList(Math.max(0, whole.size() - 1 - RECENT), whole.size())) : null,
				problem);
	}

	/**
	 * Counts from the highest backlog, so that a burst before it does not hide the
	 * progress.
	 */
	private static @Nullable Duration catchUp(List<Sample> recent) {
		Sample last = recent.get(recent.size() - 1);
		Sample peak = Collections.max(recent, Comparator.comparingLong(Sample::backlog).thenComparing(Sample::time));
		if (last.backlog() == 0) {
			return Duration.ZERO;
		}
		long gained = peak.backlog() - last.backlog();
		return (gained > 0)
				? Duration.ofSeconds(Math
					.round((double) last.backlog() * Duration.between(peak.time(), last.time()).toSeconds() / gained))
				: null;
	}

}
