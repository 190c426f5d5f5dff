package io.queuestarter.internal.spring.outbox;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures the outbox on PostgreSQL, with the broker in another process. It is here for
 * the database, and is no test; the page on benchmarks has its command. One service has
 * an empty table, one has a million future rows, and one has a transaction that stays
 * open. They take turns, so that a change of the machine hits both.
 */
public class OutboxBenchmark {

	private static final int ROUNDS = 6;

	private static final int WRITERS = 8;

	private static final int PER_SECOND = 100;

	private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

	private static final long OPEN_NANOS = TimeUnit.MINUTES.toNanos(10);

	private static final Map<String, String> LABELS = Map.of("empty", "empty table", "filled", "filled table", "open",
			"open transaction");

	private static final String PADDING = " " + "x".repeat(200);

	private static final Path RESULTS = Path.of("target", "outbox.txt");

	@Test
	void measure(@TempDir Path folder) throws IOException {
		Files.deleteIfExists(RESULTS);
		// An open transaction also keeps deleted rows in other databases of its server.
		try (BrokerProcess broker = BrokerProcess.start(folder);
				EmbeddedPostgres server = startServer();
				EmbeddedPostgres other = startServer()) {
			for (String name : List.of("empty", "filled", "open")) {
				broker.createTopic(name, 4);
				new JdbcTemplate(server.getPostgresDatabase()).execute("CREATE DATABASE " + name);
			}
			try (ChildJvm services = ChildJvm.start(
					List.of("-XX:TieredStopAtLevel=4", "-cp", System.getProperty("java.class.path"),
							OutboxBenchmark.class.getName(), broker.bootstrap(), server.getJdbcUrl("postgres", "empty"),
							server.getJdbcUrl("postgres", "filled"), other.getJdbcUrl("postgres", "postgres")),
					Path.of("target", "outbox.log"))) {
				Awaitility.await().atMost(Duration.ofMinutes(20)).until(() -> !services.isAlive());
			}
		}
		assertThat(RESULTS).content().hasLineCount(7);
	}

	/** The library's defaults would leave out the flush of each commit. */
	private static EmbeddedPostgres startServer() throws IOException {
		return EmbeddedPostgres.builder()
			.setServerConfig("synchronous_commit", "on")
			.setServerConfig("fsync", "on")
			.start();
	}

	/** Runs the services in a heap of 256 MB. */
	public static void main(String[] args) throws IOException, SQLException {
		ChildJvm.endWithParent();
		try (OutboxApp empty = start("empty", args[0], args[1]);
				OutboxApp filled = start("filled", args[0], args[2]);
				OutboxApp open = start("open", args[0], args[3]);
				Connection transaction = DriverManager.getConnection(args[3])) {
			transaction.setAutoCommit(false);
			transaction.createStatement()
				.execute("INSERT INTO kafka_queue_outbox (id, service) VALUES ('uncommitted', '')");
			long opened = System.nanoTime();
			filled.jdbc()
				.update("INSERT INTO kafka_queue_outbox (id, service, topic, name, due_at, send_at, bytes, payload) "
						+ "SELECT 'n' || md5(n::text), 'application', 'filled', n, 9e12 + n, 9e12 + n, 400, ? FROM generate_series(1, 1000000) n",
						(Object) Broker.bytes(PADDING));
			filled.jdbc().execute("CHECKPOINT");
			Map<String, OutboxApp> services = new TreeMap<>(Map.of("empty", empty, "filled", filled, "open", open));
			compareRates(services, opened);
			compareDelays(services);
		}
	}

	private static OutboxApp start(String topic, String broker, String url) {
		return new OutboxApp(OutboxApp.on(url, Arrivals.class)
			.with("topic", topic)
			.with("spring.kafka.bootstrap-servers", broker)
			.with("spring.kafka.consumer.fetch-max-wait", "500ms")
			.start());
	}

	/** The last rounds count, which end when the transaction is ten minutes old. */
	private static void compareRates(Map<String, OutboxApp> services, long opened) throws IOException {
		Map<String, List<Flood>> floods = new TreeMap<>();
		for (int round = 0; round < 2 * ROUNDS || System.nanoTime() - opened < OPEN_NANOS; round++) {
			services.forEach(
					(topic, app) -> floods.computeIfAbsent(topic, (first) -> new ArrayList<>()).add(flood(topic, app)));
		}
		for (String topic : floods.keySet()) {
			List<Flood> measured = floods.get(topic).stream().skip(floods.get(topic).size() - ROUNDS).toList();
			DoubleSummaryStatistics rates = measured.stream().mapToDouble(Flood::perSecond).summaryStatistics();
			print("%d writers, %s | %,.0f records a second (%,.0f to %,.0f); no record later than %d ms", WRITERS,
					LABELS.get(topic), rates.getAverage(), rates.getMin(), rates.getMax(),
					measured.stream().mapToLong(Flood::longestNanos).max().orElseThrow() / 1_000_000);
		}
	}

	private static Flood flood(String topic, OutboxApp app) {
		ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
		AtomicInteger sent = new AtomicInteger();
		long start = System.nanoTime();
		IntStream.range(0, WRITERS).mapToObj((writer) -> writers.submit(() -> {
			while (System.nanoTime() - start < ROUND_NANOS) {
				app.commit(
						(outbox) -> outbox.send(topic, "order-" + sent.incrementAndGet(), System.nanoTime() + PADDING));
			}
		})).toList().forEach(Broker::await);
		writers.shutdown();
		List<Long> delays = app.app().bean(Arrivals.class).take(sent.get());
		return new Flood(sent.get() * 1e9 / (System.nanoTime() - start), Collections.max(delays));
	}

	/** The time of the outbox includes its insert and commit. */
	private static void compareDelays(Map<String, OutboxApp> services) throws IOException {
		Map<String, List<Long>> delays = new TreeMap<>();
		OutboxApp direct = services.get("empty");
		for (int round = 0; round <= ROUNDS; round++) {
			delays.computeIfAbsent("direct send", (first) -> new ArrayList<>())
				.addAll(trickle(direct, (value) -> direct.app().bean(QueueTemplate.class).send("empty", value)));
			services.forEach((topic, app) -> delays.computeIfAbsent(LABELS.get(topic), (first) -> new ArrayList<>())
				.addAll(trickle(app, (value) -> app.commit((outbox) -> outbox.send(topic, value)))));
			if (round == 0) {
				delays.clear();
			}
		}
		for (String way : delays.keySet()) {
			List<Long> sorted = delays.get(way).stream().sorted().toList();
			print("time to the handler, %s | median %.1f ms, p99 %.1f ms", way, sorted.get(sorted.size() / 2) / 1e6,
					sorted.get(sorted.size() * 99 / 100) / 1e6);
		}
	}

	private static List<Long> trickle(OutboxApp app, Consumer<String> send) {
		long start = System.nanoTime();
		int count = 0;
		for (long due = start; due - start < ROUND_NANOS; due += 1_000_000_000 / PER_SECOND) {
			LockSupport.parkNanos(due - System.nanoTime());
			send.accept(System.nanoTime() + PADDING);
			count++;
		}
		return app.app().bean(Arrivals.class).take(count);
	}

	private static void print(String format, Object... arguments) throws IOException {
		Files.writeString(RESULTS, "| " + String.format(Locale.ROOT, format, arguments) + " |\n",
				StandardOpenOption.CREATE, StandardOpenOption.APPEND);
	}

	private record Flood(double perSecond, long longestNanos) {

	}

	static class Arrivals {

		private final BlockingQueue<Long> delays = new LinkedBlockingQueue<>();

		@QueueListener(topics = "${topic}", groupId = "${topic}")
		void arrived(String value) {
			this.delays.add(System.nanoTime() - Long.parseLong(value, 0, value.indexOf(' '), 10));
		}

		List<Long> take(int count) {
			QueueApp.eventually().until(() -> this.delays.size() == count);
			List<Long> taken = new ArrayList<>();
			this.delays.drainTo(taken);
			return taken;
		}

	}

}
