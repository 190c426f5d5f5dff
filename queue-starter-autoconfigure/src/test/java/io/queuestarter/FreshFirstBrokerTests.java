package io.queuestarter;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.spring.push.HttpService;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Deliveries;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** New records pass a backlog on real brokers. The rules are tested in the simulation. */
@Tag("slow")
class FreshFirstBrokerTests {

	private static final String KEYS = "kafka-queue.defaults.";

	private static final String QUEUE = "queues/" + Charges.ID;

	private static final int BACKLOG = Effort.of(4_000, 40_000);

	@ParameterizedTest
	@Cases(value = "consumer", variants = "classic")
	void operatorSwitchesItForTheGroup(String protocol) {
		RigService service = RigService.on(CompanyRig.standard(), Map.of("retention.ms", "86400000")).grantAll();
		service.send("old", BACKLOG, FreshFirstBrokerTests::aged);
		Supplier<QueueApp> start = () -> Checkout.exposed(service.app(Checkout.class))
			.with(KEYS + "dispatch.rate.records", 20)
			.with("spring.kafka.consumer.heartbeat-interval", protocol.equals("classic") ? "500ms" : "")
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.start();
		try (QueueApp first = start.get()) {
			Http http = Http.actuator(first);
			Collection<String> ofSecond;
			try (QueueApp second = start.get()) {
				ofSecond = second.bean(Checkout.class).processed;
				RigService.patiently().until(() -> !ofSecond.isEmpty());
				assertThat(set(http, "fresh-first", "on").at("/command/carriedOut")).isEqualTo("true");
				RigService.patiently()
					.until(() -> Long.parseLong(http.get(QUEUE).at("/summary/all/load/freshFirst/backlog")) > BACKLOG
							* 3 / 4);
				service.send("new", 20);
				RigService.patiently().until(() -> count("new", first.bean(Checkout.class).processed, ofSecond) == 20);
				requireNotRead(http, service.name());
			}

			service.send("next", 20);
			RigService.patiently().until(() -> count("next", first.bean(Checkout.class).processed) == 20);
			assertThat(count("old", first.bean(Checkout.class).processed, ofSecond)).isLessThan(BACKLOG / 2);
			assertThat(first.queue(Charges.ID).figures().freshFirst().backlog()).isGreaterThan(BACKLOG / 3);
			set(http, "fresh-first", "off");
			set(http, "rate", "100000");
			service.awaitCommitted(BACKLOG + 40);
			assertThat(Stream.concat(first.bean(Checkout.class).processed.stream(), ofSecond.stream()))
				.hasSize(BACKLOG + 40)
				.doesNotHaveDuplicates();
			assertThat(Charges.findings(first))
				.noneMatch((finding) -> finding.startsWith("STATE_") || finding.startsWith("RETENTION"));
		}
	}

	/** One of the two partitions belongs to the other instance. */
	private static void requireNotRead(Http http, String topic) {
		for (int partition = 0; partition < RigService.PARTITIONS; partition++) {
			String record = topic + "-" + partition + "@" + (BACKLOG / 2 - 10);
			assertThat(http.post(QUEUE, Map.of("action", "skip", "target", record, "reason", "INC-7")).at("/status"))
				.isEqualTo("404");
			assertThat(http.get("queuesearch/charges?key=old" + (BACKLOG - 20 + partition)).body())
				.contains("NOT_READ");
		}
	}

	@Test
	void operatorIsToldWhyItCannotBeSwitchedOn() {
		try (QueueApp app = Checkout.app(Broker.newTopic("ordered", 1)).with(KEYS + "ordering", "key").start()) {
			assertThat(set(Http.actuator(app), "fresh-first", "on").at("/detail")).contains("ordering or a delay");
		}
		try (QueueApp app = Checkout.app(Broker.newTopic("unordered", 1)).start()) {
			assertThat(Stream.of("60", "0s", "1y", "sometimes"))
				.allMatch((value) -> set(Http.actuator(app), "fresh-first", value).status() == 400);
			assertThat(set(Http.actuator(app), "fresh-first", "5 min").at("/limits/3/value")).isEqualTo("PT5M");
		}
	}

	@Test
	@Variant(of = "pushedBacklogGoesFirstNearItsRetentionAndLossesAreCounted")
	void inboxAndBatchesWorkBehindTransactions() {
		String topic = Broker.newTopic("booked", 1);
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "transactional.id", topic), new StringSerializer(),
				new StringSerializer())) {
			producer.initTransactions();
			for (int round = 0; round < 8; round++) {
				producer.beginTransaction();
				for (int number = 0; number < 500; number++) {
					producer.send(aged(new ProducerRecord<>(topic, "old" + round + "-" + number)));
				}
				producer.flush();
				if (round % 2 == 0) {
					producer.commitTransaction();
				}
				else {
					producer.abortTransaction();
				}
			}
		}
		try (QueueApp app = QueueApp.of(Database.Beans.class, Booking.class)
			.with("topic", topic)
			.with("url", Database.h2())
			.with(KEYS + "fresh-first.after", "1m")
			.with(KEYS + "dispatch.rate.records", 200)
			.start()) {
			Collection<String> booked = app.bean(Booking.class).booked;
			QueueApp.eventually().until(() -> app.queue(Charges.ID).figures().freshFirst().backlog() > 0);
			Broker.send(topic, null, "new");
			QueueApp.eventually().until(() -> booked.contains("new"));

			assertThat(booked).hasSizeLessThan(1_500);
			RigService.patiently()
				.until(() -> Broker.committedSum(topic, topic) == Broker.end(new TopicPartition(topic, 0)));
			assertThat(booked).hasSize(2_001).doesNotHaveDuplicates();
			assertThat(app.queue(Charges.ID).lanes().intakeCounts().lost().total()).isZero();
		}
	}

	@Test
	void pushedBacklogGoesFirstNearItsRetentionAndLossesAreCounted() {
		String topic = Broker.newTopic("expiring", 1,
				Map.of("retention.ms", Long.toString(Duration.ofHours(3).toMillis())));
		Broker.sendAll(IntStream.range(0, 6_000)
			.mapToObj((number) -> aged(new ProducerRecord<>(topic, Broker.bytes("old" + "x".repeat(1_000))))));
		String keys = "kafka-queue.listeners." + Charges.ID + ".";
		try (HttpService service = new HttpService();
				QueueApp app = QueueApp.of(Nothing.class)
					.with(keys + "group", topic)
					.with(keys + "push.topics", topic)
					.with(keys + "push.url", service.url() + "/")
					.with(keys + "fresh-first.after", "1m")
					.with(keys + "dispatch.rate.records", 200)
					.with(keys + "buffer.max-records", 100)
					.with("kafka-queue.doctor.interval", "1s")
					.start()) {
			Charges.awaitFinding(app, "RETENTION", "the backlog goes before new records");
			Broker.send(topic, null, "new");
			QueueApp.eventually().until(() -> app.queue(Charges.ID).figures().freshFirst().ageSeconds() > 1);
			assertThat(service.bodies("/")).doesNotContain("new");

			Broker.await(Broker.admin()
				.incrementalAlterConfigs(Broker.topicConfig(topic, Map.of("retention.ms", "-1")))
				.all());
			QueueApp.eventually().until(() -> service.bodies("/").contains("new"));
			QueueApp.eventually()
				.until(() -> Charges.findings(app).stream().noneMatch((finding) -> finding.contains("RETENTION")));
			Broker.await(Broker.admin()
				.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(5_900)))
				.all());
			RigService.patiently().until(() -> Broker.committedSum(topic, topic) == 6_001);
			assertThat(app.queue(Charges.ID).lanes().intakeCounts().lost().total()).isPositive()
				.isEqualTo(6_001 - service.requests().size());
		}
	}

	@Test
	@Variant(of = "FreshFirstTests#nextOwnerContinuesInBothPlaces")
	void onlyUncommittedRecordsRunAgainAfterKillsAndTwoRebalances(@TempDir Path folder) {
		int kills = Effort.of(2, 5);
		String topic = Broker.newTopic("killed", 2);
		try (ProcessTrial trial = new ProcessTrial(Broker.bootstrap(), topic, 2, folder)) {
			trial.backlog(Effort.of(16_000, 60_000), Duration.ofHours(2));
			trial.load(100);
			for (int kill = 0; kill < kills; kill++) {
				ProcessTrial.WorkerProcess worker = worker(trial);
				awaitNewRecord(trial, topic);
				trial.fault("kill " + kill);
				worker.jvm().kill();
			}
			worker(trial);
			assertThat(Broker.committedSum(topic, topic)).as("The backlog is not finished")
				.isLessThan(Effort.of(16_000, 60_000));
			ProcessTrial.WorkerProcess guest = worker(trial);
			guest.jvm().terminate();
			Deliveries deliveries = trial.awaitAll();

			assertThat(deliveries.violations()).isEmpty();
			assertThat(deliveries.takeovers()).hasSizeGreaterThanOrEqualTo(2 * kills + 4)
				.allSatisfy((takeover) -> assertThat(takeover.beyond()).as(takeover.toString()).isEmpty());
		}
	}

	/** Also waits until the search for a deadly record has forgotten the last kill. */
	private static void awaitNewRecord(ProcessTrial trial, String topic) {
		long end = Broker.end(new TopicPartition(topic, 0));
		ProcessTrial.eventually().until(() -> {
			OffsetAndMetadata commit = Broker.committed(topic, topic, 0);
			AckedSetText text = AckedSetText.read(commit.offset(), commit.metadata()).orElseThrow();
			return text.set().settled().contains(end) && text.mark().crash().crashes() <= 1;
		});
	}

	private static ProcessTrial.WorkerProcess worker(ProcessTrial trial) {
		return trial
			.start("spring.kafka.consumer.properties.session.timeout.ms=1500",
					"spring.kafka.consumer.heartbeat-interval=300ms", KEYS + "fresh-first.after=1m")
			.awaitEnd();
	}

	private static <T> ProducerRecord<T, T> aged(ProducerRecord<T, T> record) {
		return new ProducerRecord<>(record.topic(), record.partition(),
				Instant.now().minus(Duration.ofHours(2)).toEpochMilli(), record.value(), record.value());
	}

	private static Http.Answer set(Http http, String setting, String value) {
		return http.post(QUEUE + "/" + setting, Map.of("value", value, "reason", "INC-7"));
	}

	@SafeVarargs
	private static long count(String prefix, Collection<String>... processed) {
		long count = 0;
		for (Collection<String> values : processed) {
			count += values.stream().filter((value) -> value.startsWith(prefix)).count();
		}
		return count;
	}

	static class Nothing {

	}

	static class Booking {

		final Collection<String> booked = new ConcurrentLinkedQueue<>();

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", inbox = "record", batchSize = "5")
		void book(List<String> values) {
			this.booked.addAll(values);
		}

	}

}
