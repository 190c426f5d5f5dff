package io.queuestarter.report;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The last hour of a queue, over all instances.
 *
 * @param samples one for every ten seconds in which an instance ran, the oldest first
 * @param catchUp time until the backlog is gone at the pace of the last minute, or
 * {@code null} if it does not shrink
 * @param problem why other instances may be missing, or {@code null}
 */
public record LastHour(List<Sample> samples, @Nullable Duration catchUp, @Nullable String problem) {

	private static final int RECENT = 6;

	static LastHour of(List<Sample> samples, @Nullable String problem) {
		return new LastHour(samples, samples.isEmpty() ? null
				: catchUp(samples.subList(Math.max(0, samples.size() - 1 - RECENT), samples.size())), problem);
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
