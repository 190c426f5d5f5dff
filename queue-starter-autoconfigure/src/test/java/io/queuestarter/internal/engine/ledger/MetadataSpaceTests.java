package io.queuestarter.internal.engine.ledger;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How much fits into the commit metadata. Its 4,096 characters leave 3,064 bytes for the
 * settled offsets, of which the estimates use 3,045.
 */
class MetadataSpaceTests {

	private static final long WATERMARK = 1_000_000;

	private static final double ESTIMATED_BYTES = 3_045;

	private final AckedSetCodec codec = new AckedSetCodec();

	@ParameterizedTest
	@CsvSource({ "qs2b, 1, 12256", "qs2r, 100, 1532" })
	void onlyTheRangeThatExceedsAFullTextIsDropped(String prefix, int length, int count) {
		OffsetRanges fitting = alternating(WATERMARK, length, count);

		AckedSetCodec.Encoded full = encode(fitting);

		assertThat(full.truncated()).isFalse();
		assertThat(full.text()).startsWith(prefix).hasSize(4_096);
		assertThat(decode(full)).isEqualTo(fitting);
		assertThat(encode(alternating(WATERMARK, length, count + 1)))
			.isEqualTo(new AckedSetCodec.Encoded(full.text(), true));
	}

	/** A bitmap ends after 24,512 offsets, and run lengths after 1,532 ranges. */
	@ParameterizedTest
	@CsvSource({ "1, 8, 24513", "0, 7, 24512", "1, 1, 24512" })
	void encodingThatCoversMoreIsUsedIfNeitherFits(int shift, int length, int covered) {
		OffsetRanges settled = alternating(WATERMARK + shift, length, 13_000);

		assertThat(decode(encode(settled))).isEqualTo(settled.below(WATERMARK + covered));
	}

	@Test
	void oneDroppedOffsetCountsAsTruncation() {
		assertThat(encode(alternating(WATERMARK + 1, 2, 6_128)).truncated()).isTrue();
	}

	@Test
	void markIsStoredAsLongAsItFits() {
		OwnerMark mark = new HandoverMark(Integer.MAX_VALUE, 3_000_000);
		PartitionStamp stamp = new PartitionStamp(1);
		this.codec.limitTo(35);

		String text = this.codec.encode(0, AckedSet.EMPTY, stamp, mark, CopyMark.NONE).text();
		this.codec.limitTo(19);

		assertThat(AckedSetText.read(0, text)).map(AckedSetText::mark).contains(mark);
		assertThat(this.codec.encode(0, AckedSet.EMPTY, stamp, mark, CopyMark.NONE))
			.isEqualTo(new AckedSetCodec.Encoded("", false));
	}

	@ParameterizedTest
	@CsvSource({ "4096, 24360, 761", "1024, 5928, 185", "256, 1320, 41", "100, 800, 25" })
	void ledgerHasRoomIfItsSpanIsShortOrFewRecordsAreUnsettled(int limit, int span, int unsettled) {
		this.codec.limitTo(limit);

		assertThat(this.codec.hasRoomFor(ledger(span), span, 0)).isTrue();
		assertThat(this.codec.hasRoomFor(ledger(span + 1), unsettled, 0)).isTrue();
		assertThat(this.codec.hasRoomFor(ledger(span + 1), unsettled + 1, 0)).isFalse();
	}

	@Test
	void ledgerHasRoomUntilItHasReachedItsRestoredOffsets() {
		assertThat(this.codec.hasRoomFor(ledger(30_000, alternating(WATERMARK + 30_000, 1, 1)), 30_000, 0)).isTrue();
	}

	@Test
	void loadIsThatOfTheSmallerEncoding() {
		assertThat(this.codec.load(12_180, 12_180, 0)).isEqualTo(0.5);
		assertThat(this.codec.load(12_180, 10, 0)).isEqualTo(40 / ESTIMATED_BYTES);
	}

	/** A range has two lengths of one or two bytes, and the header has ten bytes. */
	@ParameterizedTest
	@CsvSource({ "short lengths, 100, 5, 0, 20", "every second offset, 99, 99, 0, 110",
			"three long lengths, 400, 5, 0, 23", "only long lengths, 10000, 5, 0, 30",
			"restored ranges, 100, 5, 3, 26" })
	void runsLoadAssumesTheWorstOrder(String name, int span, int unsettled, int restored, int bytes) {
		PartitionLedger<String> ledger = ledger(span, alternating(WATERMARK + span, 1, restored));

		assertThat(this.codec.runsLoad(ledger, unsettled)).as(name).isEqualTo(bytes / ESTIMATED_BYTES);
	}

	private AckedSetCodec.Encoded encode(OffsetRanges settled) {
		return this.codec.encode(WATERMARK, new AckedSet(settled, 0));
	}

	private static OffsetRanges decode(AckedSetCodec.Encoded encoded) {
		return AckedSetCodec.decode(WATERMARK, encoded.text()).orElseThrow().settled();
	}

	/** Settled ranges that each follow an unsettled run of the same length. */
	private static OffsetRanges alternating(long from, int length, int count) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long range = 1; range <= count; range++) {
			long end = from + 2 * range * length;
			settled.add(end - length, end - 1);
		}
		return settled.build();
	}

	private static PartitionLedger<String> ledger(int span) {
		return ledger(span, OffsetRanges.EMPTY);
	}

	private static PartitionLedger<String> ledger(int span, OffsetRanges restored) {
		PartitionLedger<String> ledger = new PartitionLedger<>(2, WATERMARK, restored);
		ledger.append(WATERMARK, "first");
		ledger.append(WATERMARK + span - 1, "last");
		return ledger;
	}

}
