package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.format.annotation.DateTimeFormat;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;

/** Values of headers that Spring's converters would misread without an error. */
class HeaderTextTests {

	private static final Handler HANDLER = new Handler();

	private static final QueueSimulator QUEUES = QueueSimulator.of(HANDLER);

	@BeforeEach
	void forget() {
		HANDLER.got.clear();
	}

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource({ "instant, 1796025600, 2026-11-30T08:00:00Z", "instant, 1796025600123, 2026-11-30T08:00:00.123Z",
			"instant, 1796025600123000, 2026-11-30T08:00:00.123Z", "instant, 1796025600.5, 2026-11-30T08:00:00.500Z",
			"instant, 946684800000, 2000-01-01T00:00:00Z",
			"instant, 2026-11-30T08:00:00.000000001Z, 2026-11-30T08:00:00.000000001Z",
			"date, 1796025600000, 2026-11-30T08:00:00Z", "formatted, 2026113008+0000, 2026-11-30T08:00:00Z",
			"offset, 2026-11-30T09:00+01:00, 2026-11-30T09:00+01:00" })
	void timeArrivesAsItsValue(String header, String text, String value) {
		send(header, text.getBytes(StandardCharsets.UTF_8)).awaitProcessed();

		assertThat(HANDLER.got).containsExactly(value);
	}

	@ParameterizedTest
	@CsvSource({ "flag, 01", "flag, 00", "share, 00000031" })
	void binaryValueIsNotTakenForText(String header, String hex) {
		assertThat(send(header, HexFormat.of().parseHex(hex)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
	}

	private static TestRecord send(String header, byte[] value) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("trips", new byte[] { 'x' });
		record.headers().add(header, value);
		return QUEUES.send(record);
	}

	static class Handler {

		private final List<String> got = new ArrayList<>();

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(String trip, @Header(required = false) Instant instant, @Header(required = false) Date date,
				@Header(required = false) @DateTimeFormat(pattern = "yyyyMMddHHZ") Date formatted,
				@Header(required = false) OffsetDateTime offset, @Header(defaultValue = "false") Boolean flag,
				@Header(required = false) Double share) {
			Stream.of(instant, date, formatted, offset)
				.filter(Objects::nonNull)
				.forEach((time) -> this.got.add(((time instanceof Date old) ? old.toInstant() : time).toString()));
		}

	}

}
