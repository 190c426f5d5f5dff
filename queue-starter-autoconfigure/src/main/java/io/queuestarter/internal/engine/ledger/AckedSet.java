package io.queuestarter.internal.engine.ledger;

import java.util.List;

/**
 * The progress of a partition above its watermark, as the commit metadata stores it. The
 * next owner uses it to skip the records that are settled already.
 *
 * @param settled settled offsets at or above the watermark
 * @param startedEnd offset after the highest record for which a handler was called, up to
 * the first gap; an unsettled record below it counts as redelivered
 * @param gapEnds offset after each gap, ascending. A gap is a part of the log that is not
 * read yet, although later records are.
 */
public record AckedSet(OffsetRanges settled, long startedEnd, List<Long> gapEnds) {

	/** No progress is known. */
	public static final AckedSet EMPTY = new AckedSet(OffsetRanges.EMPTY, 0);

	/** Creates progress without a gap. */
	public AckedSet(OffsetRanges settled, long startedEnd) {
		this(settled, startedEnd, List.of());
	}

	/** Returns this progress without the offsets at or above the given offset. */
	public AckedSet below(long offset) {
		return new AckedSet(this.settled.below(offset), Math.min(this.startedEnd, offset),
				this.gapEnds.stream().filter((end) -> end < offset).toList());
	}

}
