package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

import io.queuestarter.QueueListener;

/**
 * How long new records wait beside a backlog of a million, with and without
 * {@code fresh-first}, and what kills and rebalances repeat. The instances are processes
 * of their own, which note each start in a shared file.
 */
public final class FreshFirstLoad {

	private static final int BACKLOG = 1_000_000;

	private static final int PER_SECOND = 500;

	private static final int PARTITIONS = 4;

	private static final int ROUNDS = 2;

	private static final int KILLS = 5;

	/** Room for the backlog, and for ten minutes of new records. */
	private static final int RECORDS = BACKLOG + 600 * PER_SECOND;

	private final Cluster cluster;

	private final String topic;

	private final boolean isOn;

	private final Path file = Files.createTempFile("starts", ".bin");

	private final Starts starts = new Starts(this.file);

	private final long[] sent = new long[RECORDS];

	private final AtomicInteger count = new AtomicInteger(BACKLOG);

	private long beganMillis;

	private FreshFirstLoad(Cluster cluster, String topic, boolean isOn) throws IOException {
		this.cluster = cluster;
		this.topic = topic;
		this.isOn = isOn;
		this.file.toFile().deleteOnExit();
	}

	/**
	 * Runs the loads, prints figures and draws a chart. It exits with 1 if a record is
	 * lost.
	 * @param args none
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		XYChart chart = new XYChartBuilder().width(760)
			.height(360)
			.xAxisTitle("seconds since the start")
			.yAxisTitle("wait of new records (p99), ms")
			.build();
		chart.getStyler()
			.setYAxisLogarithmic(true)
			.setYAxisDecimalPattern("#,###")
			.setXAxisTickMarkSpacingHint(100)
			.setChartBackgroundColor(Color.WHITE);
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			System.out.printf("| run | records/s | new records | p50 | p99 | longest | processed | ran twice |%n|%s%n",
					"---|".repeat(8));
			for (int run = 0; run < 2 * ROUNDS; run++) {
				boolean isOn = run % 2 != run / 2 % 2;
				FreshFirstLoad load = new FreshFirstLoad(cluster, "fresh-" + run, isOn);
				load.run(false);
				if (run >= 2 * ROUNDS - 2) {
					load.draw(chart);
				}
			}
			BitmapEncoder.saveBitmap(chart, "fresh-first.png", BitmapEncoder.BitmapFormat.PNG);
			new FreshFirstLoad(cluster, "fresh-killed", true).run(true);
		}
	}

	private void run(boolean hasFaults) throws IOException, InterruptedException {
		this.cluster.create(this.topic, PARTITIONS);
		ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
		try (KafkaProducer<byte[], byte[]> producer = this.cluster.producer()) {
			long old = System.currentTimeMillis() - TimeUnit.HOURS.toMillis(2);
			IntStream.range(0, BACKLOG).forEach((number) -> send(producer, number, old));
			producer.flush();
			this.beganMillis = System.currentTimeMillis();
			Future<?> sending = traffic.scheduleAtFixedRate(
					() -> send(producer, this.count.getAndIncrement(), System.currentTimeMillis()), 0,
					1_000_000 / PER_SECOND, TimeUnit.MICROSECONDS);
			Process instance = hasFaults ? disturb() : start();
			await(() -> this.starts.started(0, BACKLOG) == BACKLOG);
			sending.cancel(false);
			traffic.shutdown();
			traffic.awaitTermination(1, TimeUnit.MINUTES);
			await(() -> this.starts.started(0, this.count.get()) == this.count.get()
					&& this.cluster.committed(this.topic) == this.count.get());
			instance.destroy();
			instance.waitFor();
		}
		this.cluster.delete(this.topic);
		report(hasFaults);
	}

	/**
	 * Kills the instance at each eighth of the backlog. Then a second one joins and
	 * leaves.
	 */
	private Process disturb() throws IOException, InterruptedException {
		for (int kill = 1; kill <= KILLS; kill++) {
			Process victim = start();
			int part = kill * BACKLOG / 8;
			await(() -> this.starts.started(0, BACKLOG) >= part);
			victim.destroyForcibly().waitFor();
		}
		Process last = start();
		Process guest = start();
		await(() -> this.starts.started(0, BACKLOG) >= 7 * BACKLOG / 8);
		guest.destroy();
		guest.waitFor();
		return last;
	}

	private void send(KafkaProducer<byte[], byte[]> producer, int number, long millis) {
		this.sent[number] = millis;
		producer.send(new ProducerRecord<>(this.topic, number % PARTITIONS, millis, null,
				ByteBuffer.allocate(100).putInt(number).array()));
	}

	private Process start() throws IOException {
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m", "-classpath",
						System.getProperty("java.class.path"), Instance.class.getName(),
						"--spring.kafka.bootstrap-servers=" + this.cluster.address(), "--topic=" + this.topic,
						"--starts=" + this.file,

						"--spring.kafka.consumer.properties.session.timeout.ms=6000",
						"--spring.kafka.consumer.heartbeat-interval=1s"));
		if (this.isOn) {
			command.add("--kafka-queue.defaults.fresh-first.after=1m");
		}
		return new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(ProcessBuilder.Redirect.appendTo(Path.of("fresh-first.log").toFile()))
			.start();
	}

	private void await(BooleanSupplier isDone) throws InterruptedException {
		while (!isDone.getAsBoolean()) {
			if (this.count.get() > RECORDS - PER_SECOND
					|| System.currentTimeMillis() - this.beganMillis > TimeUnit.MINUTES.toMillis(10)) {
				System.out.println(this.topic + ": records are lost or late");
				ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
				System.exit(1);
			}
			Thread.sleep(500);
		}
	}

	private void report(boolean hasFaults) {
		int total = this.count.get();
		long[] old = IntStream.range(0, BACKLOG).mapToLong(this.starts::first).sorted().toArray();
		long from = old[BACKLOG / 10];
		long to = old[BACKLOG / 10 * 9];
		long between = IntStream.range(0, total)
			.mapToLong(this.starts::first)
			.filter((time) -> time >= from && time < to)
			.count();
		// Records that were sent before the application was up belong to the backlog.
		long[] waits = waits(old[0], old[BACKLOG - 1]);
		System.out.printf("| %s%s | %,d | %,d | %,d ms | %,d ms | %,d ms | %,d | %,d |%n",
				this.isOn ? "fresh-first" : "oldest first", hasFaults ? " with kills" : "",
				between * 1000 / (to - from), waits.length, waits[waits.length / 2], p99(waits),
				waits[waits.length - 1], total,
				IntStream.range(0, total).filter((number) -> this.starts.runs(number) > 1).count());
	}

	/** Sorted waits of the new records that were sent in a period. */
	private long[] waits(long from, long to) {
		return IntStream.range(BACKLOG, this.count.get())
			.filter((number) -> this.sent[number] >= from && this.sent[number] < to)
			.mapToLong((number) -> this.starts.first(number) - this.sent[number])
			.sorted()
			.toArray();
	}

	private static long p99(long[] sorted) {
		return sorted[(int) (sorted.length * 0.99)];
	}

	private void draw(XYChart chart) {
		List<Long> seconds = LongStream.range(0, (this.count.get() - BACKLOG) / PER_SECOND).boxed().toList();
		chart
			.addSeries(this.isOn ? "fresh-first" : "oldest first", seconds,
					seconds.stream()
						.map((second) -> Math.max(1,
								p99(waits(this.beganMillis + second * 1000, this.beganMillis + second * 1000 + 1000))))
						.toList())
			.setMarker(SeriesMarkers.NONE);
	}

	/**
	 * For each record, the time of its first start and the number of its runs.
	 */
	private static final class Starts {

		private final LongBuffer cells;

		Starts(Path file) throws IOException {
			try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
				this.cells = channel.map(FileChannel.MapMode.READ_WRITE, 0, (long) Long.BYTES * RECORDS).asLongBuffer();
			}
		}

		void note(int number) {
			long cell = this.cells.get(number);
			this.cells.put(number, ((cell != 0) ? cell : System.currentTimeMillis() << Byte.SIZE) + 1);
		}

		long first(int number) {
			return this.cells.get(number) >>> Byte.SIZE;
		}

		long runs(int number) {
			return this.cells.get(number) & 0xFF;
		}

		long started(int from, int to) {
			return IntStream.range(from, to).filter((number) -> runs(number) > 0).count();
		}

	}

	/**
	 * The application, with default settings and handlers of 10 ms.
	 */
	@EnableAutoConfiguration
	public static class Instance {

		private final Starts starts;

		Instance(@Value("${starts}") String file) throws IOException {
			this.starts = new Starts(Path.of(file));
		}

		/**
		 * Starts an instance.
		 * @param args its properties
		 */
		public static void main(String[] args) {
			System.setProperty("logging.config", "classpath:logback.xml");
			new SpringApplicationBuilder(Instance.class).web(WebApplicationType.NONE)
				.bannerMode(Banner.Mode.OFF)
				.run(args);
		}

		@QueueListener(id = "orders", topics = "${topic}", groupId = "${topic}")
		void handle(byte[] value) throws InterruptedException {
			this.starts.note(ByteBuffer.wrap(value).getInt());
			Thread.sleep(10);
		}

	}

}
