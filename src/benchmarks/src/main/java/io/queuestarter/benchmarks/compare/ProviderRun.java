package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import com.sun.net.httpserver.HttpServer;
import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import tools.jackson.databind.json.JsonMapper;

/**
 * The process of one {@link ProviderCase}: its consumer, its traffic and its providers.
 */
public final class ProviderRun {

	private static final int RATE = Integer.getInteger("rate", 1_000);

	private static final int SECONDS = Integer.getInteger("seconds", 120);

	private static final int SLOTS = RATE / 4;

	private static final int HEALTHY_MILLIS = 20;

	private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

	private final ProviderCase run;

	private final String topic;

	private final Scenario scenario;

	private final Probe probe;

	/**
	 * Number of records for which both providers are healthy, until the code is compiled.
	 * That takes longer with an HTTP client and server.
	 */
	private final int calm;

	private ProviderRun(int index) {
		this.run = ProviderCase.ALL.get(index);
		this.topic = "providers-" + index;
		this.calm = (this.run.isPush() ? 60 : 20) * RATE;
		this.scenario = new Scenario(this.topic, this.run.label(),
				Load.backlog(this.run.partitions(), 0).paced(RATE, this.calm / RATE + SECONDS + 1),
				Handlers.waiting(HEALTHY_MILLIS), SLOTS, false, Set.of());
		this.probe = new Probe(this.scenario,
				(number) -> (isSlow(number) && number >= this.calm) ? 1_000 * this.run.slowSeconds() : HEALTHY_MILLIS);
	}

	/**
	 * Runs a case, and writes its figures to a file.
	 * @param args address of the broker, index of the case, and the file
	 * @throws Exception if the run fails
	 */
	public static void main(String[] args) throws Exception {
		Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
			LoggerFactory.getLogger(ProviderRun.class).error("The run failed", error);
			Runtime.getRuntime().halt(1);
		});
		System.setProperty("logging.config", "classpath:logback.xml");
		ProviderRun run = new ProviderRun(Integer.parseInt(args[1]));
		Cluster cluster = new Cluster(args[0]);
		cluster.create(run.topic, run.run.partitions());
		run.start(cluster);
		run.send(cluster);
		JsonMapper.shared().writeValue(Path.of(args[2]), run.figures());
		// The backlog of the slow provider would take minutes.
		Runtime.getRuntime().halt(0);
	}

	private static boolean isSlow(int number) {
		return number % 2 == 0;
	}

	private void start(Cluster cluster) throws IOException {
		Records records = new BrokerRecords(cluster, this.topic, this.topic, this.scenario.load());
		switch (this.run.by()) {
			case PARALLEL ->
				new ParallelArm(ProcessingOrder.UNORDERED, true, true).start(this.scenario, records, this.probe);
			case SHARE -> new ShareArm(cluster).start(this.scenario, records, this.probe);
			case NO_HEADER -> startQueue(records, Map.of());
			case TENANTS -> startQueue(records, Map.of("dispatch.tenant-header", "provider"));
			case LANES -> startQueue(records, Map.of("lanes.header", "provider", "lanes.named.slow.values", "slow",
					"lanes.named.healthy.values", "healthy0"));
		}
	}

	private void startQueue(Records records, Map<String, Object> own) throws IOException {
		Map<String, Object> keys = new HashMap<>(own);
		keys.put("dispatch.max-in-flight", SLOTS);
		if (this.run.isPush()) {
			keys.putAll(Map.of("group", this.topic, "push.topics", this.topic, "push.url", serve()));
		}
		Map<String, Object> settings = new HashMap<>();
		keys.forEach((key, value) -> settings.put("kafka-queue.listeners.compared." + key, value));
		Application.startPlain(this.run.isPush() ? WithoutListener.class : QueueArm.App.class, records, this.probe,
				settings);
	}

	private String serve() throws IOException {
		System.setProperty("sun.net.httpserver.maxIdleConnections", Integer.toString(4 * SLOTS));
		HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 4 * SLOTS);
		server.setExecutor(Executors.newCachedThreadPool());
		server.createContext("/", (exchange) -> {
			try (exchange) {
				this.probe.handleToEnd(exchange.getRequestBody().readAllBytes());
				exchange.sendResponseHeaders(204, -1);
			}
		});
		server.start();
		return "http://localhost:" + server.getAddress().getPort();
	}

	/** Sends every 10 ms. Delays count from the intended time. */
	private void send(Cluster cluster) throws InterruptedException {
		try (KafkaProducer<byte[], byte[]> producer = cluster.producer()) {
			long start = System.nanoTime();
			for (int number = 0; number < this.scenario.load().records(); number++) {
				if (number == this.calm) {
					// A backlog of the warm-up must not count as the slow provider's
					// effect.
					awaitWarmUp();
					start = System.nanoTime() - number / RATE * SECOND;
				}
				long due = start + number * 100L / RATE * (SECOND / 100);
				TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
				ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic,
						number / 2 % this.run.partitions(), null, Probe.value(number, due, 1_000));
				String provider = isSlow(number) ? "slow" : "healthy" + number / 2 % (this.run.tenants() - 1);
				record.headers().add("provider", provider.getBytes(StandardCharsets.UTF_8));
				producer.send(record);
			}
		}
	}

	private void awaitWarmUp() throws InterruptedException {
		long start = System.nanoTime();
		while (this.probe.ended() < this.calm) {
			if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(3)) {
				throw new IllegalStateException("The records of the warm-up were not processed within 3 minutes");
			}
			TimeUnit.MILLISECONDS.sleep(10);
		}
	}

	private Figures figures() {
		int from = this.run.slowSeconds();
		int to = SECONDS - from;
		long[] delays = IntStream.range(this.calm + from * RATE, this.calm + SECONDS * RATE)
			.filter((number) -> !isSlow(number))
			.mapToLong(this.probe::delayOf)
			.map((nanos) -> (nanos > 0) ? nanos : Long.MAX_VALUE)
			.sorted()
			.toArray();
		int[] slow = startsBySecond((number) -> isSlow(number) && this.probe.hasEnded(number));
		int[] healthy = startsBySecond((number) -> !isSlow(number));
		long p99 = delays[delays.length * 99 / 100];
		System.gc();
		return new Figures(LongStream.of(delays).filter((nanos) -> nanos <= SECOND).count() / (double) delays.length,
				(p99 < Long.MAX_VALUE) ? TimeUnit.NANOSECONDS.toMillis(p99) : -1,
				Arrays.stream(slow, from, to).average().orElseThrow(),
				ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20,
				IntStream.of(healthy).boxed().toList());
	}

	private int[] startsBySecond(IntPredicate which) {
		int[] starts = new int[SECONDS];
		IntStream.range(this.calm, this.scenario.load().records())
			.filter(which.and((number) -> this.probe.delayOf(number) > 0))
			.map((number) -> (int) (((number - this.calm) * SECOND / RATE + this.probe.delayOf(number)) / SECOND))
			.filter((second) -> second < SECONDS)
			.forEach((second) -> starts[second]++);
		return starts;
	}

	/**
	 * What came of a run, once the first slow calls had returned.
	 *
	 * @param prompt share of the healthy records that started within a second
	 * @param p99Millis delay of the healthy records, or -1 if too few have started
	 * @param slowPerSecond successful calls of the slow provider
	 * @param heapMegabytes live heap at the end
	 * @param healthy starts of healthy records in each second of the whole run
	 */
	record Figures(double prompt, long p99Millis, double slowPerSecond, long heapMegabytes, List<Integer> healthy) {

	}

	@EnableAutoConfiguration
	static class WithoutListener {

	}

}
