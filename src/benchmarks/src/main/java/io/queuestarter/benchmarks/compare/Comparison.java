package io.queuestarter.benchmarks.compare;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the queue with other ways to consume a topic. All arms run in this process, in
 * turn, against one broker in a process of its own.
 */
public final class Comparison {

	private static final List<String> SHORT = List.of("A", "A-source", "B", "D", "F", "G", "M");

	private static final Set<String> VALUES = Set.of("arms", "rounds", "warmups", "factor", "out");

	private final Options options;

	private final Cluster cluster;

	private final Map<String, Arm> arms;

	private Comparison(Options options, Cluster cluster) {
		this.options = options;
		this.cluster = cluster;
		this.arms = Arms.all(cluster);
	}

	/**
	 * Runs scenarios and prints a table of each.
	 * @param args names of scenarios, none for all; {@code arms=}, names separated by
	 * commas; {@code warmups=} and {@code rounds=}; {@code factor=} for more or fewer
	 * records; {@code out=} for the folder of the report. {@code short} runs a few
	 * scenarios with few records, once; {@code growth} those in which one number grows,
	 * {@code partitions}, {@code in-flight}, {@code bytes} and {@code window} one each;
	 * {@code draw} runs nothing and draws the report that is there. Exits with 1 if an
	 * arm lost a record or did not come to the end
	 */
	public static void main(String[] args) {
		System.setProperty("logging.config", "classpath:logback.xml");
		System.setProperty("java.awt.headless", "true");
		Options options = new Options(args);
		if (options.get("rounds", 1) < 1) {
			throw new IllegalArgumentException("'rounds' must be at least 1, not " + options.get("rounds", 1));
		}
		if (options.has("draw")) {
			report(options, Machine.here()).write();
			return;
		}
		boolean complete;
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			complete = new Comparison(options, cluster).run();
		}
		System.exit(complete ? 0 : 1);
	}

	private static Report report(Options options, Machine machine) {
		String folder = options.get("out", options.has("short") ? "comparison-short" : "comparison");
		System.out.println("The report is in " + Path.of(folder).toAbsolutePath());
		return new Report(Path.of(folder), machine);
	}

	private boolean run() {
		Machine machine = Machine.here();
		Report report = report(this.options, machine);
		System.out.println(machine);
		boolean complete = true;
		for (Scenario scenario : scenarios()) {
			Result result = run(scenario);
			System.out.println(Table.of(result));
			report.add(result);
			complete &= !result.hasFailed();
		}
		return complete;
	}

	private List<Scenario> scenarios() {
		this.options.check((name) -> Scenarios.contains(name) || name.equals("short") || name.equals("growth")
				|| Growth.contains(name), VALUES);
		List<Growth> growing = Growth.all()
			.stream()
			.filter((growth) -> this.options.has("growth") || this.options.has(growth.name()))
			.toList();
		if (!growing.isEmpty()) {
			return growing.stream()
				.flatMap((growth) -> growth.points().stream())
				.map((point) -> point.scenario().times(this.options.get("factor", 1.0)))
				.toList();
		}
		boolean brief = this.options.has("short");
		double factor = this.options.get("factor", brief ? 0.05 : 1.0);
		return Scenarios.all()
			.stream()
			.filter((scenario) -> brief ? SHORT.contains(scenario.name()) : this.options.names(scenario.name()))
			.map((scenario) -> scenario.times(factor))
			.map((scenario) -> brief ? scenario.withoutIdle() : scenario)
			.toList();
	}

	private Result run(Scenario scenario) {
		boolean brief = this.options.has("short");
		try (ScenarioRun run = new ScenarioRun(scenario, this.cluster, armsOf(scenario))) {
			run.runAll(this.options.get("warmups", brief ? 0 : 8), this.options.get("rounds", brief ? 1 : 2));
			return run.runPair(this.options.get("rounds", brief ? 1 : 14));
		}
	}

	private Map<String, Arm> armsOf(Scenario scenario) {
		List<String> usual = new ArrayList<>(this.arms.keySet());
		if (this.options.has("short")) {
			usual.removeAll(List.of(Arms.PARALLEL_KEY, Arms.PARALLEL_PLATFORM));
		}
		Set<String> chosen = Set.of(this.options.get("arms", String.join(",", usual)).split(","));
		if (!this.arms.keySet().containsAll(chosen)) {
			throw new IllegalArgumentException("Arms are " + this.arms.keySet() + ", not "
					+ chosen.stream().filter((arm) -> !this.arms.containsKey(arm)).toList());
		}
		Map<String, Arm> taking = new LinkedHashMap<>(this.arms);
		taking.keySet().retainAll(chosen);
		taking.keySet().retainAll(scenario.arms());
		return taking;
	}

}
