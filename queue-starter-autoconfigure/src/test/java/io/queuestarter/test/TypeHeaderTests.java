package io.queuestarter.test;

import java.io.Serializable;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.messaging.Message;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which class a handler gets for a type header.
 */
class TypeHeaderTests {

	private static final String OWN = "io.queuestarter.test.TypeHeaderTests$";

	private static final String NO_MAPPING = "spring.json.type.mapping=";

	private static final String JSON = "{\"id\":\"t-1\"}";

	private static final List<Object> RECEIVED = new ArrayList<>();

	private static final QueueSimulator QUEUES = simulator();

	private final LogLines log = LogLines.of("io.queuestarter.internal.engine.handler.decode.type", Level.WARN);

	private static QueueSimulator simulator() {
		return QueueSimulator.of(
				new SimulatorProperties(Map.of("spring.kafka.consumer.properties.spring.json.type.mapping",
						"ride:$Trip, back : $Refund,\n tip:$Tip,pool:$Pooled,event:$Event".replace("$", OWN),
						"spring.kafka.producer.properties.spring.json.type.mapping", "sent:" + OWN + "Refund",
						"kafka-queue.listeners.laned.lanes.header", "lane",
						"kafka-queue.listeners.laned.lanes.named.test.values", "test")),
				new EarlyLane(), new Handlers(), new WithoutDefault(), new DefaultTakesAny(), new DefaultTakesText(),
				new AlsoText());
	}

	@AfterEach
	void forget() {
		RECEIVED.clear();
		this.log.close();
	}

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			# Aliases of the mapping.
			class-any     | ride    | Trip           |
			class-any     | back    | Refund         |
			class-any     | tip     | default Tip    |
			class-any     | pool    | Pooled         |
			class-only    | ride    | Trip           |
			class-only    | tip     | refused        |
			any           | ride    | Trip           |
			any-record    | ride    | Trip           |
			any-message   | back    | Refund         |
			any-batch     | back    | Refund         |
			any-records   | back    | Refund         |
			any-messages  | back    | Refund         |
			serializable  | ride    | Trip           |
			event         | back    | Refund         |
			trip          | pool    | Pooled         |
			trip          | back    | refused        |
			trip          | event   | Trip           |
			trip-record   | back    | refused        |
			trip-batch    | back    | refused        |
			trip-optional | back    | refused        |
			own-mapping   | ride    | Refund         |
			# A method that takes text keeps its records.
			class-text    | ride    | Trip           |
			class-text    | tip     | default String |
			class-text    | $Refund | Refund         |
			text          | ride    | String         |
			text-record   | ride    | String         |
			beside-text   | ride    | String         |
			any-bytes     | ride    | Trip           |
			class-text    | journey | default String | knows no class
			class-string  | tip     | refused        |
			# Names of classes.
			any-record    | java.util.UUID | refused        |
			trip          | $Refund | refused        |
			trip          | $Pooled | Pooled         |
			trip-record   | $Pooled | Pooled         |
			trip-batch    | $Refund | refused        |
			view          | ride    | refused        |
			event         | $Tip    | Tip            |
			unmapped-trip | $Refund | refused        |
			trusting      | $Refund | Refund         |
			class-any     | $Pooled | Pooled         |
			class-any     | $Tip    | default Tip    |
			any-record    | java.util.ImmutableCollections$MapN | LinkedHashMap  |
			default-type  |         | Trip           |
			# The alias of the application's own producer.
			class-only    | sent    | Refund         |
			any-record    | sent    | Refund         |
			# An unknown or untrusted name must be that of the parameter.
			trip          | com.sender.Refund | refused        |
			trip          | refund  | refused        |
			trip-record   | com.sender.Refund | refused        |
			trip-batch    | com.sender.Refund | refused        |
			trip-optional | com.sender.Refund | refused        |
			trip          | org.apache.kafka.common.TopicPartition | refused        |
			trip          | [Lcom.sender.Trip; | refused        |
			trip          | com.sender.Trip | Trip           |
			trip          | com.sender.Events$Trip | Trip           |
			trip          | trip    | Trip           |
			map           | com.sender.Refund | LinkedHashMap  |
			text          | com.sender.Refund | String         |
			ignoring      | com.sender.Refund | Trip           |
			# Maps and trees say nothing.
			trip          | java.util.concurrent.ConcurrentHashMap | Trip           |
			trip          | tools.jackson.databind.node.ObjectNode | Trip           |
			trip          | java.util.HashMap | Trip           |
			trip          | [Ljava.lang. | Trip           |
			trip          |         | Trip           |
			class-only    | com.sender.Trip | Trip           |
			map           | back    | LinkedHashMap  |
			ignoring      | back    | Trip           |
			any-record    | journey | String         | knows no class for the type 'journey'
			any-record    | java.lang.ProcessBuilder | String         | knows no class
			untrusting    | $Trip   | String         | spring.json.trusted.packages
			class-any     | journey | default String | knows no class
			""")
	void handlerGetsTheClassThatTheRulesChoose(String queue, String header, String expected, String warning) {
		assertThat(outcome(queue, header)).isEqualTo(expected);
		assertThat(outcome(queue, header)).isEqualTo(expected);

		assertThat(this.log.texts(Level.WARN)).hasSize((warning != null) ? 1 : 0)
			.allSatisfy((line) -> assertThat(line).contains(warning, "'" + queue + "'"));
	}

	private static String outcome(String queue, String header) {
		RECEIVED.clear();
		TestRecord sent = QUEUES.send(record(queue, header, JSON));
		if (RECEIVED.isEmpty()) {
			assertThat(sent.awaitDeadLettered().reason()).isEqualTo("unprocessable");
			return "refused";
		}
		Object payload = RECEIVED.get(RECEIVED.size() - 1);
		if (payload instanceof Event) {
			assertThat(payload).hasFieldOrPropertyWithValue("id", "t-1");
		}
		return ((RECEIVED.size() > 1) ? RECEIVED.get(0) + " " : "") + payload.getClass().getSimpleName();
	}

	private static ProducerRecord<byte[], byte[]> record(String topic, String type, String value) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes(value));
		if (type != null) {
			record.headers().add("__TypeId__", Broker.bytes(type.startsWith("$") ? OWN + type.substring(1) : type));
		}
		return record;
	}

	@Test
	void refusalNamesBothTypesAndTheLetterListenerGetsNoWrongOne() {
		try (LogLines failures = LogLines.of("io.queuestarter.failures", Level.WARN)) {
			TestRecord refund = QUEUES.send(record("watched", "$Refund", JSON)).awaitDeadLettered();

			assertThat(refund.exceptionMessage()).contains("$Refund, but the handler takes " + OWN + "Trip",
					"spring.json.use.type.headers=false");
			assertThat(failures.textsFrom(Level.WARN)).anyMatch((line) -> line.contains(refund.exceptionMessage()));
			assertThat(RECEIVED).containsExactly("letter of null");
		}
	}

	@Test
	void headerOfAnArrayNamesTheElementsOfAList() {
		String json = "[" + JSON + "]";

		QUEUES.send(record("trip-list", "[Lcom.sender.Refund;", json)).awaitDeadLettered();
		QUEUES.send(record("trip-list", "[L" + OWN + "Refund;", json)).awaitDeadLettered();
		for (String type : List.of("[Lcom.sender.Trip;", "[L" + OWN + "Trip;", "[Ljava.lang.Object;",
				"java.util.ArrayList")) {
			QUEUES.send(record("trip-list", type, json)).awaitProcessed();
		}

		assertThat(RECEIVED).hasSize(4).hasOnlyElementsOfType(Trip.class);
	}

	@Test
	void emptyHeaderNamesNoType() {
		QUEUES.send(record("trip", "", JSON)).awaitProcessed();

		assertThat(RECEIVED).singleElement().isInstanceOf(Trip.class);
	}

	@Test
	void refusalOfAnUnknownTypeNamesBothSettings() {
		assertThat(QUEUES.send(record("watched", "com.sender.Refund", JSON)).awaitDeadLettered().exceptionMessage())
			.contains("spring.json.type.mapping", "com.sender.Refund:" + OWN + "Trip",
					"spring.json.use.type.headers=false");
		assertThat(RECEIVED).containsExactly("letter of null");
	}

	@Test
	void laneHandlerUsesTheMappingOfItsQueue() {
		ProducerRecord<byte[], byte[]> record = record("laned", "laned", JSON);
		record.headers().add("lane", Broker.bytes("test"));

		QUEUES.send(record).awaitProcessed();

		assertThat(RECEIVED).singleElement().isInstanceOf(Tip.class);
	}

	@Test
	void subtypeKeepsTheTypeArgumentsOfTheParameter() {
		QUEUES.send("change", new Added<>(new Trip())).awaitProcessed();

		assertThat(RECEIVED).extracting("item").hasExactlyElementsOfTypes(Trip.class);
		assertThat(this.log.texts(Level.WARN)).isEmpty();
	}

	@Test
	void stringOfAJsonSerializerLosesItsQuotes() {
		QUEUES.send(record("text", "java.lang.String", "\"b\""));
		QUEUES.send(record("text", "java.lang.String", "\"c\" or d"));
		QUEUES.send(record("text", null, "\"e\""));

		assertThat(RECEIVED).containsExactly("b", "\"c\" or d", "\"e\"");
		assertThat(this.log.texts(Level.WARN)).isEmpty();
	}

	@Test
	void letterListenerMayTakeItsOwnView() {
		QUEUES.send(record("rejecting", "ride", JSON)).awaitDeadLettered();

		assertThat(RECEIVED).singleElement().isInstanceOf(View.class).hasFieldOrPropertyWithValue("id", "t-1");
	}

	@Test
	void aliasOfAPolymorphicSupertypeLeavesTheClassToTheJson() {
		QUEUES.send(record("card", "payment", "{\"kind\":\"card\"}"));

		QUEUES.send(record("card", "com.sender.Unknown", "{\"kind\":\"card\"}"));

		assertThat(RECEIVED).hasSize(2).hasOnlyElementsOfType(Card.class);
	}

	@Test
	void numberIsNoDate() {
		QUEUES.send("instant", "\"1798761600000\"").awaitDeadLettered();
		QUEUES.send("instant", "20270104093000").awaitDeadLettered();
		QUEUES.send("day", "04/01/27").awaitDeadLettered();
		QUEUES.send("day", "20261224").awaitDeadLettered();
		QUEUES.send("day", "[2026,12,24]").awaitProcessed();

		assertThat(RECEIVED).containsExactly(LocalDate.of(2026, 12, 24));
	}

	@Test
	void tombstoneHasNoType() {
		QUEUES.send(record("trip-record", "back", null)).awaitProcessed();
		QUEUES.send(record("any-record", "back", null)).awaitProcessed();

		assertThat(RECEIVED).containsExactly(null, null);
	}

	@Test
	void wrongEntriesOfAMappingAreNamedAndTheOthersApply() {
		assertThat(outcome("wrong-mapping", "ride")).isEqualTo("Trip");
		assertThat(this.log.texts(Level.WARN)).satisfiesExactly(
				(line) -> assertThat(line).contains("'old:com.gone.Trip'", "queue 'wrong-mapping'"),
				(line) -> assertThat(line).contains("'alone'"));
	}

	@Test
	void endlessNamesCauseFewWarnings() {
		IntStream.range(0, 50)
			.forEach((number) -> QUEUES.send(record("any-message", number + "x".repeat(number * 100), JSON))
				.awaitProcessed());

		assertThat(this.log.texts(Level.WARN)).hasSizeBetween(1, 20).allMatch((line) -> line.length() < 1000);
	}

	interface Event extends Serializable {

	}

	static class Trip implements Event {

		public String id;

	}

	static class Pooled extends Trip {

	}

	static class Refund implements Event {

		public String id;

	}

	static class Tip implements Event {

		public String id;

	}

	static class View {

		public String id;

	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
	@JsonSubTypes(@JsonSubTypes.Type(Added.class))
	interface Change<T> {

	}

	record Added<T>(T item) implements Change<T> {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
	@JsonSubTypes(@JsonSubTypes.Type(value = Card.class, name = "card"))
	static class Payment {

	}

	static class Card extends Payment {

	}

	static class EarlyLane {

		@QueueLaneListener(queue = "laned", lane = "test")
		void test(Event value) {
			RECEIVED.add(value);
		}

	}

	static class Handlers {

		@QueueListener(id = "any", topics = "any", groupId = "any")
		void any(Object value) {
			RECEIVED.add(((ConsumerRecord<?, ?>) value).value());
		}

		@QueueListener(id = "any-record", topics = "any-record", groupId = "any-record")
		void anyRecord(ConsumerRecord<String, Object> value) {
			RECEIVED.add(value.value());
		}

		@QueueListener(id = "any-message", topics = "any-message", groupId = "any-message")
		void anyMessage(Message<?> value) {
			RECEIVED.add(value.getPayload());
		}

		@QueueListener(id = "any-batch", topics = "any-batch", groupId = "any-batch", batchSize = "1")
		void anyBatch(List<Object> value) {
			RECEIVED.add(((ConsumerRecord<?, ?>) value.get(0)).value());
		}

		@QueueListener(id = "any-records", topics = "any-records", groupId = "any-records", batchSize = "1")
		void anyRecords(List<ConsumerRecord<?, ?>> value) {
			RECEIVED.add(value.get(0).value());
		}

		@QueueListener(id = "any-messages", topics = "any-messages", groupId = "any-messages", batchSize = "1")
		void anyMessages(List<Message<?>> value) {
			RECEIVED.add(value.get(0).getPayload());
		}

		@QueueListener(id = "any-bytes", topics = "any-bytes", groupId = "any-bytes",
				properties = "value.deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer")
		void anyBytes(Message<?> value) {
			RECEIVED.add(value.getPayload());
		}

		@QueueListener(id = "trip-list", topics = "trip-list", groupId = "trip-list", batch = "false")
		void tripList(List<Trip> value) {
			RECEIVED.addAll(value);
		}

		@QueueListener(id = "serializable", topics = "serializable", groupId = "serializable")
		void serializable(Serializable value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "event", topics = "event", groupId = "event")
		void event(Event value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "trip", topics = "trip", groupId = "trip")
		void trip(Trip value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "trip-record", topics = "trip-record", groupId = "trip-record")
		void tripRecord(ConsumerRecord<String, Trip> value) {
			RECEIVED.add(value.value());
		}

		@QueueListener(id = "trip-batch", topics = "trip-batch", groupId = "trip-batch", batchSize = "1")
		void tripBatch(List<Trip> value) {
			RECEIVED.add(value.get(0));
		}

		@QueueListener(id = "trip-optional", topics = "trip-optional", groupId = "trip-optional")
		void tripOptional(Optional<Trip> value) {
			RECEIVED.add(value.orElseThrow());
		}

		@QueueListener(id = "view", topics = "view", groupId = "view")
		void view(View value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "map", topics = "map", groupId = "map")
		void map(Map<String, Object> value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "text", topics = "text", groupId = "text")
		void text(String value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "text-record", topics = "text-record", groupId = "text-record")
		void textRecord(ConsumerRecord<String, String> value) {
			RECEIVED.add(value.value());
		}

		@QueueListener(id = "beside-text", topics = "beside-text", groupId = "beside-text")
		void besideText(String text, ConsumerRecord<?, ?> value) {
			RECEIVED.add(value.value());
		}

		@QueueListener(id = "change", topics = "change", groupId = "change")
		void change(Change<Trip> value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "day", topics = "day", groupId = "day")
		void day(LocalDate value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "own-mapping", topics = "own-mapping", groupId = "own-mapping",
				properties = "spring.json.type.mapping=ride:" + OWN + "Refund")
		void ownMapping(Event value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "wrong-mapping", topics = "wrong-mapping", groupId = "wrong-mapping",
				properties = "spring.json.type.mapping=old:com.gone.Trip,alone,ride:" + OWN + "Trip")
		void wrongMapping(Event value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "laned", topics = "laned", groupId = "laned",
				properties = "spring.json.type.mapping=laned:" + OWN + "Tip")
		void laned(String value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "unmapped-trip", topics = "unmapped-trip", groupId = "unmapped-trip",
				properties = NO_MAPPING)
		void unmappedTrip(Trip value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "trusting", topics = "trusting", groupId = "trusting",
				properties = { NO_MAPPING, "spring.json.trusted.packages=com.acme, io.queuestarter.*" })
		void trusting(Message<?> value) {
			RECEIVED.add(value.getPayload());
		}

		@QueueListener(id = "untrusting", topics = "untrusting", groupId = "untrusting", properties = NO_MAPPING)
		void untrusting(Message<?> value) {
			RECEIVED.add(value.getPayload());
		}

		@QueueListener(id = "default-type", topics = "default-type", groupId = "default-type",
				properties = "spring.json.value.default.type=" + OWN + "Trip")
		void defaultType(Message<?> value) {
			RECEIVED.add(value.getPayload());
		}

		@QueueListener(id = "ignoring", topics = "ignoring", groupId = "ignoring",
				properties = "spring.json.use.type.headers=false")
		void ignoring(Trip value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "watched", topics = "watched", groupId = "watched")
		void watched(Trip value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "instant", topics = "instant", groupId = "instant")
		void instant(Instant value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "card", topics = "card", groupId = "card",
				properties = "spring.json.type.mapping=payment:" + OWN + "Payment,card:" + OWN + "Card")
		void card(Card value) {
			RECEIVED.add(value);
		}

		@QueueListener(id = "rejecting", topics = "rejecting", groupId = "rejecting")
		void reject(Trip value) {
			throw new QueueRejectException("declined");
		}

		@QueueDeadLetterListener(queue = "rejecting")
		void letter(@Nullable View value, QueueDeadLetter letter) {
			RECEIVED.add(value);
		}

		@QueueDeadLetterListener(queue = "watched")
		void letter(@Nullable Trip value, QueueDeadLetter letter) {
			RECEIVED.add("letter of " + value);
		}

	}

	abstract static class TripsAndRefunds {

		@KafkaHandler
		void on(Trip value) {
			RECEIVED.add(value);
		}

		@KafkaHandler
		void on(Refund value) {
			RECEIVED.add(value);
		}

	}

	@QueueListener(id = "class-only", topics = "class-only", groupId = "class-only")
	static class WithoutDefault extends TripsAndRefunds {

	}

	@QueueListener(id = "class-string", topics = "class-string", groupId = "class-string")
	static class AlsoText extends TripsAndRefunds {

		@KafkaHandler
		void on(String value) {
			RECEIVED.add(value);
		}

	}

	@QueueListener(id = "class-any", topics = "class-any", groupId = "class-any")
	static class DefaultTakesAny extends TripsAndRefunds {

		@KafkaHandler(isDefault = true)
		void other(Object value, ConsumerRecord<String, String> record) {
			RECEIVED.addAll(List.of("default", value));
		}

	}

	@QueueListener(id = "class-text", topics = "class-text", groupId = "class-text")
	static class DefaultTakesText extends TripsAndRefunds {

		@KafkaHandler(isDefault = true)
		void other(String value) {
			RECEIVED.addAll(List.of("default", value));
		}

	}

}
