package io.queuestarter.internal.control.topics;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.actuate.QueuesEndpoint;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Services whose topic patterns match each other's side, dead-letter and report topics.
 */
@Tag("broker")
class NeighbourTests {

	private static final String KEYS = "kafka-queue.defaults.";

	private final String prefix = Broker.newTopic("orders", 1) + ".";

	private final String topic = this.prefix + "eu";

	@BeforeEach
	void createSource() {
		Broker.createTopic(this.topic, 1, Map.of());
	}

	@Test
	void topicsStayFixedAndEachServiceHandlesEachRecordOnce() {
		try (QueueApp one = service("a").start(); QueueApp other = service("b").start()) {
			sendEachKind(this.topic, "a", "b");

			awaitHandledOnce(one, other);
			awaitRead("a", this.topic + "-b-retry");
			awaitRead("b", this.topic + "-a-retry");
			awaitHandledOnce(one, other);
			assertThat(topics()).containsOnly("eu", "eu-dlq", "eu-a-retry", "eu-a-retry-scheduled", "eu-b-retry",
					"eu-b-retry-scheduled");
		}
	}

	@Test
	void neighbourMayNameItsTopicsFreely() {
		try (QueueApp one = service("a").start();
				QueueApp other = service("b").with(KEYS + "retry.side-topic", "{topic}.wait")
					.with(KEYS + "dlq.topic", "{topic}.dead")
					.with(KEYS + "reports.topic", this.topic + ".reports")
					.start()) {
			sendEachKind(this.topic, "a", "b");

			awaitHandledOnce(one, other);
			Stream.of(".wait", ".wait-scheduled", ".dead", ".reports")
				.forEach((end) -> awaitRead("a", this.topic + end));
			awaitRead("b", this.topic + "-dlq");
			awaitHandledOnce(one, other);
			assertThat(topics()).containsOnly("eu", "eu-dlq", "eu-a-retry", "eu-a-retry-scheduled", "eu.wait",
					"eu.wait-scheduled", "eu.dead", "eu.reports");
		}
	}

	@Test
	void forwardedRecordIsNotForwardedBackAndForth() {
		Function<String, QueueApp> start = (id) -> service(id).with(KEYS + "lanes.header", "tenancy")
			.with(KEYS + "lanes.on-foreign", "forward")
			.with(KEYS + "lanes.forward-topic", "{topic}-from-" + id)
			.start();
		try (QueueApp one = start.apply("a"); QueueApp other = start.apply("b")) {
			send(this.topic, "foreign", Map.of("tenancy", "test"));

			awaitRead("a", this.topic + "-from-b");
			awaitRead("b", this.topic + "-from-a");
			assertThat(topics()).filteredOn((name) -> name.contains("from")).containsOnly("eu-from-a", "eu-from-b");
		}
	}

	@Test
	void ownTopicWithTheNameOfASideTopicIsASource() {
		String own = this.topic + "-manual-retry";
		Broker.createTopic(own, 1, Map.of());
		try (QueueApp app = service("a").with("management.endpoints.web.exposure.include", "queues").start()) {
			QueueApp.eventually().until(() -> topics().contains("eu-a-retry"));
			assertThatExceptionOfType(InvalidParameterException.class).as("a topic that matches, but does not exist")
				.isThrownBy(() -> app.bean(QueuesEndpoint.class)
					.act("a", "pause", this.prefix + "ue-0", null, "INC-7", null, null, null));
			sendEachKind(own, "a");

			awaitHandledOnce(app);
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(topics()).contains("eu-manual-retry-dlq", "eu-manual-retry-a-retry"));
		}
	}

	@Test
	void recordRunsThatWaitsInASideTopicForANeighboursTopic() {
		String neighbours = this.topic + "-b-retry";
		String nested = neighbours + "-a-retry";
		Stream.of(neighbours, nested).forEach((name) -> Broker.createTopic(name, 1, Map.of()));
		send(nested, "waiting", Map.of(KafkaHeaders.DLT_ORIGINAL_TOPIC, neighbours,
				KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, this.prefix + "a"));

		try (QueueApp app = service("a").start()) {
			awaitRead("a", nested);
			assertThat(app.bean(Orders.class).handled).containsExactly("waiting");
		}
	}

	/** Kafka's consumer would look for new topics only every five minutes. */
	private QueueApp.Builder service(String id) {
		return QueueApp.of(Orders.class)
			.with("id", id)
			.with("group", this.prefix + id)
			.with("pattern", this.prefix.replace(".", "[.]") + ".*")
			.with("spring.kafka.consumer.properties.metadata.max.age.ms", 500);
	}

	private void sendEachKind(String source, String... ids) {
		send(source, "good", Map.of());
		send(source, "bad", Map.of());
		Stream.of(ids).forEach((id) -> awaitRead(id, source));
		send(source, "later", Map.of(QueueSchedule.HEADER, Instant.now().plusSeconds(12).toString()));
	}

	private static void send(String topic, String value, Map<String, String> headers) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes(value));
		headers.forEach((name, text) -> record.headers().add(name, Broker.bytes(text)));
		Broker.send(record);
	}

	private static void awaitHandledOnce(QueueApp... apps) {
		for (QueueApp app : apps) {
			List<String> handled = app.bean(Orders.class).handled;
			RigService.patiently().until(() -> handled.size() >= 3);
			assertThat(handled).containsExactlyInAnyOrder("good", "bad", "later");
		}
	}

	private void awaitRead(String id, String name) {
		RigService.patiently()
			.alias(id + " reads " + name)
			.until(() -> Broker.committedSum(this.prefix + id, name) > 0);
	}

	private List<String> topics() {
		return Broker.await(Broker.admin().listTopics().names())
			.stream()
			.filter((name) -> name.startsWith(this.prefix))
			.map((name) -> name.substring(this.prefix.length()))
			.toList();
	}

	static class Orders {

		final List<String> handled = new CopyOnWriteArrayList<>();

		@QueueListener(id = "${id}", topicPattern = "${pattern}", groupId = "${group}")
		void handle(String value) {
			this.handled.add(value);
			if (value.equals("bad")) {
				throw new QueueRejectException("Declined");
			}
		}

	}

}
