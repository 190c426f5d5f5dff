package io.queuestarter;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records without a value.
 */
@Tag("broker")
class TombstoneTests {

	@Test
	void onlyHandlersThatAllowNullReceiveThem() {
		String topic = Broker.newTopic("tombstones", 1);
		Broker.sendAll(IntStream.range(0, 320)
			.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes((number < 300) ? null : "{\"cents\":5}"))));

		try (QueueApp app = QueueApp.of(Trips.class, NullableHandler.class).with("topic", topic).start()) {
			QueueApp.eventually()
				.until(() -> Stream.of("-strict", "-nullable", "-payload", "-kotlin")
					.allMatch((queue) -> Broker.committedOffset(topic + queue, topic, 0) == 320));

			assertThat(app.bean(Trips.class).calls)
				.isEqualTo(Map.of("strict Trip[cents=5]", 20, "nullable Trip[cents=5]", 20, "nullable null", 300,
						"payload Trip[cents=5]", 20, "payload null", 300));
			assertThat(app.bean(NullableHandler.class).getValues()).filteredOn(Objects::isNull).hasSize(300);
			assertThat(Broker.letters(topic + "-dlq")).hasSize(300).allMatch((letter) -> letter.value() == null);
		}
	}

	record Trip(int cents) {
	}

	static class Trips {

		final Map<String, Integer> calls = new ConcurrentHashMap<>();

		@QueueListener(id = "strict", topics = "${topic}", groupId = "${topic}-strict", ordering = "partition",
				maxAttempts = "1")
		void strict(Trip trip) {
			this.calls.merge("strict " + trip, 1, Integer::sum);
		}

		@QueueListener(id = "nullable", topics = "${topic}", groupId = "${topic}-nullable")
		void nullable(@Nullable Trip trip, QueueContext context) {
			this.calls.merge("nullable " + trip, 1, Integer::sum);
		}

		@QueueListener(id = "payload", topics = "${topic}", groupId = "${topic}-payload")
		void payload(@Header(name = "zone", required = false) @Nullable String zone, @Payload @Nullable Trip trip) {
			this.calls.merge("payload " + ((zone != null) ? zone : trip), 1, Integer::sum);
		}

	}

}
