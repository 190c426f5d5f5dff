package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

/**
 * How long the healthy half of a backlog takes while the provider of the other half
 * refuses connections. The system property {@code records} changes the backlog.
 */
public final class DownProviderLoad {

	/** First byte of the records whose provider is down. */
	static final byte DOWN = 1;

	private static final int RECORDS = Integer.getInteger("records", 100_000);

	private static final String NONE = "none";

	private DownProviderLoad() {
	}

	/**
	 * Runs the cases, prints figures and draws a chart.
	 * @param args the settings that name the provider's header, or {@code none}; nothing
	 * for all
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		List<String> settings = (args.length > 0) ? List.of(args)
				: List.of("circuit-breaker.key-header", "dispatch.tenant-header", NONE);
		XYChart chart = new XYChartBuilder().width(760)
			.height(360)
			.xAxisTitle("seconds since the first call")
			.yAxisTitle("healthy records finished")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		System.out.printf("| setting | healthy records | time | refused calls |%n|---|---|---|---|%n");
		try (BrokerProcess broker = BrokerProcess.start()) {
			Cluster cluster = new Cluster(broker.address());
			for (String setting : settings) {
				String topic = "down-provider-" + setting;
				int healthy = send(cluster, topic);
				DownProviderRun.Figures figures = run(broker, topic, setting, healthy);
				NavigableMap<Long, Integer> finished = figures.finished();
				System.out.printf("| %s | %,d of %,d | %.1f s | %,d |%n", setting, finished.lastEntry().getValue(),
						healthy, finished.lastKey() / 1e3, figures.refusedCalls());
				chart
					.addSeries(setting, finished.keySet().stream().map((millis) -> millis / 1e3).toList(),
							List.copyOf(finished.values()))
					.setMarker(SeriesMarkers.NONE);
			}
		}
		BitmapEncoder.saveBitmap(chart, "down-provider.png", BitmapEncoder.BitmapFormat.PNG);
	}

	/** Returns the number of healthy records. */
	private static int send(Cluster cluster, String topic) {
		cluster.create(topic, 1);
		SplittableRandom random = new SplittableRandom(1);
		int healthy = 0;
		try (KafkaProducer<byte[], byte[]> producer = cluster.producer()) {
			for (int number = 0; number < RECORDS; number++) {
				boolean isDown = random.nextBoolean();
				byte[] value = new byte[200];
				value[0] = isDown ? DOWN : 0;
				ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, value);
				record.headers().add("provider", (isDown ? "visa" : "amex").getBytes(StandardCharsets.UTF_8));
				producer.send(record);
				healthy += isDown ? 0 : 1;
			}
		}
		return healthy;
	}

	private static DownProviderRun.Figures run(BrokerProcess broker, String topic, String setting, int healthy)
			throws IOException, InterruptedException {
		Path figures = Path.of(topic + ".json").toAbsolutePath();
		Path log = Path.of(topic + ".log").toAbsolutePath();
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m",
						"-XX:+ExitOnOutOfMemoryError", "-Dseconds=" + System.getProperty("seconds"), "-classpath",
						System.getProperty("java.class.path"), DownProviderRun.class.getName(),
						Integer.toString(healthy), figures.toString(), "--logging.config=classpath:logback.xml",
						"--spring.kafka.bootstrap-servers=" + broker.address(), "--compared.topic=" + topic));
		if (!setting.equals(NONE)) {
			command.add("--kafka-queue.listeners.compared." + setting + "=provider");
		}
		Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
		Assert.state(process.waitFor() == 0, "A case has failed; see " + log);
		return JsonMapper.shared().readValue(figures, DownProviderRun.Figures.class);
	}

}
