package io.queuestarter.benchmarks.compare;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The warm-ups and rounds of one scenario.
 */
final class ScenarioRun implements AutoCloseable {

	/**
	 * An arm is warm once the compiler works for less than this share of its processor
	 * time.
	 */
	static final double WARM = 0.1;

	/** The spread of this many rounds of a pair decides how many follow. */
	private static final int FIRST_ROUNDS = 4;

	/** They aim to know the ratio to within this share. */
	private static final double PRECISION = 0.05;

	private final Scenario scenario;

	private final Cluster cluster;

	private final Map<String, Arm> arms;

	private final Result result;

	private int trials;

	ScenarioRun(Scenario scenario, Cluster cluster, Map<String, Arm> arms) {
		this.scenario = scenario;
		this.cluster = cluster;
		this.arms = arms;
		this.result = new Result(scenario, arms.keySet());
		if (!isPaced()) {
			cluster.create(scenario.name(), scenario.load());
		}
	}

	/** Runs all arms. Each round reverses their order. */
	void runAll(int mostWarmUps, int rounds) {
		List<String> turn = new ArrayList<>(this.arms.keySet());
		turn.forEach((arm) -> this.result.add(arm, firstWarm(arm, mostWarmUps)));
		for (int round = 1; round < rounds; round++) {
			Collections.reverse(turn);
			turn.forEach((arm) -> this.result.add(arm, measure(this.scenario, arm, "round")));
		}
	}

	private Measurement firstWarm(String arm, int mostWarmUps) {
		Scenario warmUp = this.scenario.forWarmUp();
		for (int count = 0; count < mostWarmUps; count++) {
			Measurement measurement = measure(warmUp, arm, "warm-up");
			boolean isWarm = measurement.compilerShare() < WARM;
			// To count the first quiet run of many would pick a lucky one.
			if (!measurement.isComplete() || (isWarm && count == 0 && warmUp.equals(this.scenario))) {
				return measurement;
			}
			if (isWarm) {
				break;
			}
		}
		return measure(this.scenario, arm, "round");
	}

	/** Adds rounds of the queue and its best peer, one right after the other. */
	Result runPair(int mostRounds) {
		PeerPair pair = PeerPair.choose(this.result).orElse(null);
		if (pair != null) {
			runUpTo(pair, Math.min(FIRST_ROUNDS, mostRounds));
			// To stop at the first narrow interval would make it look too narrow.
			double needed = FIRST_ROUNDS * Math.pow(pair.ratio().error() / PRECISION, 2);
			runUpTo(pair, (int) Math.min(Math.ceil(needed), mostRounds));
		}
		return new Result(this.scenario, this.result.rounds(), pair);
	}

	private void runUpTo(PeerPair pair, int rounds) {
		for (long round = pair.ratio().rounds(); round < rounds && !pair.result().hasFailed(); round++) {
			for (String arm : (round % 2 == 0) ? List.of(pair.queue(), pair.peer())
					: List.of(pair.peer(), pair.queue())) {
				pair.result().add(arm, measure(this.scenario.withoutIdle(), arm, "pair " + (round + 1)));
			}
		}
	}

	private Measurement measure(Scenario variant, String arm, String step) {
		String group = variant.name() + "-" + arm + "-" + this.trials++;
		// Paced records would stay in a shared topic.
		String topic = isPaced() ? group : variant.name();
		if (isPaced()) {
			this.cluster.create(topic, variant.load());
		}
		Measurement measurement = trial(variant, arm, topic, group);
		System.err.printf("%s %s, %s: %,.0f records/s, %.1f CPU microseconds each, compiler at %.0f %%%s%n",
				variant.name(), step, arm, measurement.rate(), measurement.cpuMicros(),
				100 * measurement.compilerShare(), measurement.isComplete() ? "" : "; did not finish");
		if (isPaced() || variant.handlers().failEvery() > 0) {
			// The next queue would read the retries and dead letters of this one.
			this.cluster.deleteAll((name) -> !name.equals(variant.name()));
		}
		return measurement;
	}

	/** An arm that cannot run has lost everything. */
	private Measurement trial(Scenario variant, String arm, String topic, String group) {
		try {
			return new Trial(variant, Objects.requireNonNull(this.arms.get(arm)), this.cluster, topic, group).run();
		}
		catch (RuntimeException ex) {
			ex.printStackTrace();
			return new Measurement(0, Double.NaN, Double.NaN, Double.NaN, Double.NaN, Double.NaN, Double.NaN,
					Double.NaN, variant.load().records(), 0, false);
		}
	}

	private boolean isPaced() {
		return this.scenario.load().rate() > 0;
	}

	@Override
	public void close() {
		this.cluster.deleteAll((name) -> true);
	}

}
