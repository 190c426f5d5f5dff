package io.queuestarter.soak.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import io.queuestarter.soak.check.History.Resource;
import io.queuestarter.soak.check.History.Sample;

/**
 * Looks for leaks in the instance that is never restarted. Each fault raises the
 * resources in use for a while, but only a leak raises the level to which they return.
 * That level is the value below which a quarter of the samples lie. The rule compares it
 * for the second and the last quarter of the run. The first quarter is the warm-up.
 */
public final class GrowthRule {

	/**
	 * The soak freezes and isolates this instance, but never ends it, because a restart
	 * would hide leaks.
	 */
	public static final String LASTING_INSTANCE = "a";

	/**
	 * In a shorter run, some kinds of fault would happen for the first time after the
	 * warm-up.
	 */
	private static final Duration SHORTEST_RUN = Duration.ofMinutes(40);

	private static final String RULE = "Nothing grows";

	private GrowthRule() {
	}

	static Check check(History history) {
		long quarter = (history.end() - history.start()) / 4;
		// The first record is sent some seconds after the start.
		if (4 * quarter < SHORTEST_RUN.minusMinutes(1).toMillis()) {
			return new Check(RULE, "NOT CHECKED: that needs a run of at least " + SHORTEST_RUN.toMinutes() + " minutes",
					List.of());
		}
		List<String> changes = new ArrayList<>();
		List<String> violations = new ArrayList<>();
		for (Resource resource : Resource.values()) {
			double early = level(history, resource, history.start() + quarter, quarter);
			double late = level(history, resource, history.end() - quarter, quarter);
			String change = String.format(Locale.ROOT, "%s from %.0f to %.0f", resource.name().toLowerCase(Locale.ROOT),
					early, late);
			changes.add(change);
			double tolerance = (resource != Resource.TOPICS) ? 1.1 : 1;
			if (Double.isNaN(early) || Double.isNaN(late) || late > early * tolerance) {
				violations.add(change);
			}
		}
		return new Check(RULE, String.join(", ", changes), violations);
	}

	private static double level(History history, Resource resource, long from, long millis) {
		double[] values = history.samples()
			.stream()
			.filter((sample) -> sample.resource() == resource && sample.instance().equals(LASTING_INSTANCE))
			.filter((sample) -> sample.time() >= from && sample.time() < from + millis)
			.mapToDouble(Sample::value)
			.sorted()
			.toArray();
		return (values.length > 0) ? values[values.length / 4] : Double.NaN;
	}

}
