package io.queuestarter.internal.engine.ledger;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class PartitionStampTests {

	private static final PartitionStamp STAMP = PartitionStamp.of("kGBmVMyBTcO5eE6ovLMyHQ", 3);

	@Test
	void textOfVersion3StaysTheSame() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(53, 61);
		AckedSet set = new AckedSet(settled.build(), 62);
		String text = "qs2beT5RJYqAgICo7I2uOf4D";

		assertThat(new AckedSetCodec().encode(52, set, STAMP).text()).isEqualTo(text);
		assertThat(AckedSetText.read(52, text)).contains(new AckedSetText(set, STAMP, CrashMark.NONE, List.of()));
	}

	@Test
	void fitsOnlyItsPartitionOfItsTopic() {
		assertThat(STAMP.fits("kGBmVMyBTcO5eE6ovLMyHQ", 3)).isTrue();
		assertThat(STAMP.fits("kGBmVMyBTcO5eE6ovLMyHQ", 4)).isFalse();
		assertThat(STAMP.fits("3rDTm1ZQRDGpVZcDN0u9ww", 3)).isFalse();
		assertThat(PartitionStamp.NONE.fits("any", 0)).isTrue();
	}

	@Test
	void isCommittedOnlyIfTheTextNamesAnOffset() {
		assertThat(committedStamp(OffsetRangesTests.ranges(1, 1), CrashMark.NONE)).isEqualTo(STAMP);
		assertThat(committedStamp(OffsetRanges.EMPTY, new CrashMark(CrashMark.Step.SINGLE, 3, 0))).isEqualTo(STAMP);
		assertThat(committedStamp(OffsetRanges.EMPTY, CrashMark.START)).isEqualTo(PartitionStamp.NONE);
	}

	private static PartitionStamp committedStamp(OffsetRanges settled, CrashMark mark) {
		String text = new AckedSetCodec().encode(0, new AckedSet(settled, 2), STAMP, mark, CopyMark.NONE).text();
		return AckedSetText.read(0, text).orElseThrow().stamp();
	}

	@Test
	void survivesIfVersion1LowersTheCountByHalfOfItsRange() {
		assertThat(PartitionStamp.unpack(STAMP.packWith(0) - (1 << 29))).isEqualTo(STAMP);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 4711, Integer.MAX_VALUE })
	void survivesAnyCountAndAWriterOfVersion1(int value) {
		PartitionStamp stamp = new PartitionStamp(value);
		long afterMoreRecords = stamp.packWith(10) - 1_000_000;

		assertThat(List.of(stamp.packWith(0), stamp.packWith(Long.MAX_VALUE), afterMoreRecords))
			.map(PartitionStamp::unpack)
			.containsOnly(stamp);
		assertThat(PartitionStamp.unpackStartedCount(stamp.packWith(10))).isEqualTo(10);
		assertThat(PartitionStamp.unpackStartedCount(afterMoreRecords)).isZero();
	}

}
