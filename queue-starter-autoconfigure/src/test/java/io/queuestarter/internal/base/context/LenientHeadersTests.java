package io.queuestarter.internal.base.context;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Header values as the names of tenants and circuits.
 */
class LenientHeadersTests {

	@Test
	void differentNumbersHaveDifferentTexts() {
		assertThat(IntStream.range(0, 70_000)
			.mapToObj((number) -> text(ByteBuffer.allocate(4).putInt(number).array()))
			.distinct()
			.count()).isEqualTo(70_000);
		assertThat(IntStream.range(0, 256).mapToObj((number) -> text(new byte[] { (byte) number })))
			.doesNotHaveDuplicates();
		assertThat(text(ByteBuffer.allocate(4).putInt(200).array())).isEqualTo("0x000000c8");
	}

	@Test
	void textLosesOnlyItsPadding() {
		assertThat(text("\"M\u00FCller AG\"\r\n".getBytes(StandardCharsets.UTF_8))).isEqualTo("M\u00FCller AG");
	}

	@Test
	void quoteWithoutAPartnerBelongsToTheText() {
		for (String name : List.of("zed\"", "Kids'", "'t Hooft", "O'Brien \"x\"", "\"a'", "\"")) {
			assertThat(Stream.of(name, "\uFEFF \"" + name + "\"\u00A0", "' " + name + " '"))
				.map((value) -> text(value.getBytes(StandardCharsets.UTF_8)))
				.containsOnly(name);
		}
	}

	private static String text(byte[] value) {
		return LenientHeaders.text(new RecordHeaders().add("tenant", value), "tenant");
	}

}
