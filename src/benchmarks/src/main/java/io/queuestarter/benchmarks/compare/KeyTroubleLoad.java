package io.queuestarter.benchmarks.compare;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;

/**
 * How long the records of healthy accounts wait in a partition with key order, while one
 * account fails and another imports. The system property {@code arms} chooses among the
 * arms.
 */
public final class KeyTroubleLoad {

	static final String FAILING = "failing";

	static final String IMPORTING = "importing";

	static final int SECONDS = 50;

	static final int RATE = 1_000;

	static final int IMPORT_RECORDS = 30_000;

	private static final int IMPORT_SECOND = 10;

	private static final int ACCOUNTS = 200;

	/** One record in this many belongs to the failing account. */
	static final int FAILING_SHARE = 20;

	private static final int BYTES = 200;

	private KeyTroubleLoad() {
	}

	/**
	 * Runs the arms, prints figures and draws a chart.
	 * @param args none
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		XYChart chart = HealthyWaits.newChart();
		System.out.printf(
				"| arm | healthy records started | median wait | p99 | longest | read again to catch up |%n|---|---|---|---|---|---|%n");
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			for (String arm : System.getProperty("arms", "queue,parallel-key,parallel-key-large,listener").split(",")) {
				KeyTroubleRun.Figures figures = HealthyWaits.run(KeyTroubleRun.class, KeyTroubleRun.Figures.class,
						cluster, arm, "key-trouble-" + arm);
				print(arm, figures);
				HealthyWaits.draw(chart, arm, figures.waits(), SECONDS);
			}
		}
		BitmapEncoder.saveBitmap(chart, "key-trouble.png", BitmapEncoder.BitmapFormat.PNG);
	}

	private static void print(String arm, KeyTroubleRun.Figures figures) {

		String reread = (figures.rereadBytes() > 0) ? String.format(Locale.ROOT, "%.0f MB, in %.0f s",
				figures.rereadBytes() / 1e6, figures.catchUpMillis() / 1e3) : "";
		System.out.printf("| %s | %s | %s |%n", arm, HealthyWaits.cells(figures.waits(), figures.started()), reread);
	}

	/**
	 * Sends the traffic at its pace. A healthy record's value begins with its number
	 * among those.
	 */
	static void send(KafkaProducer<byte[], byte[]> producer, String topic, long startMillis)
			throws InterruptedException {
		int healthy = 0;
		for (int number = 0; number < SECONDS * RATE; number++) {
			Thread.sleep(Math.max(0, startMillis + 1_000L * number / RATE - System.currentTimeMillis()));
			for (int left = (number == IMPORT_SECOND * RATE) ? IMPORT_RECORDS : 0; left > 0; left--) {
				producer.send(record(topic, IMPORTING, -1));
			}
			producer.send((number % FAILING_SHARE == 0) ? record(topic, FAILING, -1)
					: record(topic, "account-" + healthy % ACCOUNTS, healthy++));
		}
	}

	static ProducerRecord<byte[], byte[]> record(String topic, String key, int number) {
		return new ProducerRecord<>(topic, key.getBytes(StandardCharsets.UTF_8),
				ByteBuffer.allocate(BYTES).putInt(number).array());
	}

}
