package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;

import io.queuestarter.benchmarks.compare.DeploymentLoad.Moment;

/**
 * The tables and the chart of the {@link DeploymentLoad}.
 */
final class DeploymentFigures {

	private static final List<Moment> MOMENTS = List.of(DeploymentLoad.ROLLING, DeploymentLoad.SCALE_OUT,
			DeploymentLoad.KILL);

	/**
	 * By case and number of the record, the milliseconds at which its calls have started,
	 * in order.
	 */
	private final Map<List<Integer>, List<Long>> starts = new HashMap<>();

	void add(List<Path> files, long startMillis) throws IOException {
		for (Path file : files) {
			Files.readAllLines(file)
				.stream()
				.skip(1)
				.map((line) -> line.split(" ", -1))
				.forEach((call) -> this.starts
					.computeIfAbsent(List.of(Integer.valueOf(call[0]), Integer.valueOf(call[1])),
							(record) -> new ArrayList<>())
					.add(Long.parseLong(call[2]) - startMillis));
		}
		this.starts.values().forEach((times) -> times.sort(Comparator.naturalOrder()));
	}

	private List<Long> startsOf(DeploymentCase run, int number) {
		return this.starts.getOrDefault(List.of(DeploymentCase.ALL.indexOf(run), number), List.of());
	}

	/**
	 * The sorted waits of the records of some seconds. That of a record which has not
	 * started is infinite.
	 */
	private double[] waits(DeploymentCase run, int from, int to) {
		return IntStream.range(from * DeploymentCase.RATE, to * DeploymentCase.RATE)
			.mapToDouble((number) -> startsOf(run, number).isEmpty() ? Double.POSITIVE_INFINITY
					: (startsOf(run, number).get(0) - DeploymentLoad.dueMillis(number)) / 1_000.0)
			.sorted()
			.toArray();
	}

	/** A repeat counts for the last change before it. */
	private long repeats(DeploymentCase run, Moment moment) {
		int next = MOMENTS.stream()
			.mapToInt(Moment::from)
			.filter((from) -> from > moment.from())
			.min()
			.orElse(DeploymentLoad.SECONDS);
		return IntStream.range(0, DeploymentLoad.SECONDS * DeploymentCase.RATE)
			.boxed()
			.flatMap((number) -> startsOf(run, number).stream().skip(1))
			.filter((millis) -> millis >= 1_000L * moment.from() && millis < 1_000L * next)
			.count();
	}

	void print() {
		System.out.printf(
				"| consumer | slow calls | rolling: over 1 s | p99 | repeats | scale-out: over 1 s | p99 | repeats | kill: over 1 s | p99 | repeats |%n|%s%n",
				"---|".repeat(11));
		for (DeploymentCase run : DeploymentCase.ALL) {
			System.out.printf("| %s | %s |", run.by().label,
					(run.slowSeconds() > 0) ? run.slowSeconds() + " s" : "none");
			for (Moment moment : MOMENTS) {
				double[] waits = waits(run, moment.from(), moment.to());
				double p99 = waits[waits.length * 99 / 100];
				System.out.printf(" %.0f %% | %s | %,d |",
						100.0 * Arrays.stream(waits).filter((seconds) -> seconds > 1).count() / waits.length,
						Double.isFinite(p99) ? "%.1f s".formatted(p99) : "growing", repeats(run, moment));
			}
			System.out.println();
		}
	}

	void draw() throws IOException {
		BitmapEncoder.saveBitmap(MOMENTS.stream().map(this::chart).toList(), MOMENTS.size(), 1, "deployment.png",
				BitmapEncoder.BitmapFormat.PNG);
	}

	private XYChart chart(Moment moment) {
		XYChart chart = new XYChartBuilder().width(860)
			.height(270)
			.title(moment.name())
			.xAxisTitle("second in which the records were sent")
			.yAxisTitle("longest wait in seconds")
			.build();
		chart.getStyler()
			.setYAxisMin(0.0)
			.setYAxisMax(moment.equals(DeploymentLoad.KILL) ? 60.0 : 20.0)
			.setChartBackgroundColor(Color.WHITE);
		for (DeploymentCase run : DeploymentCase.ALL) {
			// The others fall behind without any change, and would lie above the chart.
			if (run.slowSeconds() == 8 && run.by() != DeploymentCase.By.LISTENER
					&& run.by() != DeploymentCase.By.SHARE) {
				double[] longest = IntStream.range(moment.from(), moment.to())
					.mapToDouble((second) -> Math.min(DeploymentLoad.SECONDS,
							waits(run, second, second + 1)[DeploymentCase.RATE - 1]))
					.toArray();
				chart.addSeries(run.by().label, longest).setMarker(SeriesMarkers.NONE);
			}
		}
		return chart;
	}

}
