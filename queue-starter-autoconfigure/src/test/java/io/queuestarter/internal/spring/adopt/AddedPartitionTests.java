package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.annotation.KafkaListener;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Where an adopted listener, which skips old records, starts without an offset. */
@Tag("broker")
class AddedPartitionTests {

	@ParameterizedTest
	@Cases(value = { "name", "pattern" }, variants = "latest")
	void partitionThatWasAddedDuringAStopIsReadFromItsBeginning(String subscription) {
		String topic = Broker.newTopic("added", 1);
		send(topic, 0, "old", 3);
		Supplier<QueueApp> start = () -> {
			QueueApp.Builder app = app(topic, subscription.equals("pattern") ? ByPattern.class : ByName.class);
			return (subscription.equals("latest") ? app.with("spring.kafka.consumer.auto-offset-reset", "latest") : app)
				.start();
		};
		try (QueueApp app = start.get()) {
			awaitCommitted(topic, 3);
			assertThat(app.bean(Calls.class).values).isEmpty();
		}
		Broker.growTopic(topic, 2);
		send(topic, 1, "new", 10);

		try (QueueApp app = start.get()) {
			awaitCommitted(topic, 13);

			assertThat(app.bean(Calls.class).values).hasSize(10);
		}
	}

	/** Each of the four consumers is a member, and commits its first position at once. */
	@Test
	void membersThatStartANewGroupTogetherRunNoOldRecord() {
		String topic = Broker.newTopic("together", 8);
		IntStream.range(0, 8).forEach((partition) -> send(topic, partition, "old", 1));

		try (QueueApp app = app(topic, ByName.class).with("spring.kafka.listener.concurrency", 2).start();
				QueueApp other = app(topic, ByName.class).with("spring.kafka.listener.concurrency", 2).start()) {
			awaitCommitted(topic, 8);
			IntStream.range(0, 8).forEach((partition) -> send(topic, partition, "new", 1));
			awaitCommitted(topic, 16);

			assertThat(List.of(app, other)).flatMap((each) -> each.bean(Calls.class).values).containsOnly("new");
		}
	}

	private static QueueApp.Builder app(String topic, Class<?> listener) {
		return QueueApp.of(listener).with("topic", topic).with("kafka-queue.adopt", "billing");
	}

	private static void send(String topic, int partition, String value, int count) {
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(topic, partition, null, Broker.bytes(value))));
	}

	private static void awaitCommitted(String topic, long records) {
		QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == records);
	}

	static class Calls {

		final List<String> values = new CopyOnWriteArrayList<>();

	}

	static class ByName extends Calls {

		@KafkaListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			this.values.add(trip);
		}

	}

	static class ByPattern extends Calls {

		@KafkaListener(id = "billing", topicPattern = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			this.values.add(trip);
		}

	}

}
