package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;

/**
 * The rate of the first records after a start, beside the Parallel Consumer. Each run has
 * a new JVM.
 */
public final class ColdLoad {

	private static final List<String> SCENARIOS = List.of("B", "E");

	private static final int ROUNDS = 5;

	private ColdLoad() {
	}

	/**
	 * Lets the arms take turns, prints figures and draws a chart.
	 * @param args not used
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		List<Rates> results = new ArrayList<>();
		try (BrokerProcess broker = BrokerProcess.start("-XX:TieredStopAtLevel=1");
				Cluster cluster = new Cluster(broker.address())) {
			for (String scenario : SCENARIOS) {
				results.add(measure(scenario, cluster));
			}
		}
		System.out.printf("| scenario | queue, records/s | parallel, records/s | ratio |%n|---|---|---|---|%n");
		for (Rates rates : results) {
			System.out.printf("| %s | %,.0f | %,.0f | %.2f (%.2f to %.2f) |%n", rates.scenario(), rates.queue(),
					rates.parallel(), rates.ratio().mean(), rates.ratio().low(), rates.ratio().high());
		}
		draw(results);
	}

	private static Rates measure(String scenario, Cluster cluster) throws IOException, InterruptedException {
		cluster.create(scenario, ColdRun.scenario(scenario).load());
		// Warms the broker up, and creates the queue's topics.
		run(scenario, Arms.QUEUE, 0, cluster);
		List<Round> rounds = new ArrayList<>();
		for (int round = 1; round <= ROUNDS; round++) {
			System.out.printf("Scenario %s, round %d of %d%n", scenario, round, ROUNDS);
			rounds.add(
					new Round(run(scenario, Arms.QUEUE, round, cluster), run(scenario, Arms.PARALLEL, round, cluster)));
		}
		return new Rates(scenario, rounds.stream().mapToDouble(Round::queue).average().orElseThrow(),
				rounds.stream().mapToDouble(Round::parallel).average().orElseThrow(),
				Ratio.of(rounds.stream().mapToDouble((round) -> round.queue() / round.parallel())));
	}

	private static double run(String scenario, String arm, int round, Cluster cluster)
			throws IOException, InterruptedException {
		Path log = Path.of("cold.log").toAbsolutePath();
		Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-Xms1g", "-Xmx1g", "-XX:+AlwaysPreTouch", "-classpath", System.getProperty("java.class.path"),
				ColdRun.class.getName(), cluster.address(), scenario, arm, scenario + arm + round, "cold.txt")
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		if (!process.waitFor(5, TimeUnit.MINUTES) || process.exitValue() != 0) {
			process.destroyForcibly();
			throw new IllegalStateException("Arm " + arm + " has failed; see " + log);
		}
		return Double.parseDouble(Files.readString(Path.of("cold.txt")));
	}

	private static void draw(List<Rates> results) throws IOException {
		CategoryChart chart = new CategoryChartBuilder().width(560)
			.height(300)
			.xAxisTitle("scenario")
			.yAxisTitle("records a second")
			.build();
		chart.getStyler().setYAxisMin(0.0).setChartBackgroundColor(Color.WHITE);
		chart.addSeries("Parallel Consumer", SCENARIOS, results.stream().map(Rates::parallel).toList());
		chart.addSeries("queue", SCENARIOS, results.stream().map(Rates::queue).toList());
		BitmapEncoder.saveBitmap(chart, "cold.png", BitmapEncoder.BitmapFormat.PNG);
	}

	private record Round(double queue, double parallel) {
	}

	private record Rates(String scenario, double queue, double parallel, Ratio ratio) {
	}

}
