package io.queuestarter.benchmarks.compare;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.util.ListStatistics;

/**
 * What the arms did in a scenario: their measurements, one a round.
 *
 * @param scenario the scenario
 * @param rounds measurements by arm
 * @param pair further rounds of the queue and its best peer, or {@code null}
 */
record Result(Scenario scenario, Map<String, List<Measurement>> rounds, @Nullable PeerPair pair) {

	Result(Scenario scenario, Collection<String> arms) {
		this(scenario, new LinkedHashMap<>(), null);
		arms.forEach((arm) -> this.rounds.put(arm, new ArrayList<>()));
	}

	void add(String arm, Measurement measurement) {
		this.rounds.computeIfAbsent(arm, (name) -> new ArrayList<>()).add(measurement);
	}

	/** Median of the rounds. */
	double median(String arm, ToDoubleFunction<Measurement> figure) {
		double[] sorted = this.rounds.getOrDefault(arm, List.of()).stream().mapToDouble(figure).sorted().toArray();
		return (sorted.length > 0) ? (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2 : Double.NaN;
	}

	/** Standard deviation of the rounds, as a part of the median. */
	double spread(String arm, ToDoubleFunction<Measurement> figure) {
		double[] all = this.rounds.getOrDefault(arm, List.of()).stream().mapToDouble(figure).toArray();
		return new ListStatistics(all).getStandardDeviation() / median(arm, figure);
	}

	/** Compares two arms in the rounds that both have run. */
	Ratio ratio(String arm, String other, ToDoubleFunction<Measurement> figure) {
		List<Measurement> own = this.rounds.getOrDefault(arm, List.of());
		List<Measurement> others = this.rounds.getOrDefault(other, List.of());
		return Ratio.of(IntStream.range(0, Math.min(own.size(), others.size()))
			.mapToDouble((round) -> figure.applyAsDouble(own.get(round)) / figure.applyAsDouble(others.get(round))));
	}

	/** The arm's rate as a part of another arm's. */
	double ratio(String arm, String other) {
		return ratio(arm, other, Measurement::rate).mean();
	}

	/**
	 * The arm's rate as a part of the Parallel Consumer's, with the same order and its
	 * best settings.
	 */
	double ratioToParallel(String arm) {
		return Arms.parallelLike(arm)
			.stream()
			.filter(this::isComplete)
			.mapToDouble((other) -> ratio(arm, other))
			.min()
			.orElse(Double.NaN);
	}

	long lost(String arm) {
		return this.rounds.getOrDefault(arm, List.of()).stream().mapToLong(Measurement::lost).sum();
	}

	long duplicates(String arm) {
		return this.rounds.getOrDefault(arm, List.of()).stream().mapToLong(Measurement::duplicates).sum();
	}

	boolean isComplete(String arm) {
		List<Measurement> measurements = this.rounds.getOrDefault(arm, List.of());
		return !measurements.isEmpty() && measurements.stream().allMatch(Measurement::isComplete);
	}

	boolean hasFailed() {
		return !this.rounds.values().stream().flatMap(List::stream).allMatch(Measurement::isComplete)
				|| (this.pair != null && this.pair.result().hasFailed());
	}

}
