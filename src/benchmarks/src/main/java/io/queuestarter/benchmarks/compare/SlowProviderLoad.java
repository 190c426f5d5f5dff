package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;
import tools.jackson.databind.json.JsonMapper;

/**
 * What a provider that could fill all slots does to a healthy one, for each
 * {@link ProviderCase}. The system properties {@code rate} and {@code seconds} change the
 * load.
 */
public final class SlowProviderLoad {

	/**
	 * The cases mostly wait, so several share the machine. One with a server runs alone.
	 */
	private static final int AT_ONCE = Integer.getInteger("at-once", 2);

	private SlowProviderLoad() {
	}

	/**
	 * Runs the cases, prints figures and draws a chart.
	 * @param args indexes of the cases; none for all
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		int[] indexes = ((args.length > 0) ? Stream.of(args).mapToInt(Integer::parseInt)
				: IntStream.range(0, ProviderCase.ALL.size()))
			.distinct()
			.toArray();
		Map<ProviderCase, ProviderRun.Figures> results = new TreeMap<>(
				Comparator.comparingInt(ProviderCase::slowSeconds)
					.thenComparing(ProviderCase::by)
					.thenComparingInt(ProviderCase.ALL::indexOf));
		try (BrokerProcess broker = BrokerProcess.start()) {
			while (results.size() < indexes.length) {
				System.out.printf("%d of %d cases done%n", results.size(), indexes.length);
				int[] next = IntStream.of(indexes).skip(results.size()).limit(AT_ONCE).toArray();
				boolean hasServer = IntStream.of(next).anyMatch((index) -> ProviderCase.ALL.get(index).isPush());
				run(broker, hasServer ? Arrays.copyOf(next, 1) : next, results);
			}
		}
		print(results);
		draw(results);
	}

	private static void run(BrokerProcess broker, int[] indexes, Map<ProviderCase, ProviderRun.Figures> results)
			throws IOException, InterruptedException {
		Map<Integer, Process> processes = new LinkedHashMap<>();
		for (int index : indexes) {
			processes.put(index,
					new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
							"-XX:+ExitOnOutOfMemoryError", "-Drate=" + System.getProperty("rate"),
							"-Dseconds=" + System.getProperty("seconds"), "-classpath",
							System.getProperty("java.class.path"), ProviderRun.class.getName(), broker.address(),
							Integer.toString(index), file(index, "json").toString())
						.redirectErrorStream(true)
						.redirectOutput(file(index, "log").toFile())
						.start());
		}
		for (Map.Entry<Integer, Process> process : processes.entrySet()) {
			if (process.getValue().waitFor() != 0) {
				processes.values().forEach(Process::destroyForcibly);
				throw new IllegalStateException("A case has failed; see " + file(process.getKey(), "log"));
			}
			results.put(ProviderCase.ALL.get(process.getKey()),
					JsonMapper.shared().readValue(file(process.getKey(), "json"), ProviderRun.Figures.class));
		}
	}

	private static Path file(int index, String extension) {
		return Path.of("slow-provider-" + index + "." + extension).toAbsolutePath();
	}

	private static void print(Map<ProviderCase, ProviderRun.Figures> results) {
		System.out.printf(
				"| consumer | slow call | partitions | healthy within 1 s | their p99 | slow calls/s | of those without a header | live heap |%n|%s%n",
				"---|".repeat(8));
		results.forEach((run, figures) -> {
			ProviderRun.Figures baseline = results.get(run.baseline());
			System.out.printf("| %s | %d s | %d | %.3f | %s | %.1f | %s | %d MB |%n", run.label(), run.slowSeconds(),
					run.partitions(), figures.prompt(),
					(figures.p99Millis() >= 0) ? "%,d ms".formatted(figures.p99Millis()) : "growing",
					figures.slowPerSecond(),
					(baseline != null) ? "%.2f".formatted(figures.slowPerSecond() / baseline.slowPerSecond()) : "",
					figures.heapMegabytes());
		});
	}

	private static void draw(Map<ProviderCase, ProviderRun.Figures> results) throws IOException {
		XYChart chart = new XYChartBuilder().width(760)
			.height(360)
			.xAxisTitle("seconds since the other provider became slow")
			.yAxisTitle("healthy records started per second")
			.build();
		chart.getStyler().setYAxisMin(0.0).setXAxisMin(0.0).setChartBackgroundColor(Color.WHITE);
		results.forEach((run, figures) -> {
			if (run.isPlain()) {
				// Slow calls end in waves of two seconds.
				List<Integer> starts = figures.healthy();
				List<Integer> ends = IntStream.rangeClosed(1, starts.size() / 2).mapToObj((wave) -> 2 * wave).toList();
				chart
					.addSeries(run.label(), ends,
							ends.stream().map((end) -> (starts.get(end - 2) + starts.get(end - 1)) / 2.0).toList())
					.setMarker(SeriesMarkers.NONE);
			}
		});
		if (results.keySet().stream().anyMatch(ProviderCase::isPlain)) {
			BitmapEncoder.saveBitmap(chart, "slow-provider.png", BitmapEncoder.BitmapFormat.PNG);
		}
	}

}
