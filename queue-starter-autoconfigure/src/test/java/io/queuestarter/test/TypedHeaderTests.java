package io.queuestarter.test;

import java.math.BigDecimal;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.convert.converter.Converter;
import org.springframework.format.annotation.DateTimeFormat;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.MessageBuilder;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.JsonClasses;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The values that {@code @Header} parameters get. Each header is named after the type of
 * its parameter.
 */
class TypedHeaderTests {

	private static final Handlers HANDLERS = new Handlers();

	private static final QueueSimulator QUEUES = QueueSimulator.of(HANDLERS, new Customers(), new Tokens(),
			new SimulatorProperties(Map.of("kafka-queue.adopt", "adopted", "deserializer", JsonClasses.DESERIALIZER)));

	@BeforeEach
	void forget() {
		HANDLERS.got.clear();
	}

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			int      | 1234                 | 1234
			int      | -7                   | -7
			int      | +007                 | 7
			int      | ' 123'               | 123
			int      | "12"                 | 12
			int      | 25.0                 | 25
			long     | 12345678             | 12345678
			long     | -9223372036854775808 | -9223372036854775808
			short    | 12                   | 12
			byte     | 7                    | 7
			double   | 1.25                 | 1.25
			double   | 7                    | 7.0
			float    | 1.25                 | 1.25
			decimal  | 12.50                | 12.50
			boolean  | true                 | true
			boolean  | 0                    | false
			char     | 7                    | 7
			uuid     | 00000000-0000-0000-0000-000000000001 | 00000000-0000-0000-0000-000000000001
			enum     | OPEN                 | OPEN
			enum     | "OPEN"               | OPEN
			instant  | 2026-11-30T08:00:00Z | 2026-11-30T08:00:00Z
			instant  | 2026-11-30T09:00:00.000001+01:00 | 2026-11-30T08:00:00.000001Z
			instant  | Mon, 30 Nov 2026 08:00:00 GMT | 2026-11-30T08:00:00Z
			instant  | 1796025600           | 2026-11-30T08:00:00Z
			moment   | 2026-11-30T08:00:00Z | 2026-11-30T08:00:00Z
			formatted | 04/01/27            | 2027-01-04
			int      | 0x1F                 | 31
			date     | 2026-11-30           | 2026-11-30
			duration | PT2M                 | PT2M
			list     | 1,22                 | [1, 22]
			list     | [1,22]               | [1, 22]
			optional | 1234                 | Optional[1234]
			string   | "1234"               | "1234"
			bytes    | 1234                 | 1234
			customer | ann                  | Customer[name=ann]
			token    | ann                  | Token[length=3]
			""")
	void textArrivesAsItsValue(String header, String text, String value) {
		send("typed", header, utf8(text)).awaitProcessed();

		assertThat(HANDLERS.got).containsExactly(value);
	}

	@ParameterizedTest
	@CsvSource({ "int, 000004d2, 1234", "int, ffffffff, -1", "int, 6b3c4142, 1799110978",
			"long, 00000000000004d2, 1234", "short, 3120, 12576", "byte, 2d, 45",
			"kafka_dlt-original-partition, 31323334, 825373492" })
	void binaryNumbersArriveAsInAPlainListener(String header, String hex, String value) {
		send("typed", header, HexFormat.of().parseHex(hex)).awaitProcessed();

		assertThat(HANDLERS.got).containsExactly(value);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			int      | 2147483648
			int      | 12.5
			int      | 1.000
			int      | 1 2
			int      | secret
			long     | 9223372036854775808
			byte     | 128
			float    | 1e50
			double   | secret
			boolean  | secret
			char     | secret
			uuid     | secret
			enum     | secret
			enum     | 1
			instant  | secret
			instant  | 20270104093000
			instant  | 20270104
			instant  | 202701040930
			instant  | -1000
			instant  | 04/01/27
			moment   | 20270104093000
			moment   | 04/01/27
			moment   | 2027-01-04 09:30:00
			date     | 04/01/27
			date     | 4/1/27
			int      | null
			int      | None
			int      | true
			long     | null
			long     | undefine
			long     | 2027-1-4
			int      | 1 50
			int      | 'N/A '
			double   | 12d
			optional | secret
			customer | secret
			""")
	void whatDoesNotConvertIsUnprocessableAtOnce(String header, String text) {
		try (LogLines lines = LogLines.of("io.queuestarter", Level.DEBUG)) {
			TestRecord record = send("typed", header, utf8(text)).awaitDeadLettered();

			assertThat(record.reason()).isEqualTo("unprocessable");
			assertThat(record.attempts()).isOne();
			assertThat(record.exceptionMessage()).contains("Header '" + header + "' must be").doesNotContain(text);
			assertThat(lines.textsFrom(Level.DEBUG)).noneMatch((line) -> line.contains("secret"));
			assertThat(HANDLERS.got).isEmpty();
		}
	}

	@Test
	void binaryNumberOfAnotherTypeIsUnprocessable() {
		assertThat(List.of(send("typed", "int", ByteBuffer.allocate(8).putLong(5).array()),
				send("typed", "double", ByteBuffer.allocate(8).putDouble(1.25).array())))
			.allSatisfy((record) -> assertThat(record.awaitDeadLettered().reason()).isEqualTo("unprocessable"));
	}

	@Test
	void valuesOfKafkaTemplateArriveAsTheyWereSent() {
		Map.of("long", 1234, "int", "1234", "enum", State.OPEN, "decimal", new BigDecimal("12.50"), "instant",
				Instant.parse("2026-11-30T08:00:00.5Z"), "date", LocalDate.of(2026, 11, 30), "duration",
				Duration.ofMinutes(2), "uuid", new UUID(1, 2), "string", State.OPEN, "bytes", "12")
			.forEach((header, value) -> {
				HANDLERS.got.clear();
				send("typed", mapped(header, value)).awaitProcessed();

				assertThat(HANDLERS.got).as(header).containsExactly(value.toString());
			});
		assertThat(send("typed", mapped("int", 12.5)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
	}

	@Test
	void largeDoubleWithoutAFractionIsAWholeNumber() {
		send("typed", mapped("long", 1.8e12)).awaitProcessed();

		assertThat(HANDLERS.got).containsExactly("1800000000000");
		assertThat(send("typed", mapped("long", 1e18)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
	}

	@Test
	void handlerMayChangeAList() {
		send("sorting", mapped("tags", new ArrayList<>(List.of("b", "a")))).awaitProcessed();

		assertThat(HANDLERS.got).containsExactly("a", "b");
	}

	@Test
	void emptyValueTakesTheDefaultButIsNeverFalse() {
		send("primitives", (headers) -> headers.add("n", utf8("1")).add("n", utf8("1234")).add("size", utf8("")))
			.awaitProcessed();
		send("primitives", (headers) -> headers.add("n", utf8("1")).add("size", null).add("urgent", utf8("true")))
			.awaitProcessed();

		assertThat(HANDLERS.got).containsExactly("1234 5 false", "1 5 true");
		assertThat(List.of(send("primitives", "n", utf8("")), send("primitives", "n", null),
				send("primitives", (headers) -> headers.add("n", utf8("1")).add("urgent", utf8("")))))
			.allSatisfy((record) -> assertThat(record.awaitDeadLettered().reason()).isEqualTo("unprocessable"));
	}

	@Test
	void outageOfAConverterIsRetried() {
		send("typed", "customer", utf8("down")).awaitRetried();

		Customers.isDown = false;
		QUEUES.advance(Duration.ofSeconds(10));

		assertThat(HANDLERS.got).containsExactly("Customer[name=down]");
	}

	@Test
	void deadLetterListenerGetsTheTextOfAnyValue() {
		send("primitives", mapped("n", State.OPEN)).awaitDeadLettered();

		assertThat(HANDLERS.letters).contains("OPEN");
	}

	@Test
	void adoptedListenerGetsHeadersAndFieldsAsAPlainOne() {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("adopted", utf8("{\"NAME\":\"ann\"}"));
		record.headers().add("n", utf8("1234"));
		QUEUES.send(record).awaitProcessed();

		assertThat(HANDLERS.got).containsExactly("Customer[name=null] 825373492");
	}

	private static Consumer<Headers> mapped(String header, Object value) {
		return (headers) -> new MessagingMessageConverter()
			.fromMessage(MessageBuilder.withPayload("trip").setHeader(header, value).build(), "any")
			.headers()
			.forEach(headers::add);
	}

	private static TestRecord send(String topic, String header, byte[] value) {
		return send(topic, (headers) -> headers.add(header, value));
	}

	private static TestRecord send(String topic, Consumer<Headers> headers) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, utf8("trip"));
		headers.accept(record.headers());
		return QUEUES.send(record);
	}

	private static byte[] utf8(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	enum State {

		CLOSED, OPEN

	}

	record Customer(String name) {
	}

	record Token(int length) {
	}

	static class Customers implements Converter<String, Customer> {

		private static volatile boolean isDown = true;

		@Override
		public Customer convert(String name) {
			if (name.equals("down") && isDown) {
				throw new IllegalStateException(new ConnectException());
			}
			if (name.equals("secret")) {
				throw new IllegalArgumentException("No customer " + name);
			}
			return new Customer(name);
		}

	}

	static class Tokens implements Converter<byte[], Token> {

		@Override
		public Token convert(byte[] bytes) {
			return new Token(bytes.length);
		}

	}

	static class Handlers {

		private final List<String> got = new ArrayList<>();

		private final List<String> letters = new ArrayList<>();

		@QueueListener(id = "typed", topics = "typed", groupId = "typed")
		void typed(String trip, @Header(name = "int", required = false) Integer integer,
				@Header(name = "long", required = false) Long large,
				@Header(name = "short", required = false) Short small,
				@Header(name = "byte", required = false) Byte tiny,
				@Header(name = "double", required = false) Double precise,
				@Header(name = "float", required = false) Float rough, @Header(required = false) BigDecimal decimal,
				@Header(name = "boolean", required = false) Boolean flag,
				@Header(name = "char", required = false) Character letter, @Header(required = false) UUID uuid,
				@Header(name = "${absent:enum}", required = false) State state,
				@Header(required = false) Instant instant, @Header(required = false) LocalDate date,
				@Header(required = false) Duration duration, @Header(required = false) List<Integer> list,
				@Header Optional<Integer> optional, @Header(required = false) String string,
				@Header(required = false) byte[] bytes, @Header(required = false) Customer customer,
				@Header(required = false) Token token, @Header(required = false) Date moment,
				@Header(required = false) @DateTimeFormat(pattern = "dd/MM/yy") LocalDate formatted,
				@Header(name = KafkaHeaders.DLT_ORIGINAL_PARTITION, required = false) Integer partition) {
			Arrays
				.asList(integer, large, small, tiny, precise, rough, decimal, flag, letter, uuid, state, instant, date,
						duration, list, optional.isPresent() ? optional : null, string,
						(bytes != null) ? new String(bytes, StandardCharsets.UTF_8) : null, customer, token, partition,
						formatted, (moment != null) ? moment.toInstant() : null)
				.stream()
				.filter((value) -> value != null)
				.forEach((value) -> this.got.add(value.toString()));
		}

		@QueueListener(id = "primitives", topics = "primitives", groupId = "primitives")
		void primitives(String trip, @Header(required = false) int n, @Header(defaultValue = "5") long size,
				@Header(required = false) boolean urgent) {
			this.got.add(n + " " + size + " " + urgent);
		}

		@QueueListener(id = "sorting", topics = "sorting", groupId = "sorting")
		void sorting(String trip, @Header List<String> tags) {
			tags.sort(null);
			this.got.addAll(tags);
		}

		@KafkaListener(id = "adopted", topics = "adopted", properties = { "value.deserializer=${deserializer}",
				"spring.json.value.default.type=io.queuestarter.test.TypedHeaderTests$Customer" })
		void adopted(Customer customer, @Header int n) {
			this.got.add(customer + " " + n);
		}

		@QueueDeadLetterListener(queue = "primitives")
		void letter(QueueDeadLetter letter, @Header(required = false) String n) {
			this.letters.add(n);
		}

	}

}
