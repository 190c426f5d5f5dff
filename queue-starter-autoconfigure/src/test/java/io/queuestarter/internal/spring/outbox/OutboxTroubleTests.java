package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A trouble holds only its own rows. Each trouble lasts until the other rows have
 * arrived. The log has the time that they took, which no test judges.
 */
@Tag("slow")
class OutboxTroubleTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxTroubleTests.class);

	private final String url = Database.postgres();

	@Test
	@Variant(of = "rowsThatCannotBeDeletedAreNotSentAgain")
	void rowsOfAnInstanceWithoutKafkaAreSentByTheOtherInTheirOrder() {
		try (Relay network = new Relay();
				Cluster cluster = Cluster.behind(network, "PLAINTEXT", Map.of());
				OutboxApp lost = start(network.bootstrap())) {
			String topic = cluster.newTopic("orders", 3);
			lost.commit((outbox) -> outbox.send(topic, "0", "0"));
			awaitRows(lost, topic, 0);
			try (OutboxApp other = start(cluster.bootstrap())) {
				network.stall();
				List<Long> commits = new ArrayList<>(List.of(System.currentTimeMillis()));
				ProcessTrial.eventually().pollInterval(Duration.ofMillis(Effort.of(200, 10))).until(() -> {
					lost.commit((outbox) -> outbox.send(topic, "" + commits.size() % 7, "" + commits.size()));
					commits.add(System.currentTimeMillis());
					return commits.size() > Effort.of(20, 3_000);
				});
				awaitRows(other, topic, 0);

				List<ConsumerRecord<byte[], byte[]>> records = Broker.records(cluster.bootstrap(), topic);
				assertThat(records.stream().map(OutboxTroubleTests::numberOf).distinct()).hasSameSizeAs(commits);
				assertThat(records.stream()
					.map(OutboxTroubleTests::numberOf)
					.distinct()
					.collect(Collectors.groupingBy((number) -> number % 7)))
					.allSatisfy((key, numbers) -> assertThat(numbers).isSorted());
				LOGGER.info("Without Kafka on one instance, the latest row took {} ms",
						records.stream()
							.mapToLong((record) -> record.timestamp() - commits.get(numberOf(record)))
							.max()
							.orElseThrow());
				network.heal();
			}
		}
	}

	/** The waiting rows are larger than the producer's memory. */
	@Test
	@Variant(of = "rowsThatCannotBeDeletedAreNotSentAgain")
	void partitionWithoutALeaderHoldsNoOtherTopicOrPartition() {
		int count = Effort.of(1_200, 10_000);
		try (Cluster cluster = Cluster.of(2, Map.of()); OutboxApp app = start(cluster.bootstrap())) {
			cluster
				.ask((admin) -> admin.createTopics(List.of(new NewTopic("split", Map.of(0, List.of(0), 1, List.of(1))),
						new NewTopic("healthy", Map.of(0, List.of(0)))))
					.all());
			app.commit((outbox) -> Stream.of("split", "healthy").forEach((topic) -> outbox.send(topic, "first")));
			awaitRows(app, "split", 0);
			cluster.stop(1);

			app.commit((outbox) -> keysOf(1).limit(count)
				.forEach((key) -> outbox.send("split", key, new byte[36_000_000 / count])));
			Map<String, Long> longest = new TreeMap<>();
			keysOf(0).limit(Effort.of(2, 60)).forEach((key) -> Stream.of("healthy", "split").forEach((topic) -> {
				app.commit((outbox) -> outbox.send(topic, key, "passes"));
				longest.merge(topic, awaitRows(app, topic, topic.equals("split") ? count : 0), Math::max);
			}));

			LOGGER.info("Beside a partition without a leader, the latest rows took {} ms", longest);
			ProcessTrial.eventually()
				.untilAsserted(() -> assertThat(app.jdbc()
					.queryForList("SELECT DISTINCT last_error FROM kafka_queue_outbox WHERE last_error IS NOT NULL",
							String.class))
					.anyMatch((error) -> error.contains("'split-1' are not acknowledged")));
			cluster.start(1);
			awaitRows(app, "split", 0);
			assertThat(cluster.records("split")).isGreaterThan(count + 2);
		}
	}

	@Test
	void rowsThatCannotBeDeletedAreNotSentAgain() {
		String topic = Broker.newTopic("orders", 1);
		try (OutboxApp app = start(Broker.bootstrap())) {
			app.jdbc()
				.execute(
						"""
								CREATE SEQUENCE tries;
								CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
								AS 'BEGIN IF nextval(''tries'') < 3 THEN RAISE insufficient_privilege; END IF; RETURN OLD; END';
								CREATE TRIGGER refuse BEFORE DELETE ON kafka_queue_outbox FOR EACH ROW EXECUTE FUNCTION refuse()""");

			app.commit((outbox) -> outbox.send(topic, "once"));

			assertThat(app.sentTo(topic)).containsExactly("once");
		}
	}

	@Test
	void rowsAreSentAfterAllConnectionsOfThePoolHaveGoneSilent() {
		String topic = Broker.newTopic("orders", 1);
		try (Relay network = new Relay(); OutboxApp writer = start(Broker.bootstrap())) {
			network.to(Database.portOf(this.url));
			writer.app().bean(OutboxRelay.class).stop();
			try (OutboxApp app = new OutboxApp(OutboxApp.on(Database.through(network.port(), this.url)).start())) {
				QueueApp.eventually()
					.until(() -> app.app()
						.bean(HikariDataSource.class)
						.getHikariPoolMXBean()
						.getTotalConnections() == 10);
				app.commit((outbox) -> outbox.send(topic, "before"));
				app.sentTo(topic);

				network.forget();
				writer.commit((outbox) -> outbox.send(topic, "after"));

				LOGGER.info("After the database had gone silent, the row took {} ms", awaitRows(writer, topic, 0));
				assertThat(OutboxApp.valuesOf(topic)).containsExactly("before", "after");
			}
		}
	}

	@Test
	@Variant(of = "RelayConnectionTests#withoutNewRowsItIsKeptForAQuarterOfTheWait")
	void relayKeepsUpWhileManyThreadsQueueForThePool() {
		String topic = Broker.newTopic("orders", 1);
		ExecutorService threads = Executors.newCachedThreadPool();
		AtomicInteger sent = new AtomicInteger();
		try (OutboxApp app = start(Broker.bootstrap())) {
			IntStream.range(0, 200).mapToObj((thread) -> threads.submit(() -> {
				while (sent.incrementAndGet() <= 15_000) {
					app.commit((outbox) -> {
						outbox.send(topic, UUID.randomUUID().toString(), "order");
						app.jdbc().execute("SELECT pg_sleep(0.015)");
					});
				}
			})).toList().forEach(Broker::await);

			int waiting = app.rowsOf(topic);
			LOGGER.info("After the last of 15,000 commits, {} rows waited", waiting);
			assertThat(waiting).isLessThan(5_000);
			assertThat(app.sentTo(topic)).hasSize(15_000);
		}
		finally {
			threads.shutdownNow();
		}
	}

	private OutboxApp start(String brokers) {
		return new OutboxApp(OutboxApp.on(this.url).with("spring.kafka.bootstrap-servers", brokers).start());
	}

	/** Returns the milliseconds that it has waited. */
	private static long awaitRows(OutboxApp app, String topic, int count) {
		long start = System.nanoTime();
		ProcessTrial.eventually().until(() -> app.rowsOf(topic) == count);
		return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
	}

	private static Stream<String> keysOf(int partition) {
		return Stream.iterate(0, (number) -> number + 1)
			.map(String::valueOf)
			.filter((key) -> Utils.toPositive(Utils.murmur2(Broker.bytes(key))) % 2 == partition);
	}

	private static int numberOf(ConsumerRecord<byte[], byte[]> record) {
		return Integer.parseInt(new String(record.value(), StandardCharsets.UTF_8));
	}

}
