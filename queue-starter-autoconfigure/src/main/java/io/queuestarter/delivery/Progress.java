package io.queuestarter.delivery;

import io.queuestarter.ledger.AckedSet;
import io.queuestarter.ledger.CrashMark;
import io.queuestarter.ledger.OffsetRanges;

/**
 * Saved progress of a partition.
 *
 * @param watermark lowest unsettled offset, or -1 to start at the first polled record
 * @param above settled offsets above the watermark, and the end of the records already
 * started
 * @param leaderEpoch highest known leader epoch (KIP-320), or -1 if unknown
 * @param mark what the last owner was doing
 */
public record Progress(long watermark, AckedSet above, int leaderEpoch, CrashMark mark) {

	/**
	 * No saved progress.
	 */
	public static final Progress UNKNOWN = new Progress(-1, AckedSet.EMPTY, -1);

	/**
	 * Creates progress without a sign of a crash.
	 * @param watermark lowest unsettled offset
	 * @param above progress above the watermark
	 * @param leaderEpoch leader epoch of the last polled record
	 */
	public Progress(long watermark, AckedSet above, int leaderEpoch) {
		this(watermark, above, leaderEpoch, CrashMark.NONE);
	}

	/**
	 * The same progress for a partition that is read again from an earlier offset.
	 * @param offset an offset at or below the watermark
	 * @return the progress, with all offsets below the old watermark marked as settled
	 */
	public Progress from(long offset) {
		if (offset >= this.watermark) {
			return this;
		}
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(offset, this.watermark - 1);
		settled.addAllFrom(this.above.settled(), this.watermark);
		return new Progress(offset, new AckedSet(settled.build(), this.above.begun()), this.leaderEpoch, this.mark);
	}

	/**
	 * The progress that remains valid after the log was truncated. The leader epoch is
	 * reset, because a recreated topic counts from 0 again.
	 * @param end offset from which the log was truncated
	 * @return the progress below that offset
	 */
	public Progress below(long end) {
		return new Progress(Math.min(this.watermark, end), this.above.below(end), -1);
	}

}
