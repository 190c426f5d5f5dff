package io.queuestarter.internal.engine.ledger;

import java.util.List;

/**
 * Progress of a partition above its watermark, as read from the commit metadata.
 *
 * @param settled settled offsets at or above the watermark
 * @param begun end of the offsets for which a handler was called, exclusive, up to the
 * first gap; unsettled records below it run again
 * @param gapEnds offset after each gap, ascending. A gap is a part of the log that is not
 * read yet, although later records are.
 */
public record AckedSet(OffsetRanges settled, long begun, List<Long> gapEnds) {

	/** No progress is known. */
	public static final AckedSet EMPTY = new AckedSet(OffsetRanges.EMPTY, 0);

	/**
	 * Creates progress without a gap.
	 * @param settled settled offsets at or above the watermark
	 * @param begun end of the started offsets
	 */
	public AckedSet(OffsetRanges settled, long begun) {
		this(settled, begun, List.of());
	}

	/**
	 * Returns the progress below an offset.
	 * @param offset the limit, exclusive
	 * @return the progress without offsets at or above the limit
	 */
	public AckedSet below(long offset) {
		return new AckedSet(this.settled.below(offset), Math.min(this.begun, offset),
				this.gapEnds.stream().filter((end) -> end < offset).toList());
	}

}
