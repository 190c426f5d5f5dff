package io.queuestarter;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.DiskJournal;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * Records that name the time at which they are processed.
 */
@Tag("broker")
class ScheduleTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(ScheduleTests.class);

	private static final Duration AHEAD = Duration.ofSeconds(6);

	@ParameterizedTest
	@Cases(value = "unordered", variants = "key")
	void recordRunsWhenItIsDueAndHoldsNobody(String ordering) {
		String topic = Broker.newTopic("scheduled", 1);
		try (QueueApp app = app(topic).with("kafka-queue.listeners.reminders.ordering", ordering).start()) {
			Instant due = Instant.now().plus(AHEAD);
			Broker.send(QueueSchedule.at(due, record(topic, "later")));
			Broker.send(topic, null, "now");
			Map<String, Instant> handled = app.bean(Handler.class).handled;
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);
			assertThat(handled).containsOnlyKeys("now");

			QueueApp.eventually().until(() -> handled.containsKey("later"));
			assertThat(handled.get("later")).isAfterOrEqualTo(due);
		}
	}

	@Test
	@Tag("slow")
	@Variant(of = "recordRunsWhenItIsDueAndHoldsNobody")
	void farRecordWaitsOnAfterARestart() {
		String topic = Broker.newTopic("scheduled", 1);
		Instant due;
		try (QueueApp app = app(topic).start()) {
			due = Instant.now().plusSeconds(20);
			Broker.send(QueueSchedule.at(due, record(topic, "later")));
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
		}

		try (QueueApp app = app(topic).start()) {
			Map<String, Instant> handled = app.bean(Handler.class).handled;
			QueueApp.eventually().until(() -> handled.containsKey("later"));
			assertThat(handled.get("later")).isAfterOrEqualTo(due);
		}
	}

	@Test
	void queueShowsWhatIsScheduledAndUntilWhen() {
		String topic = Broker.newTopic("scheduled", 1);
		Instant due = Instant.now().plus(Duration.ofDays(29)).truncatedTo(ChronoUnit.SECONDS);
		Broker.send(QueueSchedule.at(due, record(topic, "later")));
		try (QueueApp app = app(topic).with("kafka-queue.defaults.retry.side-topic", "retry.{topic}").start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue("reminders").partitions())
					.filteredOn((partition) -> partition.notDue() == 1)
					.singleElement()
					.satisfies((partition) -> {
						assertThat(partition.partition())
							.isEqualTo(new TopicPartition("retry." + topic + "-scheduled", 7));
						assertThat(partition.delayedUntil()).isCloseTo(due, within(1, ChronoUnit.SECONDS));
					}));
			assertThat(app.queue("reminders").partitions()).allMatch((partition) -> partition.backlog() == 0);
		}
	}

	@Test
	void recordStillRunsIfThereIsNoTopicToWaitIn() {
		String topic = Broker.newTopic("scheduled", 1);
		try (QueueApp app = app(topic).with("kafka-queue.defaults.dlq.create", false).start()) {
			Instant due = Instant.now().plus(AHEAD);
			Broker.send(QueueSchedule.at(due, record(topic, "later")));

			Map<String, Instant> handled = app.bean(Handler.class).handled;
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(handled.get("later")).isAfterOrEqualTo(due);
			assertThat(app.queue("reminders").copyWriter().counts().waiting()).isZero();
		}
	}

	@Test
	void laneBatchAndPriorityOfAScheduledRecordStayItsOwn() {
		String topic = Broker.newTopic("scheduled", 1);
		String other = Broker.newTopic("scheduled", 1);
		String prefix = "kafka-queue.listeners.reminders.";
		try (QueueApp app = QueueApp.of(Batches.class)
			.with("topics", topic + "," + other)
			.with("group", topic)
			.with(prefix + "lanes.header", "tenancy")
			.with(prefix + "lanes.named.test.values", "test")
			.with(prefix + "priority.topics." + topic, 1)
			.start()) {
			Instant due = Instant.now().plus(AHEAD);
			for (String lane : List.of("test", "prod")) {
				ProducerRecord<byte[], byte[]> record = record(lane.equals("test") ? topic : other, lane);
				record.headers().add("tenancy", Broker.bytes(lane.equals("test") ? "test" : "default"));
				Broker.send(QueueSchedule.at(due, record));
			}
			Map<String, Instant> handled = app.bean(Batches.class).handled;
			QueueApp.eventually().until(() -> handled.size() == 2);
			assertThat(handled).containsOnlyKeys("test: test from " + topic, "default: prod from " + other);
			assertThat(handled.values()).allMatch((time) -> !time.isBefore(due));
		}
	}

	@Test
	@Variant(of = "recordRunsWhenItIsDueAndHoldsNobody")
	void groupsThatShareATopicToWaitInProcessOnlyTheirOwn() {
		String topic = Broker.newTopic("scheduled", 1);
		try (QueueApp first = app(topic).start(); QueueApp second = app(topic).with("group", topic + "-b").start()) {
			Broker.send(QueueSchedule.at(Instant.now().plus(AHEAD), record(topic, "later")));
			String waiting = topic + "-reminders-retry";
			for (String group : List.of(topic, topic + "-b")) {
				QueueApp.eventually().until(() -> Broker.committedOffset(group, waiting, 0) == 2);
			}
			assertThat(first.bean(Handler.class).calls).hasValue(1);
			assertThat(second.bean(Handler.class).calls).hasValue(1);
		}
	}

	/**
	 * Two processes share the work, and one of them is killed half-way.
	 */
	@Test
	@Tag("slow")
	@Variant(of = "PairwiseSimulationTests#rulesHoldInEveryLifeAndNoneIsBlind")
	void noneOfManyIsLostOrEarlyWhenAProcessIsKilled(@TempDir Path folder) {
		String topic = Broker.newTopic("scheduled", 4);
		int count = Effort.of(5_000, 100_000);
		int seconds = Effort.of(40, 600);
		try (ProcessTrial trial = new ProcessTrial(Broker.bootstrap(), topic, 4, folder)) {
			List<ProcessTrial.WorkerProcess> workers = List.of(start(trial), start(trial));
			workers.forEach((worker) -> trial.awaitOwned(worker, 2));
			long[] due = send(topic, count, seconds);
			ProcessTrial.eventually()
				.atMost(Duration.ofSeconds(seconds + 20))
				.until(() -> System.currentTimeMillis() > due[count / 2]);
			long killed = System.currentTimeMillis();
			workers.get(0).jvm().kill();

			Map<Integer, Long> first = new HashMap<>();
			ProcessTrial.eventually()
				.atMost(Duration.ofSeconds(seconds + 60))
				.pollInterval(Duration.ofSeconds(2))
				.until(() -> {
					ended(workers)
						.forEach((line) -> first.merge(Integer.parseInt(line.text()), line.micros() / 1000, Math::min));
					return first.size() == count;
				});

			List<Long> late = first.entrySet()
				.stream()
				.filter((record) -> Math.abs(due[record.getKey()] - killed - 5_000) > 10_000)
				.map((record) -> record.getValue() - due[record.getKey()])
				.sorted()
				.toList();
			LOGGER.info(
					"{} scheduled, {} ran again; apart from the kill, half were at most {} ms late, 99 % {} ms, all {} ms",
					count, ended(workers).count() - count, late.get(late.size() / 2), late.get(late.size() * 99 / 100),
					late.get(late.size() - 1));
			first.forEach((number, millis) -> assertThat(millis).isGreaterThanOrEqualTo(due[number]));
			// Beside the JVMs of other tests, this would measure the machine.
			if (Effort.IS_LONG) {
				assertThat(late.get(late.size() * 99 / 100)).isLessThan(1000);
			}
		}
	}

	/** Sends records that are due in the order of their numbers; returns when. */
	private static long[] send(String topic, int count, int seconds) {
		long start = System.currentTimeMillis() + 11_000;
		long[] due = new SplittableRandom(7).longs(count, start, start + 1000L * seconds).sorted().toArray();
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap()), new ByteArraySerializer(),
				new ByteArraySerializer())) {
			for (int number : IntStream.range(0, count)
				.boxed()
				.sorted(Comparator.comparing(Integer::reverse))
				.toList()) {
				producer.send(QueueSchedule.at(Instant.ofEpochMilli(due[number]),
						new ProducerRecord<>(topic, Broker.bytes(Integer.toString(number)))));
			}
		}
		return due;
	}

	private static Stream<DiskJournal.Line> ended(List<ProcessTrial.WorkerProcess> workers) {
		return workers.stream()
			.flatMap((worker) -> worker.lines().stream())
			.filter((line) -> line.event() == DiskJournal.Event.ENDED);
	}

	private static ProcessTrial.WorkerProcess start(ProcessTrial trial) {
		return trial.start("spring.kafka.consumer.properties.session.timeout.ms=1500",
				"spring.kafka.consumer.heartbeat-interval=300ms");
	}

	@ParameterizedTest
	@Cases(value = { "1577836800", "2020-01-01T00:00:00+02:00" }, variants = "0")
	void pastTimeMeansNow(String time) {
		String topic = Broker.newTopic("scheduled", 1);
		Broker.send(record(topic, "now", time));
		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.bean(Handler.class).handled.containsKey("now"));
		}
	}

	@ParameterizedTest
	@CsvSource({ "soon, milliseconds since 1970", "1000000000000000, at most 30 days" })
	void impossibleTimeIsDeadLetteredWithTheReason(String time, String hint) {
		String topic = Broker.newTopic("scheduled", 1);
		Broker.send(record(topic, "never", time));
		try (QueueApp app = app(topic).start()) {
			DeadLetter letter = DeadLetter.awaitOne(topic);
			assertThat(letter.reason()).isEqualTo("unprocessable");
			assertThat(letter.text(KafkaHeaders.DLT_EXCEPTION_MESSAGE)).contains("'kafka_queue-deliver-at' must be",
					"but is '" + time + "'", hint);
			assertThat(app.bean(Handler.class).handled).isEmpty();
		}
	}

	private static ProducerRecord<byte[], byte[]> record(String topic, String value) {
		return new ProducerRecord<>(topic, Broker.bytes("key"), Broker.bytes(value));
	}

	private static ProducerRecord<byte[], byte[]> record(String topic, String value, String time) {
		return new ProducerRecord<>(topic, null, Broker.bytes("key"), Broker.bytes(value),
				List.of(new RecordHeader(QueueSchedule.HEADER, Broker.bytes(time))));
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Handler.class).with("topic", topic).with("group", topic);
	}

	static class Batches {

		final Map<String, Instant> handled = new ConcurrentHashMap<>();

		@QueueListener(id = "reminders", topics = "#{'${topics}'.split(',')}", groupId = "${group}")
		void handle(List<ConsumerRecord<String, String>> records) {
			handle("default", records);
		}

		@QueueLaneListener(queue = "reminders", lane = "test")
		void handleTests(List<ConsumerRecord<String, String>> records) {
			handle("test", records);
		}

		private void handle(String lane, List<ConsumerRecord<String, String>> records) {
			records.forEach((record) -> this.handled.put(lane + ": " + record.value() + " from " + record.topic(),
					Instant.now()));
		}

	}

	static class Handler {

		final Map<String, Instant> handled = new ConcurrentHashMap<>();

		final AtomicInteger calls = new AtomicInteger();

		@QueueListener(id = "reminders", topics = "${topic}", groupId = "${group}")
		void handle(ConsumerRecord<String, String> record) {
			this.calls.incrementAndGet();
			this.handled.put(record.value(), Instant.now());
		}

	}

}
