package io.queuestarter.internal.engine.ledger;

import java.util.Base64;
import java.util.Optional;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.ledger.AckedSetCodec.Encoded;

import static org.assertj.core.api.Assertions.assertThat;

class AckedSetCodecTests {

	/** One for all, so that what an earlier text left in its buffers would show. */
	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void emptySetIsAnEmptyText() {
		Encoded encoded = encode(5, OffsetRanges.EMPTY);

		assertThat(encoded.text()).isEmpty();
		assertThat(encoded.truncated()).isFalse();
		assertThat(decode(5, "")).contains(OffsetRanges.EMPTY);
	}

	@Test
	void singleOffsetComesBack() {
		assertComesBack(5, ranges(6, 6));
	}

	@Test
	void watermarkMayBePartOfTheSet() {
		assertComesBack(5, ranges(5, 5));
		assertComesBack(0, ranges(0, 100, 102, 102));
	}

	@Test
	void hugeOffsetsComeBack() {
		long watermark = (1L << 62) - 3;

		assertComesBack(watermark, ranges(watermark + 1, watermark + 5, watermark + 9, watermark + 9));
	}

	@Test
	void hugeGapsAndRangesComeBack() {
		assertComesBack(0, ranges(1L << 40, 1L << 41, 1L << 61, 1L << 62));
		assertComesBack(7, ranges(8, 8, 1L << 62, 1L << 62));
	}

	@Test
	void shortenedTextTellsTheNearEndAndInTheEndNothing() {
		OffsetRanges.Builder builder = new OffsetRanges.Builder();
		for (long offset = 1; offset < 24_000; offset += 2) {
			builder.add(offset, offset);
		}
		OffsetRanges settled = builder.build();
		int length = encode(0, settled).text().length();

		while (length > 0) {
			this.codec.limitTo(length / 2);
			Encoded encoded = encode(0, settled);

			assertThat(encoded.truncated()).isTrue();
			assertThat(encoded.text().length()).isLessThan(length);
			OffsetRanges told = decode(0, encoded.text()).orElseThrow();
			assertThat(told.isEmpty() || settled.contains(told.last(told.size() - 1))).isTrue();
			length = encoded.text().length();
		}
	}

	@Test
	void everySecondOfTenThousandFits() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long offset = 1; offset < 10_000; offset += 2) {
			settled.add(offset, offset);
		}

		assertComesBack(0, settled.build());
	}

	@Test
	void everySecondOfTenThousandInTransactionsOfOneFits() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long offset = 2; offset < 20_000; offset += 4) {
			settled.add(offset - 1, offset);
		}

		assertComesBack(0, settled.build());
	}

	@Test
	void setFarBeyondTheBitmapKeepsWhatIsNear() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long offset = 1_000_000; offset < 3_000_000; offset += 2) {
			settled.add(offset, offset);
		}

		Encoded encoded = encode(0, settled.build());

		assertThat(encoded.truncated()).isTrue();
		assertThat(encoded.text()).hasSizeLessThanOrEqualTo(AckedSetCodec.MAX_LENGTH);
		OffsetRanges decoded = decode(0, encoded.text()).orElseThrow();
		assertThat(decoded.first(0)).isEqualTo(1_000_000);
		assertThat(decoded.count()).isGreaterThan(1_000);
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "hello", "\u0001", " ", "qs", "qs2", "qs2r", "qs2b", "qs2rA", "qs2x0123", "qs2r=", "qs2r!!!!",
					"qs3rAAAAAAAA", "qs20AAAAAAAA", "qs2r\u2713\u2713\u2713\u2713", "QS2rAAAAAAAA", "{\"offset\":5}" })
	void foreignTextIsNotASet(String text) {
		assertThat(decode(5, text)).isEmpty();
	}

	@Test
	void textOfANewerVersionIsNotASet() {
		String text = encode(5, ranges(6, 9)).text();

		assertThat(decode(5, "qs3" + text.substring(3))).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "qs1r8ZFpAwEB", "qs1bPTrhNgE" })
	void textOfTheFirstVersionIsNotASet(String text) {
		for (long watermark = 0; watermark < 100; watermark++) {
			assertThat(AckedSetCodec.decode(watermark, text)).isEmpty();
		}
	}

	@Test
	void textWrittenForAnotherWatermarkIsNotASet() {
		String text = encode(1000, ranges(1001, 1009)).text();

		assertThat(decode(500, text)).isEmpty();
		assertThat(decode(-1, text)).isEmpty();
	}

	@Test
	@Timeout(10)
	void enormousRunLengthsCostNothing() {
		byte[] content = new byte[3_000];
		for (int i = 0; i < content.length; i++) {
			content[i] = (byte) ((i % 10 == 9) ? 0x01 : 0xFF);
		}
		String body = Base64.getUrlEncoder().withoutPadding().encodeToString(content);

		for (int round = 0; round < 1_000; round++) {
			assertThat(decode(round, "qs2r" + body)).isEmpty();
		}
	}

	@Test
	@Timeout(10)
	void enormousRangeIsOneRange() {
		OffsetRanges settled = ranges(1, 1L << 62);

		OffsetRanges decoded = decode(0, encode(0, settled).text()).orElseThrow();

		assertThat(decoded.size()).isOne();
		assertThat(decoded.contains(1L << 61)).isTrue();
	}

	@Test
	void endOfWhatWasBegunComesBack() {
		for (long begun : new long[] { 6, 7, 10_000, 1L << 62 }) {
			String text = this.codec.encode(5, new AckedSet(ranges(6, 6, 9, 12), begun)).text();

			assertThat(AckedSetCodec.decode(5, text)).contains(new AckedSet(ranges(6, 6, 9, 12), begun));
		}
	}

	@Test
	void whatWasBegunIsToldEvenIfNothingIsSettled() {
		String text = this.codec.encode(5, new AckedSet(OffsetRanges.EMPTY, 9)).text();

		assertThat(text).hasSizeLessThan(16);
		assertThat(AckedSetCodec.decode(5, text)).contains(new AckedSet(OffsetRanges.EMPTY, 9));
	}

	private Encoded encode(long watermark, OffsetRanges settled) {
		return this.codec.encode(watermark, new AckedSet(settled, 0));
	}

	private static Optional<OffsetRanges> decode(long watermark, String text) {
		return AckedSetCodec.decode(watermark, text).map(AckedSet::settled);
	}

	private void assertComesBack(long watermark, OffsetRanges settled) {
		Encoded encoded = encode(watermark, settled);

		assertThat(encoded.text()).hasSizeLessThanOrEqualTo(AckedSetCodec.MAX_LENGTH);
		assertThat(encoded.truncated()).isFalse();
		assertThat(decode(watermark, encoded.text())).contains(settled);
	}

	private static OffsetRanges ranges(long... bounds) {
		return OffsetRangesTests.ranges(bounds);
	}

}
