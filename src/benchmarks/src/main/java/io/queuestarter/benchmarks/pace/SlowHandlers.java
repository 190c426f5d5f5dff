package io.queuestarter.benchmarks.pace;

import java.awt.Color;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.BitmapEncoder.BitmapFormat;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;

import io.queuestarter.benchmarks.pace.Simulation.Calls;
import io.queuestarter.benchmarks.pace.Simulation.Second;
import io.queuestarter.benchmarks.pace.Simulation.Setting;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Compares the adaptive limit with the best fixed limit, for handlers from 5 ms to 20 s.
 */
public final class SlowHandlers {

	private static final List<Integer> MILLIS = List.of(5, 50, 500, 2_000, 5_000, 20_000);

	private static final int UNLIMITED = 100_000;

	private static final int SEEDS = 5;

	private SlowHandlers() {
	}

	/**
	 * Prints a table and draws a chart.
	 * @param args not used
	 * @throws IOException if the chart cannot be written
	 */
	public static void main(String[] args) throws IOException {
		List<String> names = MILLIS.stream()
			.map((millis) -> (millis < 1_000) ? millis + " ms" : millis / 1_000 + " s")
			.toList();
		CategoryChart chart = new CategoryChartBuilder().width(900)
			.height(380)
			.xAxisTitle("time of a call; 1 instance, half of the time is random")
			.yAxisTitle("share of the best fixed limit")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		System.out.printf("| instances | workers | random part | %s |%n|%s%n", String.join(" | ", names),
				"---|".repeat(names.size() + 3));
		for (int instances : new int[] { 1, 4 }) {
			for (int workers : new int[] { 10, 50, UNLIMITED }) {
				for (double randomPart : new double[] { 0, 0.5 }) {
					String service = (workers < UNLIMITED) ? String.valueOf(workers) : "unlimited";
					System.out.printf("| %d | %s | %.1f |", instances, service, randomPart);
					List<Double> shares = MILLIS.stream()
						.map((millis) -> share(instances, workers, millis, randomPart))
						.toList();
					shares.forEach((share) -> System.out.printf(" %.2f |", share));
					System.out.println();
					if (instances == 1 && randomPart > 0) {
						chart.addSeries(service + " workers", names, shares);
					}
				}
			}
		}
		BitmapEncoder.saveBitmap(chart, "slow-handlers.png", BitmapFormat.PNG);
	}

	/** The lowest of all seeds, from the start of the queue. */
	private static double share(int instances, int workers, int millis, double randomPart) {
		Calls calls = new Calls(millis, randomPart, Math.max(30_000, 6L * millis));
		Setting setting = new Setting(instances, PaceComparison.CONTENTION, PaceComparison.CLOCK_SKEW_MILLIS, calls);
		Phase phase = Phase.backlog("backlog", Math.max(60, 60 * millis / 1_000), workers, 0);
		// The best limit is close to the number of workers.
		double best = Arrays.stream(new double[] { 1, 1.1, 1.25 })
			.mapToInt((factor) -> (int) Math.min(Instance.MAX_IN_FLIGHT, Math.ceil(factor * workers / instances)))
			.distinct()
			.mapToLong((limit) -> records(setting, phase, Limiters.fixed(limit), 1))
			.max()
			.orElseThrow();
		return IntStream.rangeClosed(1, SEEDS)
			.mapToLong((seed) -> records(setting, phase, Limiters.ADAPTIVE, seed))
			.min()
			.orElseThrow() / best;
	}

	private static long records(Setting setting, Phase phase, Function<Dispatcher<?>, Limiter> limiter, int seed) {
		return new Simulation(setting, List.of(phase), limiter, seed).run().stream().mapToLong(Second::records).sum();
	}

}
