package io.queuestarter.internal.spring.inbox;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.search.SearchSettings;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.PaymentWorker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances charge payments at a provider and book them in PostgreSQL, while they are
 * killed, the database is restarted, and dead letters are merged.
 */
@Tag("slow")
class PaymentTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(PaymentTests.class);

	private static final int PARTITIONS = 4;

	private static final int PAYMENTS = Effort.of(4000, 20_000);

	private static final int KILLS = Effort.of(5, 20);

	private static final int INSTANCES = 2;

	private static final int RESTARTS = Effort.of(1, 5);

	private final KafkaCluster cluster = Broker.cluster(Map.of());

	@AutoClose
	private final DeadLetterBrowser browser = new DeadLetterBrowser((own) -> LetterScanner.open(own, System::nanoTime),
			new SearchSettings(1, Duration.ofSeconds(10), 1), System::nanoTime);

	/** The run without an inbox only shows that the faults cause duplicates. */
	static Stream<Boolean> withAndWithoutAnInbox() {
		return Stream.of(true, false).limit(Effort.of(1, 2));
	}

	@ParameterizedTest
	@MethodSource("withAndWithoutAnInbox")
	@Variant(of = "SecondCopyTests#orderIsChargedOrFailedUntilItIsMergedOrCorrected")
	void eachPaymentIsChargedAndBookedOnceWithAnInboxAndTheIdentityAsKey(boolean once, @TempDir Path folder)
			throws IOException {
		SplittableRandom random = Seeds.random("payments");
		String topic = Broker.newTopic("payments", PARTITIONS);
		Broker.createTopic(topic + "-dlq", PARTITIONS, Map.of());
		List<ChildJvm> workers = new ArrayList<>();
		try (Database.Server server = new Database.Server(folder.resolve("data")); Provider provider = new Provider()) {
			JdbcTemplate jdbc = new JdbcTemplate(server.dataSource());
			jdbc.execute("CREATE TABLE bookings (payment VARCHAR(20))");
			for (int worker = 0; worker < INSTANCES; worker++) {
				workers.add(start(topic, server, provider, once, folder));
			}
			for (int fault = 0; fault < KILLS; fault++) {
				for (int payment = 0; payment < PAYMENTS / KILLS; payment++) {
					Broker.send(topic, null, Integer.toString(fault * (PAYMENTS / KILLS) + payment));
				}
				// The kill must hit an instance that works, not one that still starts.
				int due = (int) ((fault + random.nextDouble(0.1, 0.5)) * PAYMENTS / KILLS);
				await(() -> provider.requests.get() > due);
				workers.remove(0).kill();
				if (fault < RESTARTS) {
					server.restart();
				}
				provider.repaired = fault >= KILLS / 2;
				workers.add(start(topic, server, provider, once, folder));
			}

			await(() -> isDone(topic));
			if (once) {
				mergeAsAnotherGroup(topic);
				await(() -> isDone(topic));
				workers.forEach(ChildJvm::kill);
				resetOffsets(topic);
				workers.add(start(topic, server, provider, once, folder));
				await(() -> isDone(topic));
			}

			List<Long> bookings = jdbc.queryForList("SELECT count(*) FROM bookings GROUP BY payment", Long.class)
				.stream()
				.map(Objects::requireNonNull)
				.toList();
			long booked = bookings.stream().mapToLong(Long::longValue).sum();
			long charged = provider.charges.values().stream().mapToLong(AtomicInteger::get).sum();
			LOGGER.info("{} payments: {} booked, {} charged, {} requests, {} an inbox", PAYMENTS, booked, charged,
					provider.requests, once ? "with" : "without");
			assertThat(bookings).as("nothing is lost").hasSize(PAYMENTS);
			assertThat(provider.charges).hasSize(PAYMENTS);
			if (once) {
				assertThat(List.of(booked, charged)).containsOnly((long) PAYMENTS);
			}
			else {
				assertThat(List.of(booked, charged)).allMatch((count) -> count > PAYMENTS);
			}
		}
		finally {
			workers.forEach(ChildJvm::close);
		}
	}

	private static ChildJvm start(String topic, Database.Server server, Provider provider, boolean once, Path folder) {
		return PaymentWorker.start(topic, server.url(), provider.port(), once, folder.resolve("worker.log"));
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofMillis(200)).until(condition);
	}

	private static long ends(String topic) {
		long sum = 0;
		for (int partition = 0; partition < PARTITIONS; partition++) {
			sum += Broker.end(new TopicPartition(topic, partition));
		}
		return sum;
	}

	private boolean isDone(String topic) {
		SourceOverview letters = this.browser
			.overview(List.of(new LetterSource(ReadAccess.toOwnTopics(this.cluster), Set.of(topic + "-dlq"), topic,
					"payments", topic::equals)), false)
			.get(0);
		return Broker.committedSum(topic, topic) == ends(topic) && letters.error() == null && !letters.isCounting()
				&& letters.depth() == 0;
	}

	private static void mergeAsAnotherGroup(String topic) {
		try (QueueApp mail = QueueApp.of(Mail.class).with("topic", topic).start()) {
			await(() -> Broker.committedSum(topic + "-mail", topic) == ends(topic));
			assertThat(Charges.runJob(mail, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(PAYMENTS / 10);
		}
	}

	private void resetOffsets(String topic) {
		await(() -> this.cluster.groups().members(topic).isEmpty());
		this.cluster.groups()
			.commit(topic,
					IntStream.range(0, PARTITIONS)
						.boxed()
						.collect(Collectors.toMap((partition) -> new TopicPartition(topic, partition),
								(partition) -> new OffsetAndMetadata(0))));
	}

	static class Mail {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}-mail")
		void send(String payment, QueueContext context) {
			if (payment.endsWith("3") && context.mergeCount() == 0) {
				context.reject("No address");
			}
		}

	}

	/**
	 * Charges once per idempotency key. Refuses every 50th payment until it is repaired.
	 */
	private static final class Provider implements AutoCloseable {

		final Map<String, AtomicInteger> charges = new ConcurrentHashMap<>();

		final AtomicInteger requests = new AtomicInteger();

		volatile boolean repaired;

		private final Set<String> keys = ConcurrentHashMap.newKeySet();

		private final HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 0), 100);

		Provider() throws IOException {
			this.server.setExecutor(Executors.newCachedThreadPool());
			this.server.createContext("/", this::charge);
			this.server.start();
		}

		int port() {
			return this.server.getAddress().getPort();
		}

		private void charge(HttpExchange request) throws IOException {
			this.requests.incrementAndGet();
			String payment = new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
			boolean refused = Integer.parseInt(payment) % 50 == 7 && !this.repaired;
			if (!refused && this.keys.add(request.getRequestHeaders().getFirst("Idempotency-Key"))) {
				this.charges.computeIfAbsent(payment, (first) -> new AtomicInteger()).incrementAndGet();
			}
			request.sendResponseHeaders(refused ? 422 : 200, -1);
			request.close();
		}

		@Override
		public void close() {
			this.server.stop(0);
		}

	}

}
