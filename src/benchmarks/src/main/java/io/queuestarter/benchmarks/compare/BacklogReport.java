package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.internal.chartpart.Chart;
import org.knowm.xchart.style.markers.SeriesMarkers;

import io.queuestarter.benchmarks.compare.BacklogRun.Figures;

/**
 * The tables and the chart of {@link BacklogLoad}.
 */
final class BacklogReport {

	private static final Color QUEUE = new Color(0x0072B2);

	private static final Color LISTENER = new Color(0xE69F00);

	private final StringBuilder latencies = new StringBuilder(
			"| case | with | web requests | liveness probes | second listener |\n|---|---|---|---|---|\n");

	private final StringBuilder counts = new StringBuilder(
			"| case | with | finished | booked | audited | twice | parallel calls | records/s | rate / listener's |\n"
					+ "|---|---|---|---|---|---|---|---|---|\n");

	@SuppressWarnings("rawtypes")
	private final List<Chart> charts = new ArrayList<>();

	void add(String name, Figures queue, Figures listener) {
		addRows(name + " | queue", queue, listener);
		addRows(name + " | listener", listener, listener);
		this.charts.add(chart(name + ": web requests", queue.web(), listener.web()));
		this.charts.add(chart(name + ": liveness probes", queue.probes(), listener.probes()));
	}

	private void addRows(String label, Figures run, Figures listener) {
		this.latencies.append(String.format("| %s | %s | %s | %s |%n", label, run.web().summary(),
				run.probes().summary(), run.others().summary()));
		this.counts.append(String.format(Locale.ROOT, "| %s | %,d of %,d | %,d | %,d | %d | %d | %.1f | %.2f |%n",
				label, run.finished(), run.records(), run.booked(), run.audited(), run.twice(), run.peak(), run.rate(),
				run.rate() / listener.rate()));
	}

	private static XYChart chart(String title, Latencies queue, Latencies listener) {
		XYChart chart = new XYChartBuilder().width(500)
			.height(210)
			.title(title)
			.xAxisTitle("seconds since the backlog arrived")
			.yAxisTitle("ms")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE).setMarkerSize(4);
		chart.getStyler().setDefaultSeriesRenderStyle(XYSeries.XYSeriesRenderStyle.Scatter);
		chart.getStyler()
			.setYAxisLogarithmic(true)
			.setYAxisMin(1.0)
			.setYAxisMax(10_000.0)
			.setYAxisDecimalPattern("#,###");
		chart.addSeries("listener", listener.dueSeconds(), listener.millis())
			.setMarker(SeriesMarkers.SQUARE)
			.setMarkerColor(LISTENER);
		chart.addSeries("queue", queue.dueSeconds(), queue.millis())
			.setMarker(SeriesMarkers.CIRCLE)
			.setMarkerColor(QUEUE);
		return chart;
	}

	void write() throws IOException {
		System.out.printf("Median in ms / worst in ms / unanswered%n%s%n%s", this.latencies, this.counts);
		BitmapEncoder.saveBitmap(this.charts, this.charts.size() / 2, 2, "backlog.png", BitmapEncoder.BitmapFormat.PNG);
	}

}
