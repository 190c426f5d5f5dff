package io.queuestarter.benchmarks.pace;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.BitmapEncoder.BitmapFormat;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;

import io.queuestarter.benchmarks.pace.Simulation.Second;
import io.queuestarter.benchmarks.pace.Simulation.Setting;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Compares the adaptive limit of records in flight with other algorithms and with the
 * best fixed limit of each phase.
 */
public final class PaceComparison {

	private static final List<Phase> PHASES = List.of(Phase.backlog("50 workers", 120, 50, 0),
			Phase.backlog("10 workers", 120, 10, 0), Phase.backlog("50 workers again", 120, 50, 0),
			new Phase("low traffic", 120, 50, 0, 200), Phase.backlog("1 in 5 slow", 120, 50, 0.2),
			Phase.backlog("2,000 workers", 120, 2000, 0));

	private static final int[] FIXED = { 1, 2, 3, 4, 5, 6, 8, 10, 12, 14, 16, 20, 25, 32, 40, 50, 56, 64, 80, 100, 150,
			250 };

	/** By how much as many waiting calls as workers slow each call down. */
	static final double CONTENTION = 0.1;

	static final int CLOCK_SKEW_MILLIS = 20;

	private static final int SEEDS = 5;

	/** Seconds for each point of a chart. */
	private static final int POINT = 6;

	private PaceComparison() {
	}

	/**
	 * Prints a table and draws two charts for each number of instances.
	 * @param args not used
	 * @throws IOException if a chart cannot be written
	 */
	public static void main(String[] args) throws IOException {
		for (int instances : new int[] { 1, 4, 10 }) {
			Setting setting = new Setting(instances, CONTENTION, CLOCK_SKEW_MILLIS);
			Map<Phase, Double> best = best(setting);
			Map<String, List<Second>> runs = new LinkedHashMap<>();
			for (Limiters limiter : Limiters.values()) {
				runs.put(limiter.title(), compare(limiter.title(), setting, limiter, best));
			}
			if (instances > 1) {
				compare("adaptive, clocks differ by up to 0.5 s", new Setting(instances, CONTENTION, 500),
						Limiters.ADAPTIVE, best);
				compare("adaptive, clocks differ by up to 100 s", new Setting(instances, CONTENTION, 100_000),
						Limiters.ADAPTIVE, best);
			}
			draw("records/s", runs, Second::records, Path.of("pace-" + instances + "-rate.png"));
			draw("limits of all instances", runs,
					(second) -> second.limits().stream().mapToInt(Integer::intValue).sum(),
					Path.of("pace-" + instances + "-limit.png"));
		}
	}

	/** Prints and returns the throughput of the best fixed limit in each phase. */
	private static Map<Phase, Double> best(Setting setting) {
		Map<Phase, Double> best = new LinkedHashMap<>();
		Map<Phase, Integer> limits = new LinkedHashMap<>();
		for (Phase phase : PHASES) {
			for (int limit : FIXED) {
				// Alone, because a limit that is too high would also spoil the next
				// phase.
				List<Second> run = new Simulation(setting, List.of(phase), Limiters.fixed(limit), 1).run();
				double rate = run.stream().mapToLong(Second::records).average().orElseThrow();
				if (rate > best.getOrDefault(phase, 0.0)) {
					best.put(phase, rate);
					limits.put(phase, limit);
				}
			}
		}
		System.out.printf("%n| %d %s |", setting.instances(), (setting.instances() == 1) ? "instance" : "instances");
		PHASES.forEach((phase) -> System.out.printf(" %s |", phase.name()));
		System.out.printf("%n|%s%n| best fixed limit |", "---|".repeat(PHASES.size() + 1));
		PHASES.forEach((phase) -> System.out.printf(" %,.0f/s with %d |", best.get(phase), limits.get(phase)));
		System.out.println();
		return best;
	}

	/** Prints the lowest share of the best throughput, and returns a run. */
	private static List<Second> compare(String title, Setting setting, Function<Dispatcher<?>, Limiter> limiter,
			Map<Phase, Double> best) {
		List<List<Second>> runs = IntStream.rangeClosed(1, SEEDS)
			.mapToObj((seed) -> new Simulation(setting, PHASES, limiter, seed).run())
			.toList();
		System.out.printf("| %s |", title);
		for (Phase phase : PHASES) {
			System.out.printf(" %.2f |",
					runs.stream().mapToDouble((run) -> share(rates(run), best, phase)).min().orElseThrow());
		}
		System.out.println();
		return runs.get(0);
	}

	private static double share(Map<Phase, Double> rates, Map<Phase, Double> best, Phase phase) {
		return rates.getOrDefault(phase, 0.0) / best.getOrDefault(phase, 0.0);
	}

	/** Processed records per second by phase. */
	private static Map<Phase, Double> rates(List<Second> seconds) {
		return seconds.stream()
			.collect(Collectors.groupingBy(Second::phase, Collectors.averagingLong(Second::records)));
	}

	private static void draw(String title, Map<String, List<Second>> runs, ToDoubleFunction<Second> figure, Path file)
			throws IOException {
		XYChart chart = new XYChartBuilder().width(900).height(380).xAxisTitle("seconds").yAxisTitle(title).build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		chart.getStyler().setYAxisLogarithmic(true);
		runs.forEach((name, run) -> {
			List<Integer> times = new ArrayList<>();
			List<Double> values = new ArrayList<>();
			for (int start = 0; start + POINT <= run.size(); start += POINT) {
				times.add(start);
				values.add(Math.max(1,
						run.subList(start, start + POINT).stream().mapToDouble(figure).average().orElseThrow()));
			}
			chart.addSeries(name, times, values).setMarker(SeriesMarkers.NONE);
		});
		BitmapEncoder.saveBitmap(chart, file.toString(), BitmapFormat.PNG);
	}

}
