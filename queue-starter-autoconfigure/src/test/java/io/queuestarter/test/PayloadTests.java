package io.queuestarter.test;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.google.protobuf.Timestamp;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.kafka.support.converter.StringJsonMessageConverter;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueSchedule;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What handlers get for the values that producers send.
 */
class PayloadTests {

	private static final List<Object> RECEIVED = new ArrayList<>();

	private static final QueueSimulator QUEUES = QueueSimulator.of(new Handlers(), new ByHeader(), new ByJson(),
			new Trips(), new Refunds());

	@BeforeEach
	void forget() {
		RECEIVED.clear();
	}

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			value = { "{\"cents\":25.99}|cents", "{\"cents\":25.0,\"stops\":[1,2.5]}|stops[1]",
					"{\"cents\":1e-1}|cents", "{\"cents\":1,\"stops\":[9007199254740993.0]}|stops[0]",
					"{\"cents\":1,\"day\":\"24.12.2026\"}|day", "{\"cents\":99999999999}|cents",
					"{\"cents\":\"many\"}|cents", "{\"cents\":1,\"shares\":{\"4111111111111111\":\"many\"}}|shares.*",
					"{\"cents\":1,\"extras\":{\"4111111111111111\":\"many\"}}|extras.*",
					"{\"cents\":1,\"extras\":{\"toll\":\"many\"}}|extras.toll" })
	void valueThatDoesNotFitNamesItsField(String json, String field) {
		TestRecord fare = QUEUES.send("fares", json).awaitDeadLettered();

		assertThat(fare.reason()).isEqualTo("unprocessable");
		assertThat(fare.exceptionMessage()).endsWith("Fare at field '" + field + "'").doesNotContain("JSON");
		assertThat(RECEIVED).isEmpty();
	}

	@Test
	void wholeNumberMayHaveADecimalPoint() {
		QUEUES.send("fares", "{\"cents\":25.00,\"stops\":[1e2],\"tip\":2.50,\"note\":\"a \\\"1.0\\\" $1\"}")
			.awaitProcessed();

		assertThat(RECEIVED)
			.containsExactly(new Fare(25, List.of(100L), null, new BigDecimal("2.50"), "a \"1.0\" $1", null, null));
	}

	@Test
	void malformedJsonIsCalledThat() {
		QUEUES.send("fares", "{\"cents\":1}{\"cents\":2}").awaitDeadLettered();
		QUEUES.send("times", "{\"seconds\":5}").awaitDeadLettered();
		assertThat(QUEUES.send("fares", "{\"cents\":").awaitDeadLettered().exceptionMessage())
			.contains("is not valid JSON");
	}

	@Test
	void logOfAnUnreadableRecordNamesNoLineOfTheQueue() {
		try (LogLines lines = LogLines.of("io.queuestarter.failures", Level.DEBUG)) {
			QUEUES.send("fares", "{bad").awaitDeadLettered();

			assertThat(Stream.concat(lines.texts(Level.WARN).stream(), lines.texts(Level.DEBUG).stream()))
				.filteredOn((line) -> line.contains("is not valid JSON"))
				.isNotEmpty()
				.noneMatch((line) -> line.matches(".* at io\\.queuestarter\\.(?!test\\.).*"));
		}
	}

	@Test
	void malformedUtf8InJsonIsDeadLettered() {
		String json = "{\"cents\":1,\"note\":\"café\"}";

		QUEUES.send("fares", json.getBytes(StandardCharsets.UTF_8)).awaitProcessed();
		QUEUES.send("fares", json.replace("é", "�")).awaitProcessed();
		TestRecord latin = QUEUES.send("fares", json.getBytes(StandardCharsets.ISO_8859_1)).awaitDeadLettered();
		// These two bytes are an overlong form of '<'.
		QUEUES.send("fares", json.replace("é", "À¼").getBytes(StandardCharsets.ISO_8859_1)).awaitDeadLettered();

		assertThat(RECEIVED).extracting("note").containsExactly("café", "caf�");
		assertThat(latin.exceptionMessage()).contains("not valid UTF-8", "value.deserializer.encoding");
	}

	@Test
	void arrayInOneRecordNeedsBatchFalse() {
		String array = " [{\"cents\":1},{\"cents\":2}]";
		TestRecord refused = QUEUES.send("heir-refunds-batches", array).awaitDeadLettered();
		QUEUES.send("arrays", array).awaitProcessed();

		assertThat(refused.exceptionMessage()).contains("JSON array", "batch = \"false\"");
		assertThat(RECEIVED).containsExactly(List.of(new Refund(1), new Refund(2)));
	}

	@Test
	void elementsThatAreNoJsonAreConverted() {
		QUEUES.send("numbers", "17");
		QUEUES.send("byte-records", new byte[] { (byte) 0xff }).awaitProcessed();

		assertThat(QUEUES.send("numbers", "many").awaitDeadLettered().reason()).isEqualTo("unprocessable");
		assertThat(RECEIVED).containsExactly(List.of(17L), "[-1]");
	}

	@Test
	void recordBesideItsTextIsReadIfItCanBe() {
		QUEUES.send("texts", new Trip("visa")).awaitProcessed();
		QUEUES.send("texts", "visa").awaitProcessed();

		assertThat(RECEIVED).extracting("value").containsExactly(new Trip("visa"), "visa");
	}

	@Test
	@SuppressWarnings("removal")
	void jsonConverterOfTheApplicationGetsNoMalformedText() {
		String json = "{\"card\":\"Zoë\"}";
		try (QueueSimulator queues = QueueSimulator.of(new Trips(), new StringJsonMessageConverter())) {
			queues.send("heir-trips", json).awaitProcessed();

			assertThat(queues.send("heir-trips", json.getBytes(StandardCharsets.ISO_8859_1))
				.awaitDeadLettered()
				.exceptionMessage()).contains("not valid UTF-8");
			assertThat(RECEIVED).containsExactly(new Trip("Zoë"));
		}
	}

	@Test
	void bytesStayBytesWithAnyAnnotation() {
		QUEUES.send("tagged", new byte[] { (byte) 0xff }).awaitProcessed();

		assertThat(RECEIVED).containsExactly("[-1]");
	}

	@Test
	void failureInAListWithinAFutureFailsTheRecord() {
		assertThat(QUEUES.send("fanned-out", "visa").awaitDeadLettered().exceptionMessage()).isEqualTo("visa");
	}

	@ParameterizedTest
	@ValueSource(strings = { "plain", "plain in a list", "stage in a list" })
	void failureOfAFutureThatIsReturnedAsObjectFailsTheRecord(String kind) {
		assertThat(QUEUES.send("undeclared", kind).awaitDeadLettered().exceptionMessage()).isEqualTo(kind);
	}

	@Test
	void converterThatIsHiddenFromInjectionIsNotUsed() {
		try (QueueSimulator queues = QueueSimulator.of(new Trips(), new HiddenConverter())) {
			queues.send("heir-trips", new Trip("visa")).awaitProcessed();

			assertThat(RECEIVED).containsExactly(new Trip("visa"));
		}
	}

	@Test
	void methodMayImplementAGenericInterface() {
		QUEUES.send("bridged", new Trip("visa")).awaitProcessed();

		assertThat(RECEIVED).containsExactly(new Trip("visa"));
	}

	@Test
	@Variant(of = "scheduledRecordIsAwaited")
	void missingAcknowledgmentIsNamed() {
		try (LogLines lines = LogLines.of("io.queuestarter.failures", Level.WARN)) {
			TestRecord forgotten = QUEUES.send("forgetful", "visa").awaitDeadLettered();

			assertThat(forgotten.reason()).isEqualTo("timeout");
			assertThat(forgotten.exceptionMessage()).contains("acknowledge() was not called");
			assertThat(lines.texts(Level.WARN)).anyMatch((line) -> line.contains("acknowledge() was not called"));
		}
	}

	@Test
	void bytesNeedNoSetting() {
		QUEUES.send("bytes", new byte[] { 0, (byte) 0xff }).awaitProcessed();

		assertThat(RECEIVED).containsExactly("[0, -1]");
	}

	@Test
	void protobufNeedsNoSetting() {
		Timestamp time = Timestamp.newBuilder().setSeconds(0xfffefd).setNanos(200).build();

		QUEUES.send("times", time).awaitProcessed();
		QUEUES.send("times", new byte[0]).awaitProcessed();
		QUEUES.send("time-batches", time);
		TestRecord cut = QUEUES.send("times", new byte[] { 8, (byte) 0xff }).awaitDeadLettered();
		TestRecord framed = QUEUES.send("times", new byte[] { 0, 0, 0, 0, 1, 0, 8, 1 }).awaitDeadLettered();

		assertThat(RECEIVED).containsExactly(time, Timestamp.getDefaultInstance(), List.of(time));
		assertThat(cut.reason()).isEqualTo("unprocessable");
		assertThat(framed.exceptionMessage()).contains("not valid Protobuf", "registry");
	}

	@Test
	void classHasOneMethodForEachTypeInTheHeader() {
		QUEUES.send("by-header", new Trip("visa")).awaitProcessed();
		QUEUES.send("by-header", new Refund(5)).awaitProcessed();
		QUEUES.send(typed("by-header", "com.other.Refund", "{\"cents\":6}")).awaitProcessed();
		TestRecord unknown = QUEUES.send(typed("by-header", "com.other.Tip", "{}")).awaitDeadLettered();
		TestRecord untyped = QUEUES.send("by-header", "{\"cents\":7}").awaitDeadLettered();

		assertThat(RECEIVED).containsExactly(new Trip("visa"), new Refund(5), new Refund(6));
		assertThat(unknown.reason()).isEqualTo("unprocessable");
		assertThat(unknown.exceptionMessage()).contains("the type 'com.other.Tip'", "[Refund, Trip]");
		assertThat(untyped.exceptionMessage()).contains("without the header __TypeId__");
	}

	private static ProducerRecord<byte[], byte[]> typed(String topic, String type, String json) {
		return new ProducerRecord<byte[], byte[]>(topic, null, null, Broker.bytes(json),
				List.of(new RecordHeader("__TypeId__", Broker.bytes(type))));
	}

	@Test
	void classHasOneMethodForEachTypeInTheJson() {
		QUEUES.send("byJson", "{\"type\":\"closed\",\"hour\":18}").awaitProcessed();
		QUEUES.send("byJson", "{\"type\":\"opened\",\"hour\":8}").awaitProcessed();
		QUEUES.send(typed("by-json", "com.other.Start", "{\"type\":\"opened\",\"hour\":9}")).awaitProcessed();

		assertThat(RECEIVED).containsExactly("closed at 18", "opened at 8", "opened at 9");
		assertThat(QUEUES.send("byJson", "{\"hour\":8.5,\"type\":\"opened\"}").awaitDeadLettered().exceptionMessage())
			.contains("'hour'");
	}

	@Test
	void eachHeirOfAGenericClassGetsItsType() {
		QUEUES.send("heir-trips", new Trip("visa")).awaitProcessed();
		QUEUES.send("heir-refunds", new Refund(5)).awaitProcessed();
		QUEUES.send("heir-refunds-batches", new Refund(6));

		assertThat(RECEIVED).containsExactly(new Trip("visa"), new Refund(5), List.of(new Refund(6)));
	}

	@Test
	void tombstoneIsCalledThat() {
		assertThat(QUEUES.send(new ProducerRecord<>("fares", null)).awaitDeadLettered().exceptionMessage())
			.contains("tombstone");
	}

	@Test
	void scheduledRecordIsAwaited() {
		Instant due = QUEUES.now().plusSeconds(90);

		QUEUES.send(QueueSchedule.at(due, new ProducerRecord<>("fares", Broker.bytes("{\"cents\":1}"))))
			.awaitProcessed();

		assertThat(QUEUES.now()).isBetween(due, due.plusSeconds(1));
	}

	record Fare(int cents, List<Long> stops, LocalDate day, BigDecimal tip, String note, Map<String, Integer> shares,
			Extras extras) {
	}

	static class Extras {

		public int toll;

		@JsonAnySetter
		final Map<String, Integer> others = new HashMap<>();

	}

	record Trip(String card) {
	}

	record Refund(int cents) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
	@JsonSubTypes({ @JsonSubTypes.Type(value = Opened.class, name = "opened"),
			@JsonSubTypes.Type(value = Closed.class, name = "closed") })
	interface Event {

	}

	record Opened(int hour) implements Event {
	}

	record Closed(int hour) implements Event {
	}

	static class Handlers implements Consumer<Trip> {

		@Override
		@QueueListener(id = "bridged", topics = "bridged", groupId = "bridged")
		public void accept(Trip trip) {
			RECEIVED.add(trip);
		}

		@QueueListener(id = "arrays", topics = "arrays", groupId = "arrays", batch = "${batches:false}")
		void array(List<Refund> refunds, QueueContext context) {
			RECEIVED.add(refunds);
		}

		@QueueListener(id = "texts", topics = "texts", groupId = "texts")
		void both(String text, ConsumerRecord<String, Trip> record) {
			RECEIVED.add(record);
		}

		@QueueListener(id = "tagged", topics = "tagged", groupId = "tagged")
		void tagged(@Qualifier("any") byte[] value) {
			RECEIVED.add(Arrays.toString(value));
		}

		@QueueListener(id = "fanned-out", topics = "fanned-out", groupId = "fanned-out")
		CompletableFuture<List<CompletableFuture<Void>>> fanOut(String card) {
			return CompletableFuture
				.completedFuture(List.of(CompletableFuture.failedFuture(new IllegalStateException(card))));
		}

		@QueueListener(id = "undeclared", topics = "undeclared", groupId = "undeclared")
		Object undeclared(String kind) {
			FutureTask<Void> plain = new FutureTask<>(() -> {
				throw new IllegalStateException(kind);
			});
			plain.run();
			Object future = kind.startsWith("plain") ? plain
					: CompletableFuture.failedFuture(new IllegalStateException(kind));
			return kind.endsWith("list") ? List.of(future) : future;
		}

		@QueueListener(id = "numbers", topics = "numbers", groupId = "numbers", batchSize = "1")
		void numbers(List<Long> numbers) {
			RECEIVED.add(numbers);
		}

		@QueueListener(id = "byte-records", topics = "byte-records", groupId = "byte-records")
		void record(ConsumerRecord<String, byte[]> record) {
			RECEIVED.add(Arrays.toString(record.value()));
		}

		@QueueListener(id = "forgetful", topics = "forgetful", groupId = "forgetful", timeout = "1s")
		void forget(String card, Acknowledgment acknowledgment) {
			RECEIVED.add(card);
		}

		@QueueListener(id = "bytes", topics = "bytes", groupId = "bytes")
		void bytes(byte[] value) {
			RECEIVED.add(Arrays.toString(value));
		}

		@QueueListener(id = "fares", topics = "fares", groupId = "fares")
		void fare(Fare fare) {
			RECEIVED.add(fare);
		}

		@QueueListener(id = "times", topics = "times", groupId = "times")
		void time(Timestamp time) {
			RECEIVED.add(time);
		}

		@QueueListener(id = "time-batches", topics = "times", groupId = "time-batches", batchSize = "1")
		void times(List<Timestamp> times) {
			RECEIVED.add(times);
		}

	}

	@QueueListener(id = "by-header", topics = "by-header", groupId = "by-header")
	static class ByHeader {

		@KafkaHandler
		void on(QueueContext context, Trip trip) {
			RECEIVED.add(trip);
		}

		@KafkaHandler
		CompletableFuture<Void> on(Refund refund) {
			RECEIVED.add(refund);
			return CompletableFuture.completedFuture(null);
		}

	}

	@QueueListener(id = "byJson", topics = "by-json", groupId = "by-json")
	static class ByJson {

		@KafkaHandler
		void on(Opened event) {
			RECEIVED.add("opened at " + event.hour());
		}

		@KafkaHandler
		void on(Closed event) {
			RECEIVED.add("closed at " + event.hour());
		}

	}

	public abstract static class Base<T> {

		public String getName() {
			return "heir-" + getClass().getSimpleName().toLowerCase(Locale.ROOT);
		}

		@QueueListener(id = "#{__listener.name}", topics = "#{__listener.name}", groupId = "#{__listener.name}")
		void on(T payload) {
			RECEIVED.add(payload);
		}

		@QueueListener(id = "#{__listener.name}-batches", topics = "#{__listener.name}",
				groupId = "#{__listener.name}-batches", batchSize = "1")
		void onMany(List<T> payloads) {
			RECEIVED.add(payloads);
		}

	}

	static class Trips extends Base<Trip> {

	}

	static class Refunds extends Base<Refund> {

	}

	static class HiddenConverter {

		@Bean(defaultCandidate = false)
		RecordMessageConverter forPlainListeners() {
			return new MessagingMessageConverter();
		}

	}

}
