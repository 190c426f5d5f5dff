package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.Assert;

import io.queuestarter.benchmarks.compare.BacklogCase.Work;

/**
 * Starts a {@link BacklogApplication}, gives it a backlog, and sends it requests at a
 * fixed rate until the backlog is finished or the time is up.
 */
final class BacklogRun {

	private static final long INTERVAL_MILLIS = 200;

	private static final long START_MILLIS = 180_000;

	private static final int WARM_UP_REQUESTS = 10;

	private static final String WEB = "/bookings";

	private static final String PROBE = "/actuator/health/liveness";

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final BacklogCase backlog;

	private final boolean isQueue;

	private final Setup setup;

	private final String first;

	private final String second;

	private final int records;

	private final JdbcTemplate jdbc;

	private final BacklogEvents events;

	private final Latencies web = new Latencies();

	private final Latencies probes = new Latencies();

	private final Latencies others = new Latencies();

	private long port;

	BacklogRun(BacklogCase backlog, boolean isQueue, Setup setup) {
		this.backlog = backlog;
		this.isQueue = isQueue;
		this.setup = setup;
		this.first = "backlog-" + backlog.name() + (isQueue ? "-queue" : "-listener");
		this.second = this.first + "-second";
		this.records = backlog.records() / (setup.isShort() ? 10 : 1);
		this.jdbc = new JdbcTemplate(setup.database().getPostgresDatabase());
		this.events = new BacklogEvents(Path.of(this.first + ".events").toAbsolutePath());
	}

	Figures measure() throws Exception {
		this.jdbc.execute(
				"DROP TABLE IF EXISTS booking, audit; CREATE TABLE booking (id TEXT); CREATE TABLE audit (id TEXT)");
		this.setup.cluster().create(this.first, this.backlog.partitions());
		this.setup.cluster().create(this.second, this.backlog.partitions());
		Files.writeString(this.events.file(), "");
		Path log = Path.of(this.first + ".log").toAbsolutePath();
		Process process = new ProcessBuilder(command()).redirectErrorStream(true).redirectOutput(log.toFile()).start();
		try (KafkaProducer<byte[], byte[]> producer = this.setup.cluster().producer()) {
			if (!isSplit()) {
				// Warms the second listener up.
				send(producer, this.second, 0, 0);
			}
			Assert.state(await(START_MILLIS, () -> !process.isAlive() || isReady()) && process.isAlive(),
					"The application did not start; see " + log);
			warmUp();
			Figures figures = drain(producer);
			await(Latencies.LIMIT_MILLIS, this::isAllAnswered);
			Assert.state(process.isAlive(), "The application has ended; see " + log);
			return figures;
		}
		finally {
			process.destroyForcibly().waitFor();
		}
	}

	/** In so short a run, the optimizing compiler would compete for the processors. */
	private List<String> command() {
		String home = System.getProperty("java.home");
		return List.of(Path.of(home, "bin", "java").toString(), "-Xmx512m", "-XX:TieredStopAtLevel=1", "-classpath",
				System.getProperty("java.class.path"), BacklogApplication.class.getName(),
				"--spring.main.sources=" + BacklogApplication.listeners(this.backlog.work(), this.isQueue).getName(),
				"--work=" + this.backlog.work(), "--rounds=" + this.setup.rounds(), "--events=" + this.events.file(),
				"--first=" + this.first, "--second=" + this.second, "--server.address=127.0.0.1", "--server.port=0",
				"--logging.level.io.queuestarter=info", "--spring.threads.virtual.enabled=" + this.backlog.isVirtual(),
				"--spring.datasource.url=" + this.setup.database().getJdbcUrl("postgres", "postgres"),
				"--spring.kafka.bootstrap-servers=" + this.setup.cluster().address(),
				"--spring.kafka.consumer.auto-offset-reset=earliest", "--kafka-queue.enabled=" + this.isQueue,
				"--spring.kafka.listener.concurrency=" + members());
	}

	private int members() {
		return this.isQueue ? 1 : this.backlog.partitions();
	}

	/** Whether the second listener has half of the backlog. */
	private boolean isSplit() {
		return this.backlog.work() == Work.TWO_QUEUES;
	}

	private boolean isReady() throws IOException {
		return !this.events.of(BacklogEvents.PORT).isEmpty() && Stream.of(this.first, this.second)
			.allMatch((group) -> this.setup.cluster().busyMembers(group) >= members());
	}

	private void warmUp() throws IOException, InterruptedException {
		this.port = this.events.of(BacklogEvents.PORT).firstKey();
		for (int round = 0; round < WARM_UP_REQUESTS; round++) {
			for (String path : List.of(WEB, PROBE)) {
				int status = HTTP.send(request(path, START_MILLIS), HttpResponse.BodyHandlers.discarding())
					.statusCode();
				Assert.state(status == 200, path + " has answered " + status);
			}
		}
	}

	private Figures drain(KafkaProducer<byte[], byte[]> producer) throws IOException, InterruptedException {
		for (int number = 0; number < this.records; number++) {
			send(producer, (isSplit() && number >= this.records / 2) ? this.second : this.first,
					number % this.backlog.partitions(), number);
		}
		producer.flush();
		long start = System.currentTimeMillis();
		long due = start;
		do {
			ask(WEB, due, this.web);
			ask(PROBE, due, this.probes);
			if (!isSplit()) {
				this.others.sent(due);
				send(producer, this.second, 0, due);
			}
			due += INTERVAL_MILLIS;
			TimeUnit.MILLISECONDS.sleep(due - System.currentTimeMillis());
		}
		while (due < start + 1_000L * this.backlog.seconds() && !isFinished());
		return figures();
	}

	/** A transactional listener commits and audits after its method has returned. */
	private boolean isFinished() throws IOException {
		return this.events.of(BacklogEvents.FINISHED).size() == this.records
				&& (!isSplit() || count("COUNT(DISTINCT id) FROM audit") == this.records);
	}

	private Figures figures() throws IOException {
		long now = System.currentTimeMillis();
		NavigableMap<Long, Long> started = this.events.of(BacklogEvents.STARTED);
		Collection<Long> finished = this.events.of(BacklogEvents.FINISHED).values();
		long end = (finished.size() == this.records) ? Collections.max(finished) : now;
		double rate = started.isEmpty() ? 0 : 1e3 * finished.size() / (end - Collections.min(started.values()));
		return new Figures(this.web, this.probes, this.others, this.records, finished.size(), rate,
				started.isEmpty() ? 0 : started.lastKey(), count("COUNT(DISTINCT id) FROM booking"),
				count("COUNT(DISTINCT id) FROM audit"), count("COUNT(*) - COUNT(DISTINCT id) FROM booking")
						+ count("COUNT(*) - COUNT(DISTINCT id) FROM audit"));
	}

	private long count(String query) {
		return Objects.requireNonNull(this.jdbc.queryForObject("SELECT " + query, Long.class));
	}

	private boolean isAllAnswered() throws IOException {
		this.events.of(BacklogEvents.OTHER).forEach(this.others::answered);
		return this.web.unanswered() + this.probes.unanswered() + this.others.unanswered() == 0;
	}

	private void ask(String path, long dueMillis, Latencies latencies) {
		latencies.sent(dueMillis);
		Future<?> unused = HTTP.sendAsync(request(path, Latencies.LIMIT_MILLIS), HttpResponse.BodyHandlers.discarding())
			.thenAccept((response) -> {
				if (response.statusCode() == 200) {
					latencies.answered(dueMillis, System.currentTimeMillis());
				}
			});
	}

	private HttpRequest request(String path, long timeoutMillis) {
		return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + this.port + path))
			.timeout(Duration.ofMillis(timeoutMillis))
			.build();
	}

	private static void send(KafkaProducer<byte[], byte[]> producer, String topic, int partition, long number) {
		Future<?> unused = producer
			.send(new ProducerRecord<>(topic, partition, null, Long.toString(number).getBytes(StandardCharsets.UTF_8)));
	}

	private static boolean await(long millis, Callable<Boolean> condition) throws Exception {
		long end = System.currentTimeMillis() + millis;
		while (!condition.call()) {
			if (System.currentTimeMillis() >= end) {
				return false;
			}
			Thread.sleep(INTERVAL_MILLIS);
		}
		return true;
	}

	/** What all runs share. The rounds are those of a {@link Computation}. */
	record Setup(Cluster cluster, EmbeddedPostgres database, long rounds, boolean isShort) {
	}

	/** The result. The peak is the highest number of parallel calls. */
	record Figures(Latencies web, Latencies probes, Latencies others, int records, int finished, double rate, long peak,
			long booked, long audited, long twice) {
	}

}
