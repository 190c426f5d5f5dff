package io.queuestarter.internal.engine.spread;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Few partitions need not leave instances idle.
 */
@Tag("broker")
class EveryInstanceWorksTests {

	@Test
	void annotatedQueuesOfOnePartitionSpread() {
		QueueApp.Builder app = QueueApp.of(TwoQueues.class)
			.with("topic", Broker.newTopic("small", 1))
			.with("spring.kafka.consumer.properties.group.protocol", "classic");
		try (QueueApp first = app.start()) {
			QueueApp.eventually().until(() -> partitions(first) == 2);

			try (QueueApp second = app.start()) {
				QueueApp.eventually()
					.untilAsserted(
							() -> assertThat(List.of(partitions(first), partitions(second))).containsExactly(1L, 1L));
			}
		}
	}

	private static long partitions(QueueApp app) {
		return Stream.of("billing", "mail").filter((id) -> !app.queue(id).partitions().isEmpty()).count();
	}

	@Test
	void relayFeedsTwelvePartitionsFromFourAndKeepsIdKeyAndHeaders() {
		String topic = Broker.newTopic("narrow", 4);
		Broker.createTopic(topic + "-wide", 12, Map.of());
		Broker.sendAll(IntStream.range(0, 200)
			.mapToObj((number) -> new ProducerRecord<>(topic, null, Broker.bytes("card" + number),
					Broker.bytes("trip" + number), new RecordHeaders().add("shop", Broker.bytes("shop" + number)))));

		try (QueueApp app = QueueApp.of(Relay.class).with("topic", topic).start()) {
			Relay relay = app.bean(Relay.class);
			QueueApp.eventually().until(() -> relay.charged.size() == 200);

			assertThat(relay.partitions).hasSize(12);
			assertThat(relay.charged).containsExactlyInAnyOrderElementsOf(IntStream.range(0, 200)
				.mapToObj((number) -> List.of(relay.ids.get("trip" + number), "card" + number, "trip" + number,
						"shop" + number))
				.toList());
		}
	}

	static class TwoQueues {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}-billing")
		void charge(String trip) {
		}

		@QueueListener(id = "mail", topics = "${topic}", groupId = "${topic}-mail")
		void mail(String trip) {
		}

	}

	/** The example of recipes/more-instances.md. */
	static class Relay {

		final Map<String, String> ids = new ConcurrentHashMap<>();

		final List<List<String>> charged = new CopyOnWriteArrayList<>();

		final Set<Integer> partitions = ConcurrentHashMap.newKeySet();

		private final KafkaTemplate<String, String> kafka;

		Relay(KafkaTemplate<String, String> kafka) {
			this.kafka = kafka;
		}

		@QueueListener(id = "relay", topics = "${topic}", groupId = "${topic}", ordering = "key")
		CompletableFuture<?> relay(ConsumerRecord<String, String> trip, QueueContext context) {
			this.ids.put(trip.value(), context.id());
			ProducerRecord<String, String> copy = new ProducerRecord<>(trip.topic() + "-wide", null, trip.key(),
					trip.value(), trip.headers());
			copy.headers().add("trip-id", context.id().getBytes(StandardCharsets.UTF_8));
			return this.kafka.send(copy);
		}

		@QueueListener(id = "billing", topics = "${topic}-wide", groupId = "${topic}")
		void charge(ConsumerRecord<String, String> trip, @Header("trip-id") String id, @Header("shop") String shop) {
			this.partitions.add(trip.partition());
			this.charged.add(List.of(id, trip.key(), trip.value(), shop));
		}

	}

}
