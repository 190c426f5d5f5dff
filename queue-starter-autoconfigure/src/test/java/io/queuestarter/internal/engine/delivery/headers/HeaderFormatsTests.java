package io.queuestarter.internal.engine.delivery.headers;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of the headers that a queue reads. Producers may set any of them.
 */
class HeaderFormatsTests {

	@Test
	void ownHeadersAreReadAsTheyWereWritten() {
		Fuzz.check("headers", (fuzz) -> {
			Provenance provenance = new Provenance(new Origin("a.b-1", 3, fuzz.number(), fuzz.number()),
					fuzz.random().nextInt(99));
			RetryState state = new RetryState(fuzz.random().nextInt(999), fuzz.random().nextInt(999), 0, fuzz.number(),
					0);
			WriterLabel label = new WriterLabel(fuzz.text(), "trips");
			ProducerRecord<byte[], byte[]> copy = label.addTo(provenance.copy(record(0, new RecordHeaders()), "trips",
					0, new RecordHeaders().add(RetryState.HEADER, Broker.bytes(state.text())), Instant.now()));

			ConsumerRecord<byte[], byte[]> read = record(copy.timestamp(), copy.headers());

			assertThat(Provenance.of(read, false)).isEqualTo(provenance);
			assertThat(RetryState.of(read)).isEqualTo(state);
			assertThat(WriterLabel.of("trips", read.headers())).isEqualTo(label);
		});
	}

	@Test
	void damagedHeadersFailNothingAndCountNothingBelowZero() {
		Map<String, String> whole = new TreeMap<>(Map.of(Origin.HEADER, "trips/0/7/1000", Provenance.SEAL,
				"trips/1000/1", RetryState.HEADER, "1/2/1000", HeaderHistory.ATTEMPTS, "3", HeaderHistory.MERGES, "1",
				KafkaHeaders.DLT_ORIGINAL_PARTITION, "abcd", KafkaHeaders.DLT_ORIGINAL_OFFSET, "abcdefgh",
				KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, "abcdefgh"));
		Fuzz.check("damaged headers", (fuzz) -> {
			Headers headers = new RecordHeaders();
			whole.forEach((name, value) -> headers.add(name, Broker.bytes(fuzz.oneOf(Arrays.asList(value, value, value,
					fuzz.damage(value), "ü" + value.substring(Math.min(2, value.length())), null)))));
			ConsumerRecord<byte[], byte[]> record = record(1000, headers);

			for (TopicRole role : List.of(TopicRole.source("trips"), TopicRole.side("trips"),
					TopicRole.merge("trips"))) {
				HeaderHistory history = role.history(record);
				RetryState state = role.retryState(record);
				assertThat(LongStream.of(history.attempts(), history.mergesOf(record), role.origin(record).offset(),
						role.original(record).partition(), (state != null) ? state.faults() : 0))
					.allMatch((number) -> number >= 0);
			}
		});
	}

	@Test
	void dueTimeIsReadOrRefusedWithItsHeader() {
		Fuzz.check("due times", (fuzz) -> {
			Instant due = Instant.parse("2026-01-01T00:00:00Z").plusMillis(fuzz.random().nextLong(1L << 40));
			String text = fuzz.oneOf(List.of(due, due.toEpochMilli(), due.atZone(ZoneId.of("Asia/Kolkata"))))
				.toString();

			assertThat(DueTime.read(Broker.bytes(text))).isEqualTo(due.toEpochMilli());
			Fuzz.unless(ConversionException.class, () -> DueTime.read(Broker.bytes(fuzz.damage(text))));
		});
	}

	private static ConsumerRecord<byte[], byte[]> record(long timestamp, Headers headers) {
		return new ConsumerRecord<>("trips", 0, 9, timestamp, TimestampType.CREATE_TIME, -1, -1, null, null, headers,
				Optional.empty());
	}

}
