package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;

/**
 * Says whether the backlog of a queue shrinks, and when it will be gone. It takes the
 * longest recent period, from 20 to 60 seconds, in whose two halves the backlog has
 * developed alike. A resume, a burst or a skip makes the halves differ, so there is no
 * forecast until the new pace has shown. For example, samples of 900, 800 and 700 records
 * give 70 seconds, but 900, 880 and 780 give none.
 *
 * @param catchUp time until the backlog is gone, or {@code null}
 */
public record Forecast(Trend trend, @Nullable Duration catchUp) {

	private static final Forecast NONE = new Forecast(Trend.UNKNOWN, null);

	private static final int MAX_STEPS_PER_HALF = 3;

	/** The falls of the two halves may differ by this share. */
	private static final double TOLERANCE = 0.2;

	/** Samples and reports may show the backlog as it was so many seconds before. */
	private static final int BLUR_SECONDS = 4;

	/**
	 * Makes the forecast.
	 * @param complete the samples that cover all partitions, the oldest first
	 */
	static Forecast of(List<Sample> complete, Present present) {
		if (!present.isComplete()) {
			return NONE;
		}
		if (present.backlog() == 0) {
			return new Forecast(Trend.GONE, Duration.ZERO);
		}
		List<Sample> usable = usable(complete, present);
		for (int steps = Math.min(MAX_STEPS_PER_HALF, (usable.size() - 1) / 2); steps > 0; steps--) {
			Forecast forecast = over(usable.subList(usable.size() - 1 - 2 * steps, usable.size()), present);
			if (forecast.trend() != Trend.UNKNOWN) {
				return forecast;
			}
		}
		return NONE;
	}

	/** The latest samples since the last change, as far as none is missing. */
	private static List<Sample> usable(List<Sample> complete, Present present) {
		int first = complete.size();
		// The samples of other instances take some seconds to arrive.
		Instant earliest = present.time().minus(Sample.STEP.multipliedBy(2));
		while (first > 0 && !complete.get(first - 1).time().isBefore(earliest)
				&& !complete.get(first - 1).time().isBefore(present.unchangedSince())) {
			earliest = complete.get(--first).time().minus(Sample.STEP);
		}
		return complete.subList(first, complete.size());
	}

	private static Forecast over(List<Sample> period, Present present) {
		Sample last = period.getLast();
		long middle = period.get(period.size() / 2).backlog();
		long before = period.getFirst().backlog() - middle;
		long after = middle - last.backlog();
		double pace = (before + after) / seconds(period.getFirst().time(), last.time());
		// A backlog varies by what finishes in a second.
		double noise = period.stream().skip(1).mapToDouble(Sample::processed).average().orElse(0);
		long fallSince = last.backlog() - present.backlog();
		if (before + after > noise && Math.abs(before - after) <= TOLERANCE * Math.max(before, after)) {
			double expected = pace * seconds(last.time(), present.time());
			boolean keepsPace = Math.abs(fallSince - expected) <= TOLERANCE * expected
					+ BLUR_SECONDS * Math.max(pace, noise) + present.inFlight();
			return !keepsPace ? NONE : new Forecast(Trend.SHRINKING,
					present.isHeld() ? null : Duration.ofSeconds((long) Math.ceil(present.backlog() / pace)));
		}
		long lastFall = period.get(period.size() - 2).backlog() - last.backlog();
		boolean hasFallen = Math.max(Math.max(before, after), lastFall) > noise || fallSince > BLUR_SECONDS * noise;
		boolean mayBeBurst = before >= -noise && (after < -noise || -fallSince > BLUR_SECONDS * noise);
		// Calls that are longer than the period have had no chance to end in it.
		boolean awaitsCalls = noise == 0 && present.inFlight() > 0 && !present.isHeld();
		return (hasFallen || mayBeBurst || awaitsCalls) ? NONE : new Forecast(Trend.NOT_SHRINKING, null);
	}

	private static double seconds(Instant from, Instant to) {
		return Duration.between(from, to).toMillis() / 1000.0;
	}

	/**
	 * How a backlog develops.
	 */
	public enum Trend {

		/** It is not known yet, because the pace has just changed or varies too much. */
		UNKNOWN,

		/** It falls steadily. */
		SHRINKING,

		/** It stays or grows. */
		NOT_SHRINKING,

		/** There is none. */
		GONE

	}

	/**
	 * The queue by the latest reports, which are newer than its samples.
	 *
	 * @param unchangedSince the last known change of its pauses, limits or partitions
	 * @param isComplete whether the reports cover all partitions
	 * @param isHeld whether a part of the backlog stays, however fast the rest shrinks
	 */
	public record Present(Instant time, Instant unchangedSince, boolean isComplete, long backlog, int inFlight,
			boolean isHeld) {

		public static Present of(Group group, Instant unchangedSince, Instant now) {
			Status.Load load = group.load();
			return new Present(now, unchangedSince, group.isComplete(), load.backlog(), load.inFlight(),
					group.holdsRecords());
		}

	}

}
