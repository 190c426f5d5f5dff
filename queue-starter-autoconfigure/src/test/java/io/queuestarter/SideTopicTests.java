package io.queuestarter;

import java.net.ConnectException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record that would keep its partition from going on is handled from a side topic.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("broker")
class SideTopicTests {

	@ParameterizedTest
	@ValueSource(strings = { "down", "hangs" })
	@Variant(of = "recordThatWaitsThereWhileNoInstanceRunsIsHandledWhateverTheResetPolicy")
	void recordThatFillsTheWindowGoesOnInTheSideTopic(String how) {
		String topic = Broker.newTopic("side", 1);
		Broker.send(new ProducerRecord<>(topic, null, Broker.bytes("key"), Broker.bytes(how),
				List.of(new RecordHeader("trace", Broker.bytes("t1")))));
		Broker.sendNumbers(topic, 1, 500);

		try (QueueApp app = app(topic).start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 501);
			assertThat(app.queue("side").copyWriter().counts().copied(Kind.SIDE)).isOne();
			assertThat(Broker.partitionsOf(topic + "-side-retry")).isOne();

			awaitCallFromSideTopic(app);
			assertThat(handler.calls).filteredOn((call) -> call.value().equals(how)).allSatisfy((call) -> {
				assertThat(call.topic()).isEqualTo(topic);
				assertThat(call.key()).isEqualTo("key");
				assertThat(call.headers().lastHeader("trace").value()).isEqualTo(Broker.bytes("t1"));
			});
			handler.repair();

			QueueApp.eventually().until(() -> handler.handled.contains(how));
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic + "-side-retry", 0) == 1);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@ParameterizedTest
	@Cases(value = "latest", variants = "none")
	void recordThatWaitsThereWhileNoInstanceRunsIsHandledWhateverTheResetPolicy(String reset) {
		String topic = Broker.newTopic("side-restart", 1);
		Broker.send(topic, null, "down");
		Broker.sendNumbers(topic, 1, 200);
		QueueApp.Builder builder = app(topic);
		try (QueueApp app = builder.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 201);
		}

		try (QueueApp app = builder.with("spring.kafka.consumer.auto-offset-reset", reset).start()) {
			app.bean(Handler.class).repair();
			QueueApp.eventually().until(() -> app.bean(Handler.class).handled.contains("down"));
		}
	}

	/*
	 * Record 0 of the side topic is handled and committed. Then three more are written
	 * there while nobody runs, and retention deletes the first of them: the committed
	 * offset is out of range, and 'latest' would skip the other two.
	 */
	@Test
	void recordsThereAreHandledWhenRetentionHasDeletedTheCommittedOffset() {
		String topic = Broker.newTopic("side-deleted", 1);
		String sideTopic = topic + "-side-retry";
		Broker.createTopic(sideTopic, 1, Map.of());
		Broker.send(sideTopic, null, "first");
		QueueApp.Builder builder = app(topic).with("spring.kafka.consumer.auto-offset-reset", "latest");
		try (QueueApp app = builder.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, sideTopic, 0) == 1);
			assertThat(app.bean(Handler.class).handled).containsExactly("first");
		}
		List.of("deleted", "second", "third").forEach((value) -> Broker.send(sideTopic, null, value));
		Broker.await(Broker.admin()
			.deleteRecords(Map.of(new TopicPartition(sideTopic, 0), RecordsToDelete.beforeOffset(2)))
			.all());

		try (QueueApp app = builder.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, sideTopic, 0) == 4);
			assertThat(app.bean(Handler.class).handled).containsExactlyInAnyOrder("second", "third");
		}
	}

	@Test
	void withoutTheTopicStartUpNamesItAndRecordsWaitInMemory(CapturedOutput output) {
		String topic = Broker.newTopic("side-forbidden", 1);
		Broker.send(topic, null, "down");
		Broker.sendNumbers(topic, 1, 500);

		try (QueueApp app = app(topic).with("kafka-queue.defaults.dlq.create", "false").start()) {
			QueueApp.eventually().until(() -> output.getAll().contains("records that would block"));
			assertThat(output).contains("records that would block a partition stay in memory: Side topic '" + topic
					+ "-side-retry' does not exist", "--create --topic " + topic + "-side-retry");
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> handler.handled.size() >= 99);
			handler.repair();

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 501);
			assertThat(handler.handled).contains("down");
			assertThat(handler.calls).extracting(ConsumerRecord::topic).containsOnly(topic);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "down", "hangs" })
	@Variant(of = "withoutTheTopicStartUpNamesItAndRecordsWaitInMemory")
	void withoutASideTopicTheRecordIsDeadLettered(String how) {
		String topic = Broker.newTopic("side-none", 1);
		Broker.send(topic, null, how);
		Broker.sendNumbers(topic, 1, 500);

		try (QueueApp app = app(topic).with("kafka-queue.listeners.side.retry.side-topic", "none").start()) {
			DeadLetter letter = DeadLetter.awaitOne(topic);
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 501);

			assertThat(letter.value()).isEqualTo(how);
			assertThat(letter.reason()).isEqualTo("blocking");
			QueueApp.eventually().until(() -> app.queue("side").figures().inFlight() == 0);
		}
	}

	@Test
	void sideTopicHasThePartitionsOfItsSource() {
		String topic = Broker.newTopic("side-ordered", 3);

		try (QueueApp app = app(topic).with("kafka-queue.listeners.side.ordering", "key").start()) {
			QueueApp.eventually().until(() -> Broker.partitionsOf(topic + "-side-retry") == 3);

			assertThat(app.queue("side").partitions()).noneMatch((view) -> view.partition().topic().endsWith("-retry"));
		}
	}

	@Test
	void queueThatConsumesAPatternReadsTheSideTopicsOfAllThatMatch() {
		String topic = Broker.newTopic("side-pattern", 1);
		Broker.send(topic, null, "down");
		Broker.sendNumbers(topic, 1, 500);

		try (QueueApp app = settings(QueueApp.of(Patterned.class), topic)
			.with("spring.kafka.consumer.properties[metadata.max.age.ms]", "300")
			.start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 501);
			awaitCallFromSideTopic(app);
			handler.repair();

			QueueApp.eventually().until(() -> handler.handled.contains("down"));
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@Test
	void recordTooLargeForItRunsFromItsSource() {
		String topic = Broker.newTopic("side-large", 1);
		Broker.createTopic(topic + "-side-retry", 1, Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "1000"));
		byte[] incompressible = new byte[3750];
		new Random(1).nextBytes(incompressible);
		Broker.send(topic, null, "down" + Base64.getEncoder().encodeToString(incompressible));
		Broker.sendNumbers(topic, 1, 500);

		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue("side").copyWriter().problem()).contains("too large",
						"max.message.bytes"));
			app.bean(Handler.class).repair();

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 501);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
			assertThat(app.queue("side").copyWriter().counts().copied(Kind.SIDE)).isZero();
		}
	}

	private static void awaitCallFromSideTopic(QueueApp app) {
		QueueApp.eventually()
			.until(() -> app.queue("side")
				.partitions()
				.stream()
				.anyMatch((view) -> view.partition().topic().endsWith("-side-retry") && view.head() != null
						&& view.head().attempt() > 0));
	}

	private static QueueApp.Builder app(String topic) {
		return settings(QueueApp.of(Handler.class), topic);
	}

	/** A window that is soon full, and retries that take longer than a look at it. */
	private static QueueApp.Builder settings(QueueApp.Builder builder, String topic) {
		return builder.with("topic", topic)
			.with("kafka-queue.listeners.side.retry.initial-interval", "2s")
			.with("kafka-queue.listeners.side.ledger.capacity", "100")
			.with("kafka-queue.listeners.side.dispatch.max-in-flight", "4")
			.with("kafka-queue.listeners.side.timeout", "4s");
	}

	static class Handler {

		final List<ConsumerRecord<String, String>> calls = new CopyOnWriteArrayList<>();

		final Set<String> handled = ConcurrentHashMap.newKeySet();

		private final Hold hold = new Hold();

		private volatile boolean repaired;

		void repair() {
			this.repaired = true;
			this.hold.release();
		}

		@QueueListener(id = "side", topics = "${topic}", groupId = "${topic}")
		void handle(ConsumerRecord<String, String> record) throws Exception {
			this.calls.add(record);
			if (record.value().startsWith("down") && !this.repaired) {
				throw new ConnectException("refused");
			}
			if (record.value().equals("hangs")) {
				this.hold.await();
			}
			this.handled.add(record.value());
		}

	}

	static class Patterned extends Handler {

		@Override
		@QueueListener(id = "side", topicPattern = "${topic}", groupId = "${topic}")
		void handle(ConsumerRecord<String, String> record) throws Exception {
			super.handle(record);
		}

	}

}
