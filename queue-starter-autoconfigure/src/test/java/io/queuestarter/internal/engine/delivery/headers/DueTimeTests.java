package io.queuestarter.internal.engine.delivery.headers;

import java.nio.ByteBuffer;
import java.time.Instant;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Times as other languages and databases write them.
 */
class DueTimeTests {

	private static final long DUE = Instant.parse("2026-12-24T08:00:00Z").toEpochMilli();

	@ParameterizedTest
	@ValueSource(strings = { "1798099200", "1798099200000", "1798099200000000", "1798099200000000000", "1798099200.0",
			"1798099200.000000000", "1798099200000.0", "1.7980992E9", " 1798099200\n", "\"1798099200\"",
			"2026-12-24T08:00:00Z", "2026-12-24t08:00:00z", "2026-12-24T08:00Z", "2026-12-24 08:00:00+00",
			"2026-12-24 08:00:00+0000", "2026-12-24T08:00:00.000+0000", "2026-12-24 08:00:00 +0000 UTC",
			"2026-12-24 09:00:00 +0100 CET m=+0.000000001", "2026-12-24 11:00:00 +0300 +03",
			"2026-12-24T09:00:00+01:00[Europe/Berlin]", "2026-12-24T08:00Z[UTC]", "2026-12-24 08:00:00 UTC",
			"2026-12-24 03:00:00 UTC -0500", "2026-12-24 02:30:00 -05:30", "2026-12-24 09:00:00 Europe/Berlin",
			"2026-12-24 09:00:00 GMT+01:00", "2026-12-24 09:00:00 GMT+1", "2026-12-24T08:00:00,000Z",
			"Thu, 24 Dec 2026 08:00:00 GMT" })
	void ordinaryFormIsTheSameTime(String text) {
		assertThat(DueTime.read(Broker.bytes(text))).isEqualTo(DUE);
	}

	@Test
	void longOfKafkasSerializerIsTheSameTime() {
		assertThat(DueTime.read(ByteBuffer.allocate(Long.BYTES).putLong(DUE).array())).isEqualTo(DUE);
	}

	@ParameterizedTest
	@ValueSource(strings = { "1798099200.0001", "2026-12-24T08:00:00.000000001Z" })
	void fractionIsRoundedUp(String text) {
		assertThat(DueTime.read(Broker.bytes(text))).isEqualTo(DUE + 1);
	}

	@Test
	void zeroIsNoSchedule() {
		assertThat(DueTime.read(Broker.bytes("0"))).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "40000, not a delay", "-1, not a delay", "20261224, not a delay", "179809920000, not a delay",
			"1e99, not a delay", "2026-12-24T08:00:00, with a zone", "2026-12-24 08:00:00 CST, with a zone",
			"2026-12-24 08:00:00Z -05, with a zone", "2026-12-24, a time such as",
			"2026-02-30T08:00:00Z, a time such as", "tomorrow, a time such as", "PT5M, a time such as",
			"'', a time such as" })
	void ambiguousFormNamesItsValueAndTheCause(String text, String cause) {
		assertThatExceptionOfType(ConversionException.class).isThrownBy(() -> DueTime.read(Broker.bytes(text)))
			.withMessageContainingAll(cause, "but is '" + text + "'");
	}

}
