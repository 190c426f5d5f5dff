package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.view.report.status.Sample;

/**
 * The chart data of a queue for the last hour, summed over all instances.
 *
 * @param samples one for every ten seconds in which all partitions were reported, the
 * oldest first
 * @param catchUp time until the backlog is gone at the rate of the last minute, or {@code
 * null} if it does not shrink or is not fully known
 * @param problem why other instances may be missing, or {@code null}
 * @param starts the starts of instances, the oldest first
 */
public record LastHour(List<Sample> samples, @Nullable Duration catchUp, @Nullable String problem,
		List<Sample.Start> starts) {

	/** Six steps of ten seconds are the last minute. */
	private static final int RECENT_STEPS = 6;

	/**
	 * A sample is complete above this share of the partitions. It is below 1 to allow for
	 * rounding.
	 */
	private static final double COMPLETE_SHARE = 0.9999;

	/**
	 * Leaves out samples that lack an instance, because their backlog is too low. They
	 * are kept only if no sample is complete, or if there is a problem with the reports.
	 * @param isHeld whether a part of the backlog waits for a failing key, and so stays
	 */
	public static LastHour of(List<Sample> all, @Nullable String problem, boolean isHeld) {
		List<Sample.Start> starts = all.stream()
			.flatMap((sample) -> sample.starts().stream())
			.distinct()
			.sorted(Comparator.comparing(Sample.Start::time))
			.toList();
		List<Sample> complete = all.stream().filter((sample) -> sample.share() > COMPLETE_SHARE).toList();
		if (complete.isEmpty()) {
			return new LastHour(all, null, problem, starts);
		}
		boolean isCurrent = complete.getLast().equals(all.getLast());
		return new LastHour((problem != null) ? all : complete, (isCurrent && !isHeld)
				? catchUp(complete.subList(Math.max(0, complete.size() - 1 - RECENT_STEPS), complete.size())) : null,
				problem, starts);
	}

	/**
	 * Estimates when the backlog is gone. It measures from the highest recent backlog, so
	 * that a burst does not hide the progress. A fall from 900 to 600 in 30 seconds gives
	 * 60 seconds. But the pace is at most that of the last step, because an operator may
	 * have skipped many records before. A backlog varies by what finishes in a second, so
	 * a smaller fall gives no estimate.
	 */
	private static @Nullable Duration catchUp(List<Sample> recent) {
		Sample last = recent.getLast();
		Sample peak = Collections.max(recent, Comparator.comparingLong(Sample::backlog).thenComparing(Sample::time));
		if (last.backlog() == 0) {
			return Duration.ZERO;
		}
		if (peak.backlog() - last.backlog() <= last.processed()) {
			return null;
		}
		double perSecond = Math.min(fallPerSecond(peak, last), fallPerSecond(recent.get(recent.size() - 2), last));
		return (perSecond > 0) ? Duration.ofSeconds(Math.round(last.backlog() / perSecond)) : null;
	}

	private static double fallPerSecond(Sample from, Sample to) {
		return (double) (from.backlog() - to.backlog()) / Duration.between(from.time(), to.time()).toSeconds();
	}

}
