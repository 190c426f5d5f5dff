package io.queuestarter;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A queue without {@code ordering} replaces a plain listener. Id and group are named like
 * the topic.
 */
@Tag("broker")
class PlainTakeoverTests {

	private static final String MAIN = "startFailsWithoutATraceUntilOrderingIsSet";

	private final String topic = Broker.newTopic("takeover", 1);

	@Test
	void startFailsWithoutATraceUntilOrderingIsSet() {
		runPlainListener().stop();

		assertRefused(app(Billing.class));
		assertThat(Broker.await(Broker.admin().listTopics().names())).filteredOn((name) -> name.contains(this.topic))
			.containsExactly(this.topic);

		assertContinues(app(Billing.class).with("kafka-queue.defaults.ordering", "unordered"), 2);
	}

	@Test
	@Variant(of = MAIN)
	void runningListenerIsNotDisturbedAndTopicsOfAnOperatorAreNoRun() {
		List.of(this.topic + "-dlq", this.topic + "-" + this.topic + "-retry")
			.forEach((name) -> Broker.createTopic(name, 3, Map.of()));
		KafkaMessageListenerContainer<String, String> plain = runPlainListener();
		try {
			List<String> before = members();

			assertRefused(app(Billing.class));
			Broker.createTopic("queue-reports-" + this.topic, 3, Map.of());
			assertRefused(app(Matching.class));

			assertThat(members()).hasSize(1).isEqualTo(before);
		}
		finally {
			plain.stop();
		}
	}

	@Test
	@Variant(of = MAIN)
	void queuesThatStartLaterAreRefusedToo() throws IOException {
		runPlainListener().stop();

		try (QueueApp app = app(Billing.class).with("starts", false).start()) {
			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(this.topic)::start);
		}
		try (QueueApp app = app().with("spring.kafka.consumer.group-id", this.topic).start()) {
			assertThatExceptionOfType(QueueException.class)
				.isThrownBy(() -> app.bean(QueueRegistry.class).put("late", String.class, (trip) -> {
				}, (options) -> options.topics(this.topic)))
				.withMessageContaining("'ordering' is not set");
		}
		String pushed = "kafka-queue.listeners.pushed.";
		try (ServerSocket receiver = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
			assertRefused(app().with(pushed + "push.topics", this.topic)
				.with(pushed + "group", this.topic)
				.with(pushed + "push.url", "http://localhost:" + receiver.getLocalPort() + "/"));
		}
	}

	@Test
	@Variant(of = MAIN)
	void offsetsOfAToolStopNeitherANewGroupNorAQueueThatHasRun() {
		Broker.send(this.topic, null, "old");
		resetTo(1);
		Broker.send(this.topic, null, "new");
		try (QueueApp app = app(Billing.class).start()) {
			awaitCommit(2);
			assertThat(app.bean(Billing.class).calls).containsExactly("new");
			// After a reset, only its reports show that the queue has run.
			TopicPartition reports = new TopicPartition("queue-reports-" + this.topic, ReportPartitions.STATUS);
			QueueApp.eventually().ignoreExceptions().until(() -> Broker.end(reports) > 0);
		}

		resetTo(2);
		assertContinues(app(Billing.class), 3);
	}

	@Test
	@Variant(of = MAIN)
	void deadLetterTopicOfAnotherServiceIsNoRun() {
		String other = "kafka-queue.listeners[" + this.topic + "].group";
		try (QueueApp app = app(Billing.class).with(other, this.topic + "-audit")
			.with("kafka-queue.defaults.retry.side-topic", "none")
			.start()) {
			QueueApp.eventually().until(() -> app.queue(this.topic).topics().isPrepared(this.topic));
		}
		runPlainListener().stop();

		assertRefused(app(Billing.class));
	}

	/** Such a queue commits as a plain listener does, and leaves only its topic. */
	@Test
	@Variant(of = MAIN)
	void idleQueueOfTheFirstFormatStarts() {
		Broker.createTopic(this.topic + "-dlq", 1, Map.of("cleanup.policy", "delete", "max.message.bytes", "2000000"));
		runPlainListener().stop();

		assertContinues(app(Billing.class), 2);
	}

	private KafkaMessageListenerContainer<String, String> runPlainListener() {
		ContainerProperties properties = new ContainerProperties(this.topic);
		properties.setMessageListener((MessageListener<String, String>) (record) -> {
		});
		KafkaMessageListenerContainer<String, String> plain = new KafkaMessageListenerContainer<>(
				new DefaultKafkaConsumerFactory<>(
						Map.of("bootstrap.servers", Broker.bootstrap(), "group.id", this.topic, "auto.offset.reset",
								"earliest", "fetch.max.wait.ms", 100),
						new StringDeserializer(), new StringDeserializer()),
				properties);
		Broker.send(this.topic, null, "old");
		plain.start();
		awaitCommit(1);
		return plain;
	}

	private List<String> members() {
		return Broker.await(Broker.admin().describeConsumerGroups(List.of(this.topic)).all())
			.get(this.topic)
			.members()
			.stream()
			.map(MemberDescription::consumerId)
			.toList();
	}

	private void resetTo(long offset) {
		QueueApp.eventually()
			.ignoreExceptions()
			.untilAsserted(() -> Broker.await(Broker.admin()
				.alterConsumerGroupOffsets(this.topic,
						Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(offset)))
				.all()));
	}

	private void assertRefused(QueueApp.Builder app) {
		assertThatException().isThrownBy(app::start).withStackTraceContaining("'ordering' is not set");
	}

	private void assertContinues(QueueApp.Builder builder, long commit) {
		Broker.send(this.topic, null, "new");
		try (QueueApp app = builder.start()) {
			awaitCommit(commit);
			assertThat(app.bean(Billing.class).calls).containsExactly("new");
		}
	}

	private void awaitCommit(long offset) {
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == offset);
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(beans).with("topic", this.topic);
	}

	static class Billing {

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "${topic}", topics = "${topic}", groupId = "${topic}", autoStartup = "${starts:true}")
		void charge(String trip) {
			this.calls.add(trip);
		}

	}

	static class Matching {

		@QueueListener(id = "${topic}", topicPattern = "${topic}", groupId = "${topic}")
		void charge(String trip) {
		}

	}

}
