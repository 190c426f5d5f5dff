package io.queuestarter.push;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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
		String topic = backlog(50_000);
		try (Receiver services = Receiver.node("services.mjs")) {
			Stream<String> healthy = IntStream.range(2, QUEUES)
				.mapToObj((number) -> queue("q" + number, topic, "http://" + services.address() + "/q" + number));
			write(Stream.concat(healthy, Stream.of(queue("slow", topic, "http://" + services.address() + "/slow"),
					queue("dead", topic, "http://127.0.0.1:" + ask(services, "ports").get("dead")))));
			try (ProxyJar proxy = new ProxyJar(this.folder, JVM)) {
				print(proxy.awaitLine("Started QueueProxy").replaceFirst(".*Started", "Started"));
				Thread.sleep(WARM_UP.toMillis());
				List<Double> ratios = new ArrayList<>();
				double before = rate(services, "off");
				for (int round = 1; round <= ROUNDS; round++) {
					double troubled = rate(services, "on");
					double after = rate(services, "off");
					ratios.add(2 * troubled / (before + after));
					print("Round %d of %d, records a second of the other 198: %.0f, with trouble %.0f, %.0f"
						.formatted(round, ROUNDS, before, troubled, after));
					before = after;
				}
				print("With trouble / without: "
						+ ratios.stream().mapToDouble(Double::doubleValue).summaryStatistics());
				String scrape = "";
				for (int count = 0; count < 3; count++) {
					long start = System.nanoTime();
					scrape = proxy.actuator().get("prometheus").body();
					print("Scrape of %d KB in %d ms".formatted(scrape.length() / 1024,
							TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start)));
				}
				scrape.lines()
					.filter((line) -> line
						.matches("(jvm_gc_live_data_size|jvm_gc_overhead|jvm_threads_live|process_files_open).*"))
					.forEach(ProxyBenchmark::print);
				assertThat(proxy.isAlive()).isTrue();
			}
		}
	}

	private static double rate(Receiver services, String trouble) throws Exception {
		ask(services, "trouble/" + trouble);
		Thread.sleep(CHANGE.toMillis());
		ask(services, "counts");
		long start = System.nanoTime();
		Thread.sleep(WATCH.toMillis());
		Map<String, Integer> counts = ask(services, "counts");
		counts.keySet().removeAll(List.of("dead", "slow"));
		assertThat(counts).as("queues that deliver").hasSize(QUEUES - 2);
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
				print("HTTP through a balancer: " + spread(ask(services, "counts").values().stream()));
				print("gRPC to eight addresses: " + spread(grpc.stream().map((service) -> service.calls().size())));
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

	private static void print(String line) {
		LoggerFactory.getLogger(ProxyBenchmark.class).info(line);
		((ThrowingSupplier<Path>) () -> Files.writeString(Path.of("target/proxy.txt"), line + "\n",
				StandardOpenOption.CREATE, StandardOpenOption.APPEND))
			.get();
	}

}
