package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;
import org.knowm.xchart.CategorySeries.CategorySeriesRenderStyle;
import org.knowm.xchart.style.AxesChartStyler.TextAlignment;

/**
 * Times each feature beside its floor, at a usual size and at ten times that. The system
 * property {@code features} selects them by a regular expression, and {@code factors}
 * names other sizes, such as {@code 1,50}.
 */
public final class FeatureLoad {

	private FeatureLoad() {
	}

	/**
	 * Runs the features, prints a table and draws a chart.
	 * @param args none
	 * @throws Exception if a run fails
	 */
	public static void main(String[] args) throws Exception {
		System.setProperty("java.awt.headless", "true");
		System.setProperty("logging.config", "classpath:logback.xml");
		int[] factors = Stream.of(System.getProperty("factors", "1,10").split(",", -1))
			.mapToInt(Integer::parseInt)
			.toArray();
		System.out
			.printf("| work | records | queue | floor | queue / floor | growth |%n|---|---:|---:|---:|---:|---:|%n");
		Map<String, Double> ratios = new LinkedHashMap<>();
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			for (Feature feature : Stream.of(HandlerFeatures.ALL, CopyFeatures.ALL, PushFeatures.ALL)
				.flatMap(List::stream)
				.toList()) {
				if (feature.name().matches(System.getProperty("features", ".*"))) {
					ratios.put(feature.name(), measure(cluster, feature, factors));
				}
			}
		}
		draw(ratios);
	}

	private static void draw(Map<String, Double> ratios) throws IOException {
		CategoryChart chart = new CategoryChartBuilder().width(1000)
			.height(560)
			.title("Time of the queue at ten times the usual size")
			.yAxisTitle("times its floor, logarithmic")
			.build();
		chart.getStyler().setXAxisLabelRotation(90).setYAxisDecimalPattern("0.0").setYAxisLogarithmic(true);
		chart.getStyler().setXAxisLabelAlignmentVertical(TextAlignment.Right).setXAxisTickMarkSpacingHint(1);
		chart.getStyler().setChartBackgroundColor(Color.WHITE).setLegendVisible(false);
		chart.getStyler().setDefaultSeriesRenderStyle(CategorySeriesRenderStyle.Scatter).setMarkerSize(12);
		chart.addSeries("queue", List.copyOf(ratios.keySet()), List.copyOf(ratios.values()));
		BitmapEncoder.saveBitmap(chart, "features.png", BitmapEncoder.BitmapFormat.PNG);
	}

	/** Returns the time of the last size as a multiple of its floor. */
	private static double measure(Cluster cluster, Feature feature, int[] factors) throws Exception {
		// This round only warms up.
		seconds(cluster, feature.queue(), feature.records());
		seconds(cluster, feature.floor(), feature.records());
		double before = 0;
		double ratio = 0;
		for (int factor : factors) {
			int records = factor * feature.records();
			double queue = seconds(cluster, feature.queue(), records);
			double floor = seconds(cluster, feature.floor(), records);
			System.out.printf(Locale.ROOT, "| %s | %,d | %.2f s | %.2f s | %.1f | %s |%n", feature.name(), records,
					queue, floor, queue / floor,
					(before > 0) ? String.format(Locale.ROOT, "%.1f", queue / before) : "");
			before = queue;
			ratio = queue / floor;
		}
		return ratio;
	}

	private static double seconds(Cluster cluster, Timed work, int records) throws Exception {
		FeatureRun run = new FeatureRun(cluster, records);
		try {
			return work.nanos(run) / 1e9;
		}
		finally {
			cluster.deleteAll((topic) -> topic.startsWith(run.topic));
		}
	}

	/**
	 * A feature.
	 *
	 * @param records its usual size
	 */
	record Feature(String name, int records, Timed queue, Timed floor) {
	}

	interface Timed {

		/** Does the work, and returns its time. */
		long nanos(FeatureRun run) throws Exception;

	}

}
