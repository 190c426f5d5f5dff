package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import io.queuestarter.QueueListener;
import io.queuestarter.actuate.QueuesEndpoint;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.consumer.freshfirst.Backlog;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.snapshot.DeferredView;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ConsumerTap;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;

import static org.assertj.core.api.Assertions.assertThat;

@ExtendWith(OutputCaptureExtension.class)
@Tag("broker")
class DoctorTests {

	private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

	private static final DoctorSettings SETTINGS = new DoctorSettings(Duration.ofSeconds(30), 0.75,
			Duration.ofMinutes(1), Duration.ofMinutes(5));

	@Test
	void partitionThatMovesAndCommitsIsWell() {
		assertThat(examine(NOW, null, Duration.ofHours(4), NOW.minus(Duration.ofHours(2)))).isEmpty();
	}

	@Test
	void recordOfThreeQuartersOfTheRetentionIsAFinding() {
		List<Finding> findings = examine(NOW, null, Duration.ofHours(4), NOW.minus(Duration.ofHours(3)).minusMillis(1));

		assertThat(findings).singleElement().satisfies((finding) -> {
			assertThat(finding.kind()).isEqualTo(Kind.RETENTION);
			assertThat(finding.topic()).isEqualTo("orders");
			assertThat(finding.partition()).isEqualTo(3);
			assertThat(finding.offset()).isEqualTo(17);
			assertThat(finding.since()).isEqualTo(NOW.minusMillis(1));
			assertThat(finding).asString().contains("orders-3@17", "PT4H", "IN_FLIGHT");
		});
	}

	@Test
	void topicThatKeepsItsRecordsIsNoThreat() {
		assertThat(examine(NOW, null, null, Instant.EPOCH)).isEmpty();
	}

	@Test
	void commitsThatFailForAWhileAreAFinding() {
		assertThat(examine(NOW, NOW.minusSeconds(60), null, NOW)).isEmpty();
		assertThat(examine(NOW, NOW.minusSeconds(61), null, NOW)).singleElement().satisfies((finding) -> {
			assertThat(finding.kind()).isEqualTo(Kind.COMMITS_FAILING);
			assertThat(finding.offset()).isEqualTo(12);
			assertThat(finding.since()).isEqualTo(NOW.minusSeconds(61));
		});
	}

	@Test
	void watermarkThatDoesNotMoveIsAFinding() {
		assertThat(examine(NOW.minusSeconds(300), null, null, NOW)).isEmpty();
		assertThat(examine(NOW.minusSeconds(301), null, null, NOW)).singleElement().satisfies((finding) -> {
			assertThat(finding.kind()).isEqualTo(Kind.WATERMARK_STUCK);
			assertThat(finding.offset()).isEqualTo(17);
			assertThat(finding.text()).contains("attempt 2 after IOException");
		});
	}

	/** The head is offset 17 of orders-3, in flight; 12 is committed. */
	private static List<Finding> examine(Instant unmovedSince, @Nullable Instant failingSince,
			@Nullable Duration retention, Instant timestamp) {
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("orders", 3, 17, timestamp.toEpochMilli(),
				TimestampType.CREATE_TIME, 0, 0, null, null, new RecordHeaders(), Optional.empty());
		PartitionView view = new PartitionView(new TopicPartition("orders", 3), false, 0, false,
				new PartitionView.Commit(12, 0, false, failingSince, 0), 17, unmovedSince, 30,
				new LogBounds(0, 30, -1, retention, -1), 100, 13, 0, 13, List.of(13),
				new OpenRecord(record, "default", Duration.ofSeconds(1), "IN_FLIGHT", null, null, 2, "IOException",
						null, null, List::of, null, false, false, false, false),
				null, null, false, Instant.EPOCH, Backlog.NONE, 0, DeferredView.NONE);
		List<Finding> findings = new ArrayList<>();
		PartitionCheck.examine(view, false, SETTINGS, NOW, findings);
		return findings;
	}

	@Test
	void heldRecordIsReportedWhereOperatorsLook(CapturedOutput output) {
		String week = Long.toString(Duration.ofDays(7).toMillis());
		try (Trial trial = Trial.in(Broker.newTopic("held", 1, Map.of("retention.ms", week)))) {
			Hold hold = new Hold();
			trial.work((record) -> {
				hold.await();
				return true;
			});
			Broker.send(new ProducerRecord<>(trial.topic(), 0, System.currentTimeMillis() - 6 * 24 * 3600 * 1000L, null,
					new byte[0]));
			trial.prepare((context) -> context.registerBean(MeterRegistry.class, () -> new SimpleMeterRegistry()));
			QueueApp app = trial.start("kafka-queue.doctor.interval=100ms", "kafka-queue.doctor.watermark-stuck=200ms",
					// Only a call beyond its timeout is stuck.
					"kafka-queue.defaults.timeout=500ms", "kafka-queue.defaults.retry.max-attempts=1000",
					"spring.jmx.enabled=true", "management.endpoints.jmx.exposure.include=queues");
			MeterRegistry meters = app.bean(MeterRegistry.class);

			QueueApp.eventually().until(() -> kinds(app), List.of(Kind.RETENTION, Kind.WATERMARK_STUCK)::equals);

			assertThat(app.health(Trial.QUEUE).details()).extractingByKey("findings")
				.asString()
				.contains(trial.topic() + "-0@0");
			assertThat(Objects.requireNonNull(app.bean(QueuesEndpoint.class).detail(Trial.QUEUE, null)).findings())
				.hasSize(2);
			assertThat(meters.get(QueueMeters.FINDINGS).tag("kind", "retention").gauge().value()).isOne();
			assertThat(meters.get(QueueMeter.RETENTION_LEFT.measure().name()).gauge().value()).isBetween(23 * 3600.0,
					24 * 3600.0);
			QueueApp.eventually().until(() -> output.toString().contains("RETENTION of queue 'trial'"));

			hold.release();
			trial.awaitAll(1);
			QueueApp.eventually().until(() -> kinds(app).isEmpty());
			QueueApp.eventually().until(() -> output.toString().contains(": cleared"));
			assertThat(meters.get(QueueMeter.RETENTION_LEFT.measure().name()).gauge().value()).isNaN();
			assertThat(output.toString().split("RETENTION of queue 'trial': " + trial.topic(), -1)).hasSize(2);
		}
	}

	@Test
	void topicThatIsMissingIsReportedUntilItExists() {
		String topic = Broker.newTopic("other", 1) + "-misspelt";
		try (Trial trial = Trial.in(topic)) {
			QueueApp app = trial.start("kafka-queue.doctor.interval=100ms");

			QueueApp.eventually().until(() -> kinds(app), List.of(Kind.TOPIC_MISSING)::equals);
			assertThat(app.health(Trial.QUEUE).details()).extractingByKey("findings")
				.asString()
				.contains(topic + ": there is no such topic");

			Broker.createTopic(topic, 1, Map.of());
			trial.send(1, 3);
			trial.awaitAll(3);
			QueueApp.eventually().until(() -> kinds(app).isEmpty());
		}
	}

	@Test
	void brokerOutOfReachIsReported() {
		try (QueueApp app = QueueApp.of(Alone.class)
			.with("spring.kafka.bootstrap-servers", "localhost:1")
			.with("spring.kafka.consumer.properties.default.api.timeout.ms", "300")
			.with("spring.kafka.consumer.properties.request.timeout.ms", "300")
			.with("kafka-queue.doctor.interval", "100ms")
			.start()) {
			Doctor doctor = app.bean(Doctor.class);
			Queue queue = app.queue("alone");

			QueueApp.eventually()
				.until(() -> doctor.findings(queue).stream().map(Finding::kind).toList(), List.of(Kind.BROKER)::equals);

			assertThat(doctor.findings(queue).get(0).text()).contains("Could not describe topic 'trips'");
		}
	}

	@Test
	void openTransactionIsNamedAsTheCauseOfLag() {
		String topic = Broker.newTopic("open", 1);
		Broker.send(topic, null, "visible");
		try (QueueApp app = QueueApp.of(Alone.class)
			.with("topic", topic)
			.with("kafka-queue.doctor.interval", "100ms")
			.with("kafka-queue.doctor.watermark-stuck", "200ms")
			.with("spring.kafka.consumer.isolation-level", "read_committed")
			.start();
				KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
						Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap(),
								ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic),
						new ByteArraySerializer(), new ByteArraySerializer())) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			producer.initTransactions();
			producer.beginTransaction();
			Broker.await(producer.send(new ProducerRecord<>(topic, 0, null, Broker.bytes("hidden"))));

			QueueApp.eventually()
				.until(() -> app.health("alone").details().toString(),
						(details) -> details.contains("an open transaction at offset 1 hides the records behind it"));
			assertThat(app.queue("alone").partitions().get(0).lag()).isOne();

			producer.commitTransaction();
			QueueApp.eventually().until(() -> !app.health("alone").details().containsKey("findings"));
			QueueApp.eventually().until(() -> app.queue("alone").partitions().get(0).lag() == 0);
		}
	}

	@Test
	void emptyPartitionIsNotStuck() {
		try (Trial trial = Trial.on("empty", 2)) {
			Hold hold = new Hold();
			trial.work((record) -> {
				hold.await();
				return true;
			});
			QueueApp app = trial.start("kafka-queue.doctor.interval=100ms", "kafka-queue.doctor.watermark-stuck=2s",
					// Only a call beyond its timeout is stuck.
					"kafka-queue.defaults.timeout=500ms", "kafka-queue.defaults.retry.max-attempts=1000");
			Trial.awaitPartitions(app, 2);
			QueueApp.eventually()
				.until(() -> Trial.queue(app).partitions().stream().allMatch((view) -> view.end() == 0));
			Broker.send(new ProducerRecord<>(trial.topic(), 1, null, Broker.bytes("1")));

			QueueApp.eventually().until(() -> !kinds(app).isEmpty());
			assertThat(app.bean(Doctor.class).findings(Trial.queue(app))).singleElement()
				.satisfies((finding) -> assertThat(finding.partition()).isOne());

			hold.release();
			trial.awaitAll(1);
		}
	}

	@Test
	void commitsThatFailAreReportedUntilOneSucceeds() {
		try (Trial trial = Trial.on("failing", 1)) {
			AtomicBoolean failing = new AtomicBoolean(true);
			trial.tap(() -> (call) -> commitAsync(call, failing));
			trial.send(1, 3);
			QueueApp app = trial.start("kafka-queue.doctor.commits-failing=100ms");

			QueueApp.eventually().until(() -> kinds(app), List.of(Kind.COMMITS_FAILING)::equals);

			failing.set(false);
			trial.awaitAll(3);
			QueueApp.eventually().until(() -> kinds(app).isEmpty());
		}
	}

	@Test
	void lagGrowsWhileAPartitionIsPaused() {
		try (Trial trial = Trial.on("paused", 1)) {
			trial.send(1, 10);
			QueueApp app = trial.start("kafka-queue.doctor.interval=100ms", "kafka-queue.doctor.watermark-stuck=0s");
			trial.awaitAll(10);

			Trial.container(app).pause();
			QueueApp.eventually().until(() -> Trial.container(app).isContainerPaused());
			trial.send(1, 500);

			QueueApp.eventually().until(() -> Trial.queue(app).partitions().get(0).lag() == 500);
			QueueApp.eventually()
				.during(Duration.ofMillis(500))
				.untilAsserted(
						() -> assertThat(app.bean(Doctor.class).findings(Trial.queue(app))).extracting(Finding::kind)
							.containsExactly(Kind.PAUSED));
			Trial.container(app).resume();
			trial.awaitAll(510);
			QueueApp.eventually().until(() -> Trial.queue(app).partitions().get(0).lag() == 0);
		}
	}

	@Test
	void consumerThatRestartsAgainAndAgainIsReported(CapturedOutput output) {
		try (Trial trial = Trial.on("restarting", 1)) {
			QueueApp app = trial.start("kafka-queue.doctor.interval=50ms");

			QueueApp.eventually().until(() -> {
				Trial.awaitPartitions(app, 1);
				Trial.container(app).stop();
				Trial.container(app).start();
				return kinds(app).contains(Kind.CONSUMERS_RESTARTING);
			});

			assertThat(app.health(Trial.QUEUE).details()).extractingByKey("findings")
				.asString()
				.contains("joined group '" + trial.topic() + "' within an hour, at most 1 at a time");
			QueueApp.eventually().until(() -> output.toString().contains("CONSUMERS_RESTARTING of queue 'trial'"));
		}
	}

	private static @Nullable Object commitAsync(ConsumerTap.Call call, AtomicBoolean failing) throws Throwable {
		OffsetCommitCallback callback = call.argument(OffsetCommitCallback.class);
		if (!call.name().equals("commitAsync") || callback == null || !failing.get()) {
			return call.proceed();
		}
		callback.onComplete(Map.of(), new RetriableCommitFailedException("Injected"));
		return null;
	}

	private static List<Kind> kinds(QueueApp app) {
		return app.bean(Doctor.class).findings(Trial.queue(app)).stream().map(Finding::kind).sorted().toList();
	}

	static class Alone {

		@QueueListener(id = "alone", topics = "${topic:trips}", groupId = "${topic:trips}")
		void handle(String value) {
		}

	}

}
