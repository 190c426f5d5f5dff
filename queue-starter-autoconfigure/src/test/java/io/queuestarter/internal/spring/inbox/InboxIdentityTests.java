package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which records an inbox on PostgreSQL takes for the same.
 */
@Tag("slow")
class InboxIdentityTests {

	private final String topic = Broker.newTopic("identity", 1);

	private final String url = Database.postgres();

	@Test
	void mergeOfAnotherGroupAndOffsetResetRepeatNothing() {
		try (QueueApp app = app().start();
				QueueApp other = QueueApp.of(Charges.class).with("topic", this.topic).start()) {
			IntStream.range(0, 20).forEach((number) -> send("bad-" + number));
			DeadLetter.await(this.topic, 20);
			Charges.repair(other);
			Charges.runJob(other, JobAction.MERGE, JobTarget.SOURCE);
			awaitCommitted(this.topic, 40);

			assertThat(runs(app)).hasSize(20);
		}
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(this.topic + "-pay",
					Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(0)))
			.all());
		try (QueueApp app = app().start()) {
			awaitCommitted(this.topic, 40);

			assertThat(runs(app)).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "SOURCE", "HANDLER" })
	void mergedRecordThatIsSentOnWithItsHeadersIsANewOne(JobTarget.Kind target) {
		Broker.createTopic(this.topic + "-receipts", 1, Map.of());
		IntStream.range(0, 10).forEach((number) -> send("declined once"));
		try (QueueApp app = app(Receipts.class).start()) {
			DeadLetter.await(this.topic, 10);
			Charges.runJob(app, JobAction.MERGE, new JobTarget(target, null));
			awaitCommitted(this.topic + "-receipts", 10);

			assertThat(app.bean(Receipts.class).merges).hasSize(10).containsOnly(0);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "CreateTime", "LogAppendTime" })
	void mergesToTheSourceAreCountedAndCappedWhateverTheProducerClaims(String timestamps) {
		Broker.await(Broker.admin()
			.incrementalAlterConfigs(Broker.topicConfig(this.topic, Map.of("message.timestamp.type", timestamps)))
			.all());
		send("declined", HeaderHistory.MERGES, "999999999");
		try (QueueApp app = app().start()) {
			int letters = 1;
			for (int merge = 0; merge < Effort.of(4, 10); merge++) {
				DeadLetter.await(this.topic, letters);
				letters += (int) Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE);
			}

			assertThat(letters).isEqualTo(4);
			assertThat(runs(app)).containsExactly("declined 0", "declined 1", "declined 2", "declined 3");
			assertThat(app.bean(Payments.class).ids).hasSize(1);
		}
	}

	@Test
	void lanesDoNotShareIds() {
		for (int time = 0; time < 2; time++) {
			send("test", "payment", "4711", "tenancy", "test");
			send("real", "payment", "4711");
		}
		try (QueueApp app = app().with("kafka-queue.listeners.charges.inbox", "header:payment")
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.with("kafka-queue.defaults.lanes.named.test.timeout", "30s")
			.start()) {
			awaitCommitted(this.topic, 4);

			assertThat(runs(app)).containsExactlyInAnyOrder("test 0", "real 0");
		}
	}

	@Test
	void deadLetterThatOutlivesTheIdsIsAFinding() {
		send("declined");
		try (QueueApp app = app().with("kafka-queue.inbox.retention", "1ms")
			.with("kafka-queue.metrics.dlq-depth-interval", "1s")
			.start()) {
			Charges.awaitFinding(app, "INBOX_OUTLIVED", "the oldest letter is from", "kafka-queue.inbox.retention");
		}
	}

	private QueueApp.Builder app(Class<?>... more) {
		return QueueApp
			.of(Stream.concat(Stream.of(Database.Beans.class, Payments.class), Stream.of(more))
				.toArray(Class<?>[]::new))
			.with("topic", this.topic)
			.with("url", this.url)
			.with("kafka-queue.inbox.initialize-schema", "always");
	}

	private void send(String value, String... headers) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, Broker.bytes(value));
		for (int name = 0; name < headers.length; name += 2) {
			record.headers().add(headers[name], Broker.bytes(headers[name + 1]));
		}
		Broker.send(record);
	}

	private void awaitCommitted(String name, int count) {
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic + "-pay", name) == count);
	}

	private static List<String> runs(QueueApp app) {
		return app.bean(Payments.class).runs;
	}

	static class Payments {

		final List<String> runs = new CopyOnWriteArrayList<>();

		final Set<String> ids = ConcurrentHashMap.newKeySet();

		@Value("${topic}-receipts")
		String receipts;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}-pay", inbox = "record")
		void pay(ConsumerRecord<String, String> record, QueueContext context) {
			this.runs.add(record.value() + " " + context.mergeCount());
			this.ids.add(context.id());
			if (record.value().equals("declined once") && context.mergeCount() > 0) {
				Broker.send(new ProducerRecord<>(this.receipts, null, record.timestamp(), null,
						Broker.bytes(record.value()), record.headers()));
			}
			else if (record.value().startsWith("declined")) {
				throw new QueueRejectException("Declined");
			}
		}

	}

	static class Receipts {

		final List<Integer> merges = new CopyOnWriteArrayList<>();

		@QueueListener(topics = "${topic}-receipts", groupId = "${topic}-pay", inbox = "record")
		void print(String payment, QueueContext context) {
			this.merges.add(context.mergeCount());
		}

	}

}
