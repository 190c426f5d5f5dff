package io.queuestarter.internal.engine.delivery.range;

import java.util.List;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

import static org.assertj.core.api.Assertions.assertThat;

class ProgressTests {

	private final Progress progress = new Progress(50,
			new AckedSet(ranges(52, 53, 100, 104, 107, 108), 56, List.of(100L)), 3, CrashMark.START);

	@Test
	void rewindingListsThePassedOffsetsAsSettled() {
		assertThat(this.progress.rewoundTo(40)).isEqualTo(new Progress(40,
				new AckedSet(ranges(40, 49, 52, 53, 100, 104, 107, 108), 56, List.of(100L)), 3, CrashMark.START));
	}

	@Test
	void rewindingNeverRaisesTheWatermark() {
		assertThat(this.progress.rewoundTo(50)).isEqualTo(this.progress);
		assertThat(this.progress.rewoundTo(51)).isEqualTo(this.progress);
	}

	@Test
	void truncationKeepsOnlyTheOffsetsBelowIt() {
		assertThat(this.progress.below(53)).isEqualTo(new Progress(50, new AckedSet(ranges(52, 52), 53), -1));
		assertThat(this.progress.below(20)).isEqualTo(new Progress(20, new AckedSet(ranges(), 20), -1));
	}

	@Test
	void partAfterAGapBeginsAtItsFirstUnsettledOffset() {
		assertThat(this.progress.parts()).containsExactly(
				new Progress.Part(new Progress(50, new AckedSet(ranges(52, 53), 56), 3, CrashMark.START), 100),
				new Progress.Part(new Progress(105, new AckedSet(ranges(107, 108), 109), 3, CrashMark.START),
						Long.MAX_VALUE));
	}

	@Test
	void settledGapIsNoPart() {
		assertThat(this.progress.withGaps(List.of(100L, 105L)).parts()).map(Progress.Part::isGap)
			.containsExactly(true, false);
	}

	@Test
	void laterPartWithoutSettledOffsetsHasNoLeaderEpoch() {
		assertThat(this.progress.withGaps(List.of(200L)).parts()).map((part) -> part.progress().leaderEpoch())
			.containsExactly(3, -1);
	}

	@Test
	void unsettledRunIsAGapIfItExceedsABitmap() {
		assertThat(longGaps(24_576)).isEmpty();
		assertThat(longGaps(24_577)).containsExactly(25_577L);
	}

	@Test
	void longRunGetsAnEndUnlessAGapEndsInIt() {
		assertThat(longGaps(30_000, 20_000L)).containsExactly(20_000L);
		assertThat(longGaps(30_000, 1_000L, 40_000L)).containsExactly(1_000L, 31_000L, 40_000L);
	}

	/** The ends of the gaps, if an unsettled run begins at the offset 1,000. */
	private static List<Long> longGaps(long length, Long... knownEnds) {
		AckedSet above = new AckedSet(ranges(990, 999, 1_000 + length, 1_000 + length), 0, List.of(knownEnds));
		return new Progress(900, above, 3).withLongGaps().above().gapEnds();
	}

	static OffsetRanges ranges(long... bounds) {
		OffsetRanges.Builder builder = new OffsetRanges.Builder();
		for (int i = 0; i < bounds.length; i += 2) {
			builder.add(bounds[i], bounds[i + 1]);
		}
		return builder.build();
	}

}
