package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link TextRecord}.
 */
class TextRecordTests {

	private final Random random = new Random(1);

	@Test
	void onlyMalformedBytesAreRefused() throws Exception {
		for (int round = 0; round < 10_000; round++) {
			byte[] polled = new byte[this.random.nextInt(5)];
			this.random.nextBytes(polled);
			String text = new String(polled, StandardCharsets.UTF_8);

			if (Arrays.equals(polled, text.getBytes(StandardCharsets.UTF_8))) {
				assertThat(record(polled, text).utf8()).isEqualTo(polled);
			}
			else {
				assertThatExceptionOfType(CharacterCodingException.class).isThrownBy(record(polled, text)::utf8);
			}
		}
	}

	@Test
	void wellFormedTextIsNotEncodedAgain() throws Exception {
		byte[] polled = "5 €".getBytes(StandardCharsets.UTF_8);

		assertThat(record(polled, "5 €").utf8()).isSameAs(polled);
	}

	@ParameterizedTest
	@CsvSource({ "UTF-8, true", "utf8, true", "ISO-8859-1, false", "UTF-16, false", "US-ASCII, false" })
	void encodingOfTheDeserializerIsRecognized(String encoding, boolean isUtf8) {
		StringDeserializer deserializer = new StringDeserializer();
		deserializer.configure(Map.of("value.deserializer.encoding", encoding), false);

		assertThat(PartDecoder.single("value", deserializer).isUtf8()).isEqualTo(isUtf8);
	}

	@Test
	void subclassOfTheDeserializerMayChangeTheText() {
		assertThat(PartDecoder.single("value", new StringDeserializer() {
		}).isUtf8()).isFalse();
	}

	private static TextRecord record(byte[] polled, String text) {
		return new TextRecord(new ConsumerRecord<>("trips", 3, 17, null, polled), null, text, new RecordHeaders());
	}

}
