package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the log and the dead letter say if a deserializer does not suit the handler.
 */
class DeserializerCureTests {

	private static final String SPRING = "org.springframework.kafka.support.serializer.";

	private static final String JSON = "value.deserializer=" + SPRING + "JsonDeserializer";

	/** Spring Boot 3 has only the deserializer for Jackson 2. */
	private static final String NEWEST = "#{T(org.springframework.util.ClassUtils).isPresent('" + SPRING
			+ "JacksonJsonDeserializer', null) ? 'Jackson' : ''}JsonDeserializer";

	private static final String TRUSTED = "spring.json.trusted.packages=io.queuestarter.test";

	private static final String OWN = "io.queuestarter.test.DeserializerCureTests$";

	private static final List<Object> RECEIVED = new ArrayList<>();

	private static final QueueSimulator QUEUES = QueueSimulator.of(new Handlers(), new ByType());

	private final LogLines log = LogLines.of("io.queuestarter.failures", Level.WARN);

	@AfterEach
	void forget() {
		this.log.close();
		RECEIVED.clear();
	}

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			long-key, 8 bytes, java.lang.Long, key.deserializer=org.apache.kafka.common.serialization.LongDeserializer
			long-keys, 8 bytes, java.lang.Long, LongDeserializer
			long-later, 8 bytes, java.lang.Long, LongDeserializer
			long-header, 8 bytes, java.lang.Long, LongDeserializer
			long-headers, 8 bytes, java.lang.Long, LongDeserializer
			long-message, 8 bytes, java.lang.Long, LongDeserializer
			long-key, 4711, java.lang.Long, take it as a String
			int-key, 4 bytes, java.lang.Integer, IntegerDeserializer
			uuid-key, secret, java.util.UUID, UUIDDeserializer
			bytes-key, secret, byte[], ByteArrayDeserializer
			bytes-header, secret, byte[], ByteArrayDeserializer
			json-key, {"card":"secret"}, $Trip, spring.json.key.default.type=io.queuestarter
			json-header, {"card":"secret"}, $Trip, spring.json.key.default.type=io.queuestarter
			""")
	void keyOfAnotherTypeNamesItsDeserializer(String queue, String key, String type, String cure) {
		TestRecord record = send(queue, key, "secret", null).awaitDeadLettered();

		assertThat(record.reason()).isEqualTo("retries_exhausted");
		assertThat(warning()).contains("takes the key as", type, "StringDeserializer", cure)
			.doesNotContain("secret", "4711");
		assertThat(record.exceptionMessage().contains(cure)).as("cure in the letter, unless the handler threw")
			.isEqualTo(queue.endsWith("-header"));
	}

	@Test
	void suggestedPropertiesWork() {
		QUEUES
			.send(new ProducerRecord<>("long-cured", new LongSerializer().serialize("", 4711L),
					bytes("{\"card\":\"visa\",\"cents\":1}")))
			.awaitProcessed();
		send("json-cured", "{\"card\":\"visa\",\"cents\":1}", "trip", null).awaitProcessed();

		assertThat(RECEIVED).containsExactly(4711L, "visa", "visa");
	}

	@Test
	void keyThatIsNotReadOrCanBeConvertedNeedsNoDeserializer() {
		send("unread", "8 bytes", "trip", null).awaitProcessed();
		send("long-header", "4711", "trip", null).awaitProcessed();

		assertThat(this.log.texts(Level.WARN)).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "unread, 8 bytes, cast", "long-header, many, trip", "long-value, key, too many" })
	void otherFailureIsNotBlamedOnTheDeserializer(String queue, String key, String value) {
		send(queue, key, value, null).awaitDeadLettered();

		assertThat(warning()).doesNotContain("StringDeserializer");
	}

	@ParameterizedTest
	@ValueSource(strings = { "long-value", "long-values", "long-record" })
	void binaryNumberNamesItsDeserializer(String queue) {
		TestRecord record = send(queue, "key", "8 bytes", null).awaitDeadLettered();

		assertThat(record.reason()).isEqualTo("unprocessable");
		assertThat(List.of(warning(), record.exceptionMessage()))
			.allSatisfy((text) -> assertThat(text).contains("takes the value as java.lang.Long",
					"value.deserializer=org.apache.kafka.common.serialization.LongDeserializer"));
	}

	@ParameterizedTest
	@CsvSource({ "com.sender.Trip, undecodable, spring.json.trusted.packages",
			OWN + "Gone, undecodable, is not on the classpath", ", undecodable, spring.json.value.default.type",
			OWN + "Refund, unprocessable, created " + OWN + "Refund",
			"java.lang.Object, unprocessable, created java.util.LinkedHashMap",
			"java.lang.Long, undecodable, malformed" })
	void leftoverJsonDeserializerNamesCauseAndCure(String type, String reason, String cause) {
		for (String queue : List.of("json", "newest", "wrapped", "by-type")) {
			TestRecord record = send(queue, "secret", "{\"card\":\"secret\"}", type).awaitDeadLettered();

			assertThat(record.reason()).isEqualTo(reason);
			assertThat(warning()).contains("'" + queue + "'").doesNotContain("secret");
			assertThat(List.of(warning(), record.exceptionMessage())).allSatisfy((text) -> assertThat(text)
				.contains(cause, "JsonDeserializer", "remove spring.kafka.consumer.value-deserializer"));
		}
	}

	@ParameterizedTest
	@CsvSource({ "json-batch, {}, java.lang.Object", "json-record, {}, java.lang.Object",
			"json-generic, {\"content\":{}}, " + OWN + "Box" })
	void mapThatFailsInTheHandlerNamesTheCure(String queue, String json, String type) {
		send(queue, "key", json, type).awaitDeadLettered();

		assertThat(warning()).contains("created java.util.LinkedHashMap",
				"remove spring.kafka.consumer.value-deserializer");
	}

	@Test
	void batchThatCannotBeConvertedLogsNoStackTraceWithItsValue() {
		try (LogLines lines = LogLines.of("io.queuestarter.internal.spring.listener", Level.INFO)) {
			send("long-values", "key", "secret", null).awaitDeadLettered();

			assertThat(lines.stacks(Level.INFO)).isZero();
		}
	}

	private String warning() {
		return this.log.texts(Level.WARN).stream().reduce((first, last) -> last).orElseThrow();
	}

	private static TestRecord send(String queue, String key, String value, String type) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(queue, bytes(key), bytes(value));
		if (type != null) {
			record.headers().add("__TypeId__", bytes(type));
		}
		return QUEUES.send(record);
	}

	private static byte[] bytes(String text) {
		return text.endsWith(" bytes") ? new byte[text.charAt(0) - '0'] : text.getBytes(StandardCharsets.UTF_8);
	}

	record Trip(String card, int cents) {
	}

	record Refund(String card) {
	}

	record Box<T>(T content) {
	}

	@QueueListener(id = "by-type", topics = "by-type", groupId = "by-type", properties = { JSON, TRUSTED })
	static class ByType {

		@KafkaHandler
		void charge(Trip trip) {
		}

	}

	static class Handlers {

		@QueueListener(id = "long-key", topics = "long-key", groupId = "long-key")
		void longKey(ConsumerRecord<Long, String> record) {
			RECEIVED.add(record.key().longValue());
		}

		@QueueListener(id = "int-key", topics = "int-key", groupId = "int-key")
		void intKey(ConsumerRecord<Integer, String> record) {
			RECEIVED.add(record.key().intValue());
		}

		@QueueListener(id = "uuid-key", topics = "uuid-key", groupId = "uuid-key")
		void uuidKey(ConsumerRecord<UUID, String> record) {
			RECEIVED.add(record.key().version());
		}

		@QueueListener(id = "bytes-key", topics = "bytes-key", groupId = "bytes-key")
		void bytesKey(ConsumerRecord<byte[], String> record) {
			RECEIVED.add(record.key().length);
		}

		@QueueListener(id = "json-key", topics = "json-key", groupId = "json-key")
		void jsonKey(ConsumerRecord<Trip, String> record) {
			RECEIVED.add(record.key().card());
		}

		@QueueListener(id = "json-cured", topics = "json-cured", groupId = "json-cured",
				properties = { "key.deserializer=" + SPRING + NEWEST, "spring.json.key.default.type=" + OWN + "Trip" })
		void jsonCured(ConsumerRecord<Trip, String> record) {
			RECEIVED.add(record.key().card());
		}

		@QueueListener(id = "long-cured", topics = "long-cured", groupId = "long-cured",
				properties = "key.deserializer=org.apache.kafka.common.serialization.LongDeserializer")
		void longCured(ConsumerRecord<Long, Trip> record) {
			RECEIVED.add(record.key().longValue());
			RECEIVED.add(record.value().card());
		}

		@QueueListener(id = "long-keys", topics = "long-keys", groupId = "long-keys")
		void longKeys(List<ConsumerRecord<Long, String>> records) {
			RECEIVED.add(records.get(0).key() + 1);
		}

		@QueueListener(id = "long-later", topics = "long-later", groupId = "long-later")
		CompletableFuture<Long> longLater(ConsumerRecord<Long, String> record) {
			return CompletableFuture.completedFuture(1).thenApply((one) -> record.key() + one);
		}

		@QueueListener(id = "long-header", topics = "long-header", groupId = "long-header")
		void longHeader(String value, @Header(KafkaHeaders.RECEIVED_KEY) long key) {
		}

		@QueueListener(id = "bytes-header", topics = "bytes-header", groupId = "bytes-header")
		void bytesHeader(String value, @Header(KafkaHeaders.RECEIVED_KEY) byte[] key) {
		}

		@QueueListener(id = "json-header", topics = "json-header", groupId = "json-header")
		void jsonHeader(String value, @Header(KafkaHeaders.RECEIVED_KEY) Trip key) {
		}

		@QueueListener(id = "long-headers", topics = "long-headers", groupId = "long-headers")
		void longHeaders(List<String> values, @Header(KafkaHeaders.RECEIVED_KEY) List<Long> keys) {
			RECEIVED.add(keys.get(0) + 1);
		}

		@QueueListener(id = "long-message", topics = "long-message", groupId = "long-message")
		void longMessage(Message<String> message) {
			RECEIVED.add(message.getHeaders().get(KafkaHeaders.RECEIVED_KEY, Long.class));
		}

		@QueueListener(id = "unread", topics = "unread", groupId = "unread")
		void unread(ConsumerRecord<Long, Object> record) {
			if (record.value().equals("cast")) {
				RECEIVED.add(((Trip) record.value()).card());
			}
		}

		@QueueListener(id = "long-value", topics = "long-value", groupId = "long-value")
		void longValue(Long value) {
		}

		@QueueListener(id = "long-values", topics = "long-values", groupId = "long-values")
		void longValues(List<Long> values) {
		}

		@QueueListener(id = "long-record", topics = "long-record", groupId = "long-record")
		void longRecord(ConsumerRecord<Long, Long> record) {
		}

		@QueueListener(id = "json", topics = "json", groupId = "json", properties = { JSON, TRUSTED })
		void json(Trip trip) {
		}

		@QueueListener(id = "newest", topics = "newest", groupId = "newest",
				properties = { "value.deserializer=" + SPRING + NEWEST, TRUSTED })
		void newest(Trip trip) {
		}

		@QueueListener(id = "wrapped", topics = "wrapped", groupId = "wrapped",
				properties = { "value.deserializer=" + SPRING + "ErrorHandlingDeserializer",
						"spring.deserializer.value.delegate.class=" + SPRING + NEWEST, TRUSTED })
		void wrapped(Trip trip) {
		}

		@QueueListener(id = "json-batch", topics = "json-batch", groupId = "json-batch", properties = JSON)
		void jsonBatch(List<Trip> trips) {
			RECEIVED.add(trips.get(0).card());
		}

		@QueueListener(id = "json-record", topics = "json-record", groupId = "json-record", properties = JSON)
		void jsonRecord(ConsumerRecord<String, Trip> record) {
			RECEIVED.add(record.value().card());
		}

		@QueueListener(id = "json-generic", topics = "json-generic", groupId = "json-generic",
				properties = { JSON, TRUSTED })
		void jsonGeneric(Box<Trip> box) {
			RECEIVED.add(box.content().card());
		}

	}

}
