package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.ThrowingSupplier;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures the built proxy with a heap of 512 MB:
 * <code>mvn -pl queue-starter-autoconfigure test -Dtest=ProxyBenchmark</code>. The
 * figures are written to {@code target/proxy.txt}.
 */
class ProxyBenchmark {

	private static final int QUEUES = 200;

	private static final int ROUNDS = 6;

	/** The compiler has to share two cores with a thousand threads. */
	private static final Duration WARM_UP = Duration.ofMinutes(6);

	private static final Duration CHANGE = Duration.ofSeconds(5);

	private static final Duration WATCH = Duration.ofSeconds(20);

	private static final String[] JVM = { "-Xmx512m", "-XX:+ExitOnOutOfMemoryError", "-XX:+UseG1GC" };

	@TempDir
	private Path folder;

	@Test
	void manyQueuesWithADeadAndASlowService() throws Exception {
		String topic = backlog(1_500_000);
		try (Receiver services = Receiver.node("services.mjs")) {
			double alone = rateOfOneQueue(topic, services);
			long start = System.nanoTime();
			Stream<String> healthy = IntStream.range(2, QUEUES)
				.mapToObj((number) -> queue("q" + number, topic, "http://" + services.address() + "/q" + number));
			write(Stream.concat(healthy, Stream.of(queue("slow", topic, "http://" + services.address() + "/slow"),
					queue("dead", topic, "http://127.0.0.1:" + ask(services, "ports").get("dead")))));
			try (ProxyJar proxy = new ProxyJar(this.folder, JVM)) {
				print("start", proxy.awaitLine("Started QueueProxy")
					.replaceFirst(".* in ([0-9]+\\.[0-9])[0-9]* seconds.*", "$1 s"));
				awaitFirstRecords(services);
				print("until each queue has delivered a record", "%.0f s".formatted((System.nanoTime() - start) / 1e9));
				Thread.sleep(WARM_UP.toMillis());
				DoubleSummaryStatistics ratios = new DoubleSummaryStatistics();
				DoubleSummaryStatistics rates = new DoubleSummaryStatistics();
				double before = rate(services, "off");
				for (int round = 1; round <= ROUNDS; round++) {
					double troubled = rate(services, "on");
					double after = rate(services, "off");
					ratios.accept(2 * troubled / (before + after));
					rates.accept(after);
					LoggerFactory.getLogger(ProxyBenchmark.class).info("Round {} of {} is over", round, ROUNDS);
					before = after;
				}
				print("rate of the other 198 queues with trouble, against without",
						"%.2f times on average; %.2f to %.2f".formatted(ratios.getAverage(), ratios.getMin(),
								ratios.getMax()));
				print("their rate without trouble",
						"%,.0f to %,.0f records a second".formatted(rates.getMin(), rates.getMax()));
				print("its mean, against one queue in a proxy of its own",
						"%.2f times %,.0f records a second".formatted(rates.getAverage() / alone, alone));
				scrape(proxy);
				assertThat(proxy.isAlive()).isTrue();
			}
		}
	}

	private double rateOfOneQueue(String topic, Receiver services) throws Exception {
		write(Stream.of(queue("alone", topic, "http://" + services.address() + "/alone")));
		try (ProxyJar proxy = new ProxyJar(this.folder, JVM)) {
			proxy.awaitStart();

			RigService.patiently()
				.pollInterval(Duration.ofSeconds(1))
				.atMost(WARM_UP)
				.until(() -> Broker.committedOffset(topic + "alone", topic, 0) > 500_000);
			return rate(services, "off", 1);
		}
	}

	private static void awaitFirstRecords(Receiver services) {
		Set<String> delivering = new HashSet<>();
		RigService.patiently().pollInterval(Duration.ofSeconds(1)).atMost(WARM_UP).until(() -> {
			delivering.addAll(ask(services, "counts").keySet());
			delivering.remove("alone");
			return delivering.size() == QUEUES;
		});
	}

	private static void scrape(ProxyJar proxy) {
		String text = "";
		List<String> times = new ArrayList<>();
		for (int count = 0; count < 3; count++) {
			long start = System.nanoTime();
			text = proxy.actuator().get("prometheus").body();
			times.add("%.1f s".formatted((System.nanoTime() - start) / 1e9));
		}
		print("three Prometheus scrapes of %.1f MB".formatted(text.length() / 1e6), String.join(", ", times));
		print("heap after a collection", "%.0f MB; collections take %.0f %% of the time"
			.formatted(meter(text, "jvm_gc_live_data_size") / 1e6, 100 * meter(text, "jvm_gc_overhead")));
	}

	private static double meter(String scrape, String name) {
		return scrape.lines()
			.filter((line) -> line.startsWith(name))
			.mapToDouble((line) -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
			.findFirst()
			.orElseThrow();
	}

	private static double rate(Receiver services, String trouble) throws Exception {
		return rate(services, trouble, QUEUES - 2);
	}

	private static double rate(Receiver services, String trouble, int queues) throws Exception {
		ask(services, "trouble/" + trouble);
		Thread.sleep(CHANGE.toMillis());
		ask(services, "counts");
		long start = System.nanoTime();
		Thread.sleep(WATCH.toMillis());
		Map<String, Integer> counts = ask(services, "counts");
		counts.keySet().removeAll(List.of("dead", "slow"));
		assertThat(counts).as("queues that deliver").hasSize(queues);
		return counts.values().stream().mapToInt(Integer::intValue).sum() * 1e9 / (System.nanoTime() - start);
	}

	@Test
	void onePartitionOverEightReceivers() throws Exception {
		String topic = backlog(50_000);
		List<GrpcService> grpc = new ArrayList<>(List.of(new GrpcService()));
		IntStream.rangeClosed(2, 8)
			.forEach((number) -> grpc.add(new GrpcService("127.0.0." + number, grpc.get(0).port(), null)));
		Path hosts = Files.writeString(this.folder.resolve("hosts"),
				IntStream.rangeClosed(1, 8)
					.mapToObj((number) -> "127.0.0." + number + " billing.test\n")
					.collect(Collectors.joining("", "127.0.0.1 localhost\n", "")));
		try (Receiver services = Receiver.node("services.mjs")) {
			write(Stream.of(queue("http", topic, "http://127.0.0.1:" + ask(services, "ports").get("balancer")),
					queue("grpc", topic, "grpc://billing.test:" + grpc.get(0).port())));
			try (ProxyJar proxy = new ProxyJar(this.folder, JVM[0], "-Djdk.net.hosts.file=" + hosts)) {
				RigService.patiently()
					.atMost(Duration.ofMinutes(5))
					.until(() -> Stream.of("http", "grpc")
						.allMatch((id) -> Broker.committedOffset(topic + id, topic, 0) == 50_000));
				print("50,000 records of one partition over 8 HTTP servers, behind a TCP balancer",
						spread(ask(services, "counts").values().stream()));
				print("the same over 8 gRPC addresses", spread(grpc.stream().map((service) -> service.calls().size())));
			}
		}
		finally {
			grpc.forEach(GrpcService::close);
		}
	}

	private static String spread(Stream<Integer> counts) {
		IntSummaryStatistics all = counts.mapToInt(Integer::intValue).summaryStatistics();
		assertThat(all.getCount()).isEqualTo(8);
		return "%.3f to %.3f times the mean".formatted(all.getMin() / all.getAverage(),
				all.getMax() / all.getAverage());
	}

	/** One partition with records of a kilobyte. */
	private static String backlog(int records) {
		String topic = Broker.newTopic("backlog", 1);
		Broker.sendAll(IntStream.range(0, records)
			.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes("x".repeat(1024)))));
		return topic;
	}

	private static String queue(String id, String topic, String url) {
		return "  %s: { group: %s, push: { topics: %s, url: '%s' } }\n".formatted(id, topic + id, topic, url);
	}

	private void write(Stream<String> queues) throws IOException {
		ProxyJar.write(this.folder, "spring.kafka.bootstrap-servers: " + Broker.bootstrap()
				+ "\nkafka-queue.listeners:\n" + queues.collect(Collectors.joining()));
	}

	private static Map<String, Integer> ask(Receiver services, String path) throws IOException {
		try (InputStream answer = URI.create("http://" + services.address() + "/" + path).toURL().openStream()) {
			return JsonMapper.shared().readerForMapOf(Integer.class).readValue(answer);
		}
	}

	private static void print(String measured, String result) {
		String line = "| " + measured + " | " + result + " |";
		LoggerFactory.getLogger(ProxyBenchmark.class).info(line);
		((ThrowingSupplier<Path>) () -> Files.writeString(Path.of("target/proxy.txt"), line + "\n",
				StandardOpenOption.CREATE, StandardOpenOption.APPEND))
			.get();
	}

}
