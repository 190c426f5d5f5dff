package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;
import tools.jackson.databind.json.JsonMapper;

/**
 * What adopted listeners cost at the start and while they are idle, beside plain ones.
 */
public final class StartLoad {

	private static final List<Integer> SIZES = List.of(10, 100);

	/** The first start is not counted, because it creates topics and groups. */
	private static final int STARTS = 4;

	private static final int IDLE_SECONDS = 30;

	private final Map<Setup, List<StartRun.Figures>> results = new HashMap<>();

	private StartLoad() {
	}

	/**
	 * Starts each application several times, prints figures and draws a chart.
	 * @param args not used
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		StartLoad load = new StartLoad();
		List<Setup> setups = SIZES.stream()
			.flatMap((size) -> List.of(new Setup(size, false), new Setup(size, true)).stream())
			.toList();
		try (BrokerProcess broker = BrokerProcess.start("-XX:TieredStopAtLevel=1");
				Cluster cluster = new Cluster(broker.address())) {
			setups.forEach((setup) -> setup.topics().forEach((topic) -> cluster.create(topic, 1)));
			for (int round = 1; round <= STARTS; round++) {
				System.out.printf("Round %d of %d%n", round, STARTS);
				for (Setup setup : setups) {
					load.results.computeIfAbsent(setup, (first) -> new ArrayList<>())
						.add(run(setup, cluster, (round == STARTS) ? IDLE_SECONDS : 0));
				}
			}
		}
		load.print(setups);
		load.draw();
	}

	private static StartRun.Figures run(Setup setup, Cluster cluster, int idleSeconds)
			throws IOException, InterruptedException {
		try (KafkaProducer<byte[], byte[]> producer = cluster.producer()) {
			setup.topics().forEach((topic) -> producer.send(new ProducerRecord<>(topic, Cluster.key(1))));
		}
		Path log = Path.of("start.log").toAbsolutePath();
		Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-Xmx1g", "-XX:TieredStopAtLevel=1", "-classpath", System.getProperty("java.class.path"),
				StartRun.class.getName(), cluster.address(), Integer.toString(setup.listeners()),
				Boolean.toString(setup.isAdopted()), Integer.toString(idleSeconds), "start.json")
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		if (process.waitFor() != 0) {
			throw new IllegalStateException("An application has failed; see " + log);
		}
		return JsonMapper.shared().readValue(Path.of("start.json"), StartRun.Figures.class);
	}

	private double medianStart(Setup setup) {
		return Objects.requireNonNull(this.results.get(setup))
			.stream()
			.skip(1)
			.mapToDouble(StartRun.Figures::startSeconds)
			.sorted()
			.toArray()[(STARTS - 1) / 2];
	}

	private StartRun.Figures last(Setup setup) {
		return Objects.requireNonNull(this.results.get(setup)).get(STARTS - 1);
	}

	private void print(List<Setup> setups) {
		System.out.printf(
				"| listeners | until the first records | times plain | idle, of one processor | times plain | live heap | threads | idle requests a second, for each listener |%n|%s%n",
				"---|".repeat(8));
		for (Setup setup : setups) {
			Setup plain = new Setup(setup.listeners(), false);
			StartRun.Figures idle = last(setup);
			System.out.printf("| %d %s | %.1f s | %.2f | %.1f %% | %.2f | %d MB | %d | %.1f |%n", setup.listeners(),
					setup.isAdopted() ? "adopted" : "plain", medianStart(setup),
					medianStart(setup) / medianStart(plain), idle.idlePercent(),
					idle.idlePercent() / last(plain).idlePercent(), idle.heapMegabytes(), idle.threads(),
					idle.requests());
		}
	}

	private void draw() throws IOException {
		CategoryChart chart = new CategoryChartBuilder().width(560)
			.height(300)
			.xAxisTitle("listeners")
			.yAxisTitle("seconds until the first records")
			.build();
		chart.getStyler().setYAxisMin(0.0).setChartBackgroundColor(Color.WHITE);
		for (boolean isAdopted : List.of(false, true)) {
			chart.addSeries(isAdopted ? "adopted" : "plain", SIZES,
					SIZES.stream().map((size) -> medianStart(new Setup(size, isAdopted))).toList());
		}
		BitmapEncoder.saveBitmap(chart, "start.png", BitmapEncoder.BitmapFormat.PNG);
	}

	private record Setup(int listeners, boolean isAdopted) {

		List<String> topics() {
			return IntStream.range(0, this.listeners)
				.mapToObj((number) -> StartRun.topic(Boolean.toString(this.isAdopted), this.listeners, number))
				.toList();
		}

	}

}
