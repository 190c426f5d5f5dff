package io.queuestarter;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A listener whose id was its group has become a queue. The id is the name of the topic
 * here, and that group has processed the record "old".
 */
@Tag("broker")
class ForgottenGroupTests {

	private static final String MAIN = "startFailsBeforeItLeavesATraceAndTheOldGroupIsACure";

	private final String topic = Broker.newTopic("forgotten", 1);

	private final String inherited = this.topic + "-app";

	@BeforeEach
	void processOldRecord() {
		Broker.send(this.topic, null, "old");
		commitOld(this.topic, this.topic);
		Broker.send(this.topic, null, "new");
	}

	@Test
	void startFailsBeforeItLeavesATraceAndTheOldGroupIsACure() {
		assertThatException().isThrownBy(app(Billing.class)::start)
			.satisfies((ex) -> assertThat(ex).isInstanceOf(QueueConfigurationException.class))
			.withMessageContainingAll("groupId = \"" + this.topic + "\"", "groupId = \"" + this.inherited + "\"");
		assertThat(Broker.groups(this.inherited)).isEmpty();
		assertThat(Broker.await(Broker.admin().listTopics().names())).filteredOn((name) -> name.contains(this.topic))
			.noneMatch((name) -> name.endsWith("-dlq") || name.endsWith("-retry") || name.contains("reports"));

		try (QueueApp app = app(Named.class).with("group", this.topic).start()) {
			assertThat(callsOf(app)).containsExactly("new");
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = MAIN)
	void namingTheNewGroupIsTheOtherCure(boolean inAnnotation) {
		try (QueueApp app = app(inAnnotation ? Named.class : Billing.class)
			.with(inAnnotation ? "group" : "kafka-queue.listeners[" + this.topic + "].group", this.inherited)
			.start()) {
			assertThat(callsOf(app)).containsExactlyInAnyOrder("old", "new");
		}
	}

	@Test
	void queueThatHasRunInItsGroupKeepsRunning() {
		commitOld(this.inherited, this.topic);

		try (QueueApp app = app(Billing.class).start()) {
			assertThat(callsOf(app)).containsExactly("new");
		}
	}

	@Test
	@Variant(of = MAIN)
	void offsetsOfOtherTopicsDoNotCountForAPattern() {
		commitOld(this.inherited, Broker.newTopic("neighbour", 1));

		assertThatException().isThrownBy(app(Matching.class)::start)
			.withStackTraceContaining("groupId = \"" + this.topic + "\"");
	}

	@Test
	@Variant(of = MAIN)
	void queuesThatStartLaterAreCheckedEachTime() {
		try (QueueApp app = app(Billing.class).with("starts", false).start()) {
			Runnable start = app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(this.topic)::start;

			assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(start::run);
			assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(start::run);
			assertThat(app.queue(this.topic).isStarted()).isFalse();
		}
		try (QueueApp app = app().start()) {
			assertThatExceptionOfType(QueueException.class).isThrownBy(() -> put(app, this.topic))
				.withMessageContaining("groupId = \"" + this.topic + "\"");
			assertThat(Broker.groups(this.inherited)).isEmpty();
		}
	}

	@Test
	@Variant(of = MAIN)
	void silentBrokerDelaysOnlyTheFirstQueue() throws IOException {
		try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
				QueueApp app = app(Billing.class)
					.with("spring.kafka.bootstrap-servers", "127.0.0.1:" + silent.getLocalPort())
					.start()) {
			long start = System.nanoTime();
			IntStream.range(0, 3).forEach((number) -> put(app, "queue-" + number));

			assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(12));
			assertThat(List.of(this.topic, "queue-2")).allMatch((id) -> app.queue(id).isStarted());
		}
	}

	private static void put(QueueApp app, String id) {
		app.bean(QueueRegistry.class).put(id, String.class, (trip) -> {
		}, (options) -> options.topics(id));
	}

	private static void commitOld(String group, String topic) {
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
			.all());
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(beans).with("topic", this.topic).with("spring.kafka.consumer.group-id", this.inherited);
	}

	private List<String> callsOf(QueueApp app) {
		QueueApp.eventually().until(() -> Broker.committedSum(app.queue(this.topic).group(), this.topic) == 2);
		return app.bean(Billing.class).calls;
	}

	static class Billing {

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "${topic}", topics = "${topic}", autoStartup = "${starts:true}")
		void charge(String trip) {
			this.calls.add(trip);
		}

	}

	static class Named extends Billing {

		@Override
		@QueueListener(id = "${topic}", topics = "${topic}", groupId = "${group}")
		void charge(String trip) {
			super.charge(trip);
		}

	}

	static class Matching {

		@QueueListener(id = "${topic}", topicPattern = "${topic}")
		void charge(String trip) {
		}

	}

}
