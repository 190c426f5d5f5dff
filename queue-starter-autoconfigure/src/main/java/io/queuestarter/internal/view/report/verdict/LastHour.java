package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.view.report.status.Sample;

/**
 * The chart data of a queue for the last hour, summed over all instances.
 *
 * @param samples one for every ten seconds in which all partitions were reported, the
 * oldest first
 * @param trend how the backlog develops
 * @param catchUp time until the backlog is gone at its present pace, or {@code null} if
 * it is not known to shrink, or a part of it is paused or waits for a failing record
 * @param problem why other instances may be missing, or {@code null}
 * @param starts the starts of instances, the oldest first
 */
public record LastHour(List<Sample> samples, Forecast.Trend trend, @Nullable Duration catchUp, @Nullable String problem,
		List<Sample.Start> starts) {

	/**
	 * A sample is complete above this share of the partitions. It is below 1 to allow for
	 * rounding.
	 */
	private static final double COMPLETE_SHARE = 0.9999;

	/**
	 * Leaves out samples that lack an instance, because their backlog is too low. They
	 * are kept only if no sample is complete, or if there is a problem with the reports.
	 */
	public static LastHour of(List<Sample> all, @Nullable String problem, Forecast.Present present) {
		List<Sample.Start> starts = all.stream()
			.flatMap((sample) -> sample.starts().stream())
			.distinct()
			.sorted(Comparator.comparing(Sample.Start::time))
			.toList();
		List<Sample> complete = all.stream().filter((sample) -> sample.share() > COMPLETE_SHARE).toList();
		Forecast forecast = Forecast.of(complete, present);
		return new LastHour((problem != null || complete.isEmpty()) ? all : complete, forecast.trend(),
				forecast.catchUp(), problem, starts);
	}

}
