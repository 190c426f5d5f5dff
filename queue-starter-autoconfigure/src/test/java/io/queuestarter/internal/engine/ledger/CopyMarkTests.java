package io.queuestarter.internal.engine.ledger;

import java.util.List;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The mark is padding, which the reader of the settled offsets ignores. */
class CopyMarkTests {

	private final AckedSetCodec codec = new AckedSetCodec();

	@ParameterizedTest
	@ValueSource(ints = { 0, 1, 2, 3 })
	void markChangesNothingElseInAnyEncoding(int padding) {
		CopyMark copies = CopyMark.ofPadding(padding);
		assertThat(copies.padding()).isEqualTo(padding);
		for (CrashMark crash : List.of(CrashMark.NONE, CrashMark.START, new CrashMark(CrashMark.Step.REPEAT, 0))) {
			for (long last : new long[] { 0, 1, 7, 8, 127, 128, 16_384, 1L << 35 }) {
				OffsetRanges.Builder settled = new OffsetRanges.Builder();
				if (last > 0) {
					settled.add((last == 7) ? 7 : 1, last);
				}
				AckedSet set = new AckedSet(settled.build(), 0);
				PartitionStamp stamp = PartitionStamp.of("trips", 0);

				String text = this.codec.encode(0, set, stamp, crash, copies).text();

				assertThat(AckedSetText.copiesIn(text)).isEqualTo(copies);
				assertThat(AckedSetText.read(0, text)).isPresent()
					.isEqualTo(AckedSetText.read(0, this.codec.encode(0, set, stamp, crash, CopyMark.NONE).text()));
			}
		}
	}

	@Test
	void fullTextStaysWithinTheLimit() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		LongStream.range(1, 20_000).forEach((number) -> settled.add(2 * number, 2 * number));

		String text = this.codec
			.encode(0, new AckedSet(settled.build(), 0), PartitionStamp.NONE, CrashMark.NONE, new CopyMark(true, true))
			.text();

		assertThat(text).hasSize(AckedSetCodec.MAX_LENGTH);
		assertThat(AckedSetText.read(0, text)).isPresent();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "qs2", "qs2b", "qs2b!", "qs2BAAAAAAA", "qs3bAAAAAAAA", "host-7" })
	void foreignTextHasNoMark(String text) {
		assertThat(AckedSetText.copiesIn(text)).isEqualTo(CopyMark.NONE);
	}

}
