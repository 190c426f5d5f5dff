package io.queuestarter.internal.engine.ledger;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The stored format, byte by byte. A body is given in hexadecimal, without its checksum.
 */
class AckedSetTextTests {

	private static final long WATERMARK = 42;

	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void bitmapHasOneBitForEachOffset() {
		assertStoredAs(new AckedSet(ranges(43, 44, 46, 46), 47), text('b', "05 16"));
		assertStoredAs(new AckedSet(ranges(45, 57), 58), text('b', "10 f8 ff"));
	}

	@Test
	void runLengthsAlternateBetweenUnsettledAndSettledOffsets() {
		assertStoredAs(new AckedSet(ranges(42, 44, 345, 346), 47), text('r', "05 00 03 ac 02 02"));
	}

	@Test
	void endOfAGapPadsTheUnsettledRunBeforeIt() {
		assertStoredAs(new AckedSet(ranges(43, 44, 46, 46, 50, 52, 55, 55), 45, List.of(46L, 50L)),
				text('r', "03 01 02 81 00 01 83 00 03 02 01"));
	}

	@Test
	void gapWithoutSettledOffsetsIsNotStored() {
		assertThat(this.codec.encode(WATERMARK, new AckedSet(OffsetRanges.EMPTY, 45, List.of(5_000L))))
			.isEqualTo(new AckedSetCodec.Encoded(text('b', "03"), false));
	}

	@Test
	void idlePartitionHasNoText() {
		assertThat(this.codec.encode(WATERMARK, new AckedSet(OffsetRanges.EMPTY, WATERMARK)).text()).isEmpty();
	}

	@Test
	void textKeepsNothingOfThePartitionThatWasEncodedBefore() {
		assertEncodedAfterAnother(() -> this.codec.encode(WATERMARK, new AckedSet(OffsetRanges.EMPTY, 47)), "05");
		assertEncodedAfterAnother(() -> this.codec.encode(WATERMARK, new AckedSet(ranges(50, 50), 47),
				PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE), "05 00 01");
		assertEncodedAfterAnother(() -> this.codec.encode(new PartitionLedger<>(1, WATERMARK, ranges(43, 43)), 47,
				PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE), "05 02");
	}

	/** The 22 ranges take 46 bytes as run lengths. */
	@ParameterizedTest
	@CsvSource({ "352, qs2b", "353, qs2b", "360, qs2b", "361, qs2r", "369, qs2r" })
	void shorterEncodingIsUsed(int span, String prefix) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long offset = WATERMARK + 128; offset <= WATERMARK + 168; offset += 2) {
			settled.add(offset, offset);
		}
		settled.add(WATERMARK + span - 1, WATERMARK + span - 1);

		assertThat(this.codec.encode(WATERMARK, new AckedSet(settled.build(), 0)).text()).startsWith(prefix);
	}

	@ParameterizedTest
	@CsvSource({ "unknown encoding, x, 05 16", "unknown step, B, 05 05 01 00", "no body, b, ''",
			"incomplete number, b, 85", "no settled length, r, 05 01", "empty range, r, 05 01 00",
			"negative number, b, ff ff ff ff ff ff ff ff ff 01", "overflow, r, 05 ff ff ff ff ff ff ff ff 7f 01",
			"number of eleven bytes, b, 80 80 80 80 80 80 80 80 80 80 00" })
	void malformedBodyIsIgnoredDespiteItsChecksum(String fault, char letter, String body) {
		assertThat(AckedSetText.read(WATERMARK, text(letter, body))).as(fault).isEmpty();
	}

	@Test
	void onlyAHigherVersionIsNewer() {
		assertThat(List.of("qs3rAAEC", "qs10b")).allMatch(AckedSetText::isNewer);
		assertThat(List.of("qs2rAAEC", "qs1b", "", "faqs3")).noneMatch(AckedSetText::isNewer);
	}

	private void assertStoredAs(AckedSet set, String text) {
		assertThat(this.codec.encode(WATERMARK, set)).isEqualTo(new AckedSetCodec.Encoded(text, false));
		assertThat(AckedSetText.read(WATERMARK, text))
			.contains(new AckedSetText(set, PartitionStamp.NONE, CrashMark.NONE, List.of()));
	}

	private void assertEncodedAfterAnother(Supplier<AckedSetCodec.Encoded> encoding, String bitmapBody) {
		this.codec.encode(0, new AckedSet(ranges(1, 24, 26, 31), 32));

		assertThat(encoding.get().text()).isEqualTo(text('b', bitmapBody));
	}

	private static String text(char letter, String hex) {
		byte[] body = HexFormat.ofDelimiter(" ").parseHex(hex);
		CRC32C checksum = new CRC32C();
		checksum.update(ByteBuffer.allocate(10).putLong(WATERMARK).putChar(letter).array());
		checksum.update(body);
		byte[] bytes = ByteBuffer.allocate(4 + body.length).putInt((int) checksum.getValue()).put(body).array();
		return "qs2" + letter + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
	}

	private static OffsetRanges ranges(long... bounds) {
		return OffsetRangesTests.ranges(bounds);
	}

}
