package io.queuestarter.test;

import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.messaging.Message;

import io.queuestarter.QueueListener;

/**
 * The types of {@link RoundTripTests}, each with random values and a handler of each
 * form.
 */
final class PayloadKinds {

	static final List<String> FORMS = List.of("-value", "-message", "-record", "-batch", "-records");

	private PayloadKinds() {
	}

	static List<Kind<?>> all() {
		return List.of(new Kind<UUID>("ids", (random) -> new UUID(random.nextLong(), random.nextLong())) {
		}, new Kind<Long>("longs", (random) -> random.nextLong()) {
		}, new Kind<BigDecimal>("amounts", (random) -> BigDecimal.valueOf(random.nextLong(), random.nextInt(25))) {
		}, new Kind<Boolean>("flags", (random) -> random.nextBoolean()) {
		}, new Kind<Character>("letters", (random) -> "a\"\\é1[".charAt(random.nextInt(6))) {
		}, new Kind<Instant>("instants",
				(random) -> Instant.ofEpochSecond(random.nextInt(Integer.MAX_VALUE), random.nextInt(1_000_000_000))) {
		}, new Kind<LocalDate>("days", (random) -> LocalDate.ofEpochDay(random.nextInt(30_000))) {
		}, new Kind<Date>("dates", (random) -> new Date(random.nextLong(2_000_000_000_000L))) {
		}, new Kind<Duration>("durations", (random) -> Duration.ofMillis(random.nextInt(1_000_000))) {
		}, new Kind<URI>("addresses", (random) -> URI.create("urn:trip:" + random.nextInt(1000))) {
		}, new Kind<State>("states", (random) -> State.values()[random.nextInt(2)]) {
		}, new Kind<Code>("codes", (random) -> Code.values()[random.nextInt(2)]) {
		}, new Kind<Trip>("trips", (random) -> trip(random)) {
		}, new Kind<Trip[]>("triparrays", (random) -> new Trip[] { trip(random), trip(random) }) {
		}, new Kind<Map<String, Trip>>("tripmaps", (random) -> new HashMap<>(Map.of(text(random), trip(random)))) {
		}, new Kind<String>("texts", (random) -> text(random)) {
		});
	}

	private static Trip trip(Random random) {
		return new Trip(new UUID(random.nextLong(), 1), text(random), BigDecimal.valueOf(random.nextInt(), 2),
				List.of(random.nextLong()), State.CLOSED);
	}

	private static String text(Random random) {
		List<String> parts = List.of("\"", "\\", "{}", "é", "😀", "null", "1.0", "\n,");
		return random.ints(3, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining());
	}

	record Trip(UUID tripId, String note, BigDecimal amount, List<Long> stops, State state) {
	}

	enum State {

		@JsonProperty("is-open")
		OPEN,

		/** Its body gives it a class of its own. */
		CLOSED {
		}

	}

	enum Code {

		OK, DECLINED;

		@JsonValue
		int number() {
			return 1 - ordinal();
		}

	}

	public abstract static class Kind<T> {

		final List<Object> received = new ArrayList<>();

		final Function<Random, T> values;

		private final String name;

		Kind(String name, Function<Random, T> values) {
			this.name = name;
			this.values = values;
		}

		public String getName() {
			return this.name;
		}

		@QueueListener(id = "#{__listener.name}-value", topics = "#{__listener.name}-value",
				groupId = "g#{__listener.name}-value", batch = "false")
		void value(T value) {
			this.received.add(value);
		}

		@QueueListener(id = "#{__listener.name}-message", topics = "#{__listener.name}-message",
				groupId = "g#{__listener.name}-message")
		void message(Message<T> value) {
			this.received.add(value.getPayload());
		}

		@QueueListener(id = "#{__listener.name}-record", topics = "#{__listener.name}-record",
				groupId = "g#{__listener.name}-record")
		void record(ConsumerRecord<String, T> value) {
			this.received.add(value.value());
		}

		@QueueListener(id = "#{__listener.name}-batch", topics = "#{__listener.name}-batch",
				groupId = "g#{__listener.name}-batch", batchSize = "1")
		void batch(List<T> value) {
			this.received.add(value.get(0));
		}

		@QueueListener(id = "#{__listener.name}-records", topics = "#{__listener.name}-records",
				groupId = "g#{__listener.name}-records", batchSize = "1")
		void records(List<ConsumerRecord<String, T>> value) {
			this.received.add(value.get(0).value());
		}

	}

}
