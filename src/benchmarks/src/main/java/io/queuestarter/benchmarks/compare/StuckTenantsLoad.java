package io.queuestarter.benchmarks.compare;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;

/**
 * How long the records of healthy tenants wait in one partition, while 50 tenants that
 * are down or slow get a million records. The system properties {@code arms} and
 * {@code flood} choose the arms and the records per second of those tenants.
 */
public final class StuckTenantsLoad {

	static final int SECONDS = 70;

	static final int HEALTHY_RATE = 200;

	static final int FLOOD_SECONDS = 50;

	private static final int FLOOD_FROM_SECOND = 5;

	private static final int STUCK = 50;

	private static final int HEALTHY = 1_950;

	private static final int BYTES = 200;

	private StuckTenantsLoad() {
	}

	/**
	 * Runs the arms, prints figures and draws a chart.
	 * @param args none
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		XYChart chart = HealthyWaits.newChart();
		System.out.printf(
				"| arm | healthy records started | median wait | p99 | longest | heap | read | to catch up | after a restart |%n"
						+ "|---|---|---|---|---|---|---|---|---|%n");
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			for (String arm : System.getProperty("arms", "queue,queue-key,parallel,parallel-key").split(",")) {
				StuckTenantsRun.Figures figures = HealthyWaits.run(StuckTenantsRun.class, StuckTenantsRun.Figures.class,
						cluster, arm, "stuck-tenants-" + arm, Integer.toString(Integer.getInteger("flood", 20_000)));
				System.out.printf(Locale.ROOT, "| %s | %s | %.0f MB | %.0f MB | %s | %s |%n", arm,
						HealthyWaits.cells(figures.waits(), figures.started()), figures.heapBytes() / 1e6,
						figures.readBytes() / 1e6,
						(figures.catchUpMillis() > 0) ? String.format(Locale.ROOT, "%.0f MB, in %.0f s",
								figures.catchUpBytes() / 1e6, figures.catchUpMillis() / 1e3) : "",
						(figures.restartMillis() > 0)
								? String.format(Locale.ROOT, "%.1f s", figures.restartMillis() / 1e3) : "");
				HealthyWaits.draw(chart, arm, figures.waits(), SECONDS);
			}
		}
		BitmapEncoder.saveBitmap(chart, "stuck-tenants.png", BitmapEncoder.BitmapFormat.PNG);
	}

	/**
	 * Sends the traffic at its pace.
	 * @param hasOwnKeys whether each record of the flood has a key of its own
	 */
	static void send(KafkaProducer<byte[], byte[]> producer, String topic, int floodRate, long startMillis,
			boolean hasOwnKeys) throws InterruptedException {
		int flooded = 0;
		for (int number = 0; number < SECONDS * HEALTHY_RATE; number++) {
			Thread.sleep(Math.max(0, startMillis + 1_000L * number / HEALTHY_RATE - System.currentTimeMillis()));
			long due = (long) floodRate
					* Math.clamp(number + 1L - FLOOD_FROM_SECOND * HEALTHY_RATE, 0, FLOOD_SECONDS * HEALTHY_RATE)
					/ HEALTHY_RATE;
			for (; flooded < due; flooded++) {
				int tenant = flooded % STUCK;
				String name = ((tenant % 2 == 0) ? "down-" : "slow-") + tenant;
				producer.send(record(topic, name, hasOwnKeys ? name + "-" + flooded : name, -1));
			}
			String name = "healthy-" + number % HEALTHY;
			producer.send(record(topic, name, name, number));
		}
	}

	/**
	 * The key begins with the tenant. A healthy record's value begins with its number.
	 */
	static ProducerRecord<byte[], byte[]> record(String topic, String tenant, String key, int number) {
		byte[] name = tenant.getBytes(StandardCharsets.UTF_8);
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, key.getBytes(StandardCharsets.UTF_8),
				ByteBuffer.allocate(BYTES).putInt(number).array());
		record.headers().add("tenant", name);
		return record;
	}

}
