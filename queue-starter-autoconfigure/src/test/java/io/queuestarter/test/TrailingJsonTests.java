package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.converter.JsonMessageConverter;
import org.springframework.kafka.support.serializer.JsonDeserializer;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A value is one JSON value, whichever mapper reads it. Spring Kafka's classes for
 * Jackson 2 stand for a mapper that stops after the first value.
 */
@SuppressWarnings("removal")
class TrailingJsonTests {

	private static final String TRIP = "{\"card\":\"}\\\"\",\"cents\":25.0}";

	private static final String SPRING = "org.springframework.kafka.support.serializer.";

	private static final String TYPE = "=io.queuestarter.test.TrailingJsonTests$Trip";

	private static final List<String> WITH_DESERIALIZER = List.of("deserializer", "wrapped");

	private final Handlers handlers = new Handlers();

	@Test
	void severalValuesAreUnprocessableWithJackson2sDefaults() {
		try (QueueSimulator queues = QueueSimulator.of(this.handlers,
				new SimulatorProperties(Map.of("spring.jackson.use-jackson2-defaults", true)))) {
			List.of("single", "record", "map", "batch").forEach((queue) -> takesOnlyOneValue(queues, queue));
			WITH_DESERIALIZER.forEach((queue) -> takesOnlyOneValue(queues, queue));

			assertThat(this.handlers.letters).hasSize(5).containsOnlyNulls();
			assertThat(queues.send("single", TRIP + TRIP).awaitDeadLettered().exceptionMessage())
				.contains("continues after its first JSON value");
			assertThat(queues.send("key", TRIP + TRIP, "trip").awaitDeadLettered().exceptionMessage())
				.contains("The key continues");
			queues.send("key", TRIP, "trip").awaitProcessed();
			assertThat(queues.send("number", "1\n2").awaitDeadLettered().reason()).isEqualTo("unprocessable");
			queues.send("number", " 12\n").awaitProcessed();
			assertThat(queues.send("array", "[" + TRIP + "," + TRIP + "]").awaitDeadLettered().exceptionMessage())
				.contains("has 2 elements");
			queues.send("array", "[" + TRIP + "]").awaitProcessed();
			queues.send("own", TRIP + TRIP).awaitProcessed();
		}
	}

	@Test
	void severalValuesAreUnprocessableWithAJsonConverter() {
		try (QueueSimulator queues = QueueSimulator.of(this.handlers, new JsonMessageConverter())) {
			List.of("single", "record", "batch").forEach((queue) -> takesOnlyOneValue(queues, queue));
		}
	}

	@Test
	void applicationCanAllowTrailingText() {
		try (QueueSimulator queues = QueueSimulator.of(this.handlers,
				new SimulatorProperties(Map.of("spring.jackson.deserialization.fail-on-trailing-tokens", false)))) {
			queues.send("single", TRIP + " signed").awaitProcessed();
			queues.send("deserializer", TRIP + " signed").awaitProcessed();

			assertThat(this.handlers.calls).hasSize(2);
		}
	}

	private void takesOnlyOneValue(QueueSimulator queues, String queue) {
		this.handlers.calls.clear();
		for (String rest : List.of(TRIP + TRIP, "\n" + TRIP, "," + TRIP, " null", "}")) {
			assertThat(queues.send(queue, TRIP + rest).awaitDeadLettered().reason()).as("%s: %s", queue, rest)
				.isEqualTo("unprocessable");
		}
		queues.send(queue, " " + TRIP + " \t\r\n");
		queues.advance(Duration.ofSeconds(1));
		assertThat(this.handlers.calls).as(queue).hasSize(1);
	}

	public record Trip(String card, int cents) {

	}

	/** Reads the bytes itself, so they need not be one JSON value. */
	public static class OwnFormat extends JsonDeserializer<Trip> {

		@Override
		public Trip deserialize(String topic, Headers headers, byte[] data) {
			return new Trip("all", data.length);
		}

	}

	static class Handlers {

		private final List<Object> calls = new ArrayList<>();

		private final List<Trip> letters = new ArrayList<>();

		@QueueListener(id = "single", topics = "single", groupId = "single")
		void single(Trip trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "record", topics = "record", groupId = "record")
		void record(ConsumerRecord<String, Trip> record) {
			this.calls.add(record.value());
		}

		@QueueDeadLetterListener(queue = "record")
		void letter(QueueDeadLetter letter, @Nullable Trip trip) {
			this.letters.add(trip);
		}

		@QueueListener(id = "map", topics = "map", groupId = "map")
		void map(Map<String, Object> trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "batch", topics = "batch", groupId = "batch")
		void batch(List<Trip> trips) {
			this.calls.addAll(trips);
		}

		@QueueListener(id = "number", topics = "number", groupId = "number")
		void number(Long cents) {
			this.calls.add(cents);
		}

		@QueueListener(id = "deserializer", topics = "deserializer", groupId = "deserializer", properties = {
				"value.deserializer=" + SPRING + "JsonDeserializer", "spring.json.value.default.type" + TYPE })
		void deserializer(Trip trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "wrapped", topics = "wrapped", groupId = "wrapped",
				properties = { "value.deserializer=" + SPRING + "ErrorHandlingDeserializer",
						"spring.deserializer.value.delegate.class=" + SPRING + "JsonDeserializer",
						"spring.json.value.default.type" + TYPE })
		void wrapped(Trip trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "key", topics = "key", groupId = "key", properties = {
				"key.deserializer=" + SPRING + "JsonDeserializer", "spring.json.key.default.type" + TYPE })
		void key(String trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "array", topics = "array", groupId = "array", properties = {
				"value.deserializer=" + SPRING + "JsonDeserializer", "spring.json.value.default.type" + TYPE + "[]" })
		void array(Trip trip) {
			this.calls.add(trip);
		}

		@QueueListener(id = "own", topics = "own", groupId = "own",
				properties = "value.deserializer=io.queuestarter.test.TrailingJsonTests$OwnFormat")
		void own(Trip trip) {
			this.calls.add(trip);
		}

	}

}
