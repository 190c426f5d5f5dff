package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;

/**
 * How many writes and how much time an index needs for ten versions of each key, and how
 * far it falls behind a busy key. The system properties {@code arms}, {@code keys},
 * {@code bytes} and {@code layout} ({@code shuffled} or {@code rounds}) change the load.
 */
public final class LatestLoad {

	private LatestLoad() {
	}

	/**
	 * Runs the arms, prints figures and draws a chart.
	 * @param args none
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		XYChart chart = new XYChartBuilder().width(760)
			.height(360)
			.xAxisTitle("seconds since the first call")
			.yAxisTitle("keys with their newest version")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		chart.getStyler().setXAxisMin(0.0);
		System.out
			.printf("| arm | writes | time | writes, cold | time, cold | calls behind the busy key, median | p99 |%n"
					+ "|---|---|---|---|---|---|---|%n");
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			for (String arm : System.getProperty("arms", "latest,key,parallel-key").split(",")) {
				LatestRun.Figures figures = HealthyWaits.run(LatestRun.class, LatestRun.Figures.class, cluster, arm,
						"latest-" + arm, System.getProperty("keys", "10000"), System.getProperty("bytes", "200"),
						System.getProperty("layout", "shuffled"));
				int[] behind = figures.callsBehind();
				System.out.printf(Locale.ROOT, "| %s | %s | %s | %,d | %,d |%n", arm, cells(figures.warm()),
						cells(figures.cold()), behind[behind.length / 2], behind[behind.length / 100 * 99]);
				draw(chart, arm, figures.warm().seconds());
			}
		}
		BitmapEncoder.saveBitmap(chart, "latest.png", BitmapEncoder.BitmapFormat.PNG);
	}

	private static String cells(LatestRun.Backlog backlog) {
		return String.format(Locale.ROOT, "%,d | %.2f s", backlog.writes(), backlog.seconds().getLast());
	}

	private static void draw(XYChart chart, String arm, List<Double> seconds) {
		// With evenly spaced values, the chart would label its axis with them.
		List<Integer> keys = IntStream.rangeClosed(1, seconds.size())
			.filter((count) -> count == 1 || count % 100 == 0)
			.boxed()
			.toList();
		chart.addSeries(arm, keys.stream().map((count) -> seconds.get(count - 1)).toList(), keys)
			.setMarker(SeriesMarkers.NONE);
	}

}
