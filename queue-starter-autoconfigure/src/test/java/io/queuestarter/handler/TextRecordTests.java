package io.queuestarter.handler;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link TextRecord}.
 */
class TextRecordTests {

	private final Headers headers = new RecordHeaders();

	@Test
	void looksLikeARecordThatIsDecodedAtOnce() {
		ConsumerRecord<?, ?> text = new TextRecord(record(new byte[1], "5 €".getBytes(StandardCharsets.UTF_8)), "k",
				this.headers);

		assertThat(text).hasToString(record("k", "5 €").toString());
		assertThat(text.value()).isEqualTo("5 €").isSameAs(text.value());
	}

	@ParameterizedTest
	@CsvSource({ "UTF-8, true", "utf8, true", "ISO-8859-1, false", "UTF-16, false", "US-ASCII, false" })
	void standsOnlyForADeserializerOfUtf8(String encoding, boolean isUtf8) {
		StringDeserializer deserializer = new StringDeserializer();
		deserializer.configure(Map.of("value.deserializer.encoding", encoding), false);

		assertThat(PartDecoder.single("value", deserializer).isUtf8()).isEqualTo(isUtf8);
	}

	@Test
	void doesNotStandForASubclass() {
		assertThat(PartDecoder.single("value", new StringDeserializer() {
		}).isUtf8()).isFalse();
	}

	private <T> ConsumerRecord<T, T> record(T key, T value) {
		return new ConsumerRecord<>("trips", 3, 17, 1000, TimestampType.CREATE_TIME, 1, 5, key, value, this.headers,
				Optional.of(2));
	}

}
