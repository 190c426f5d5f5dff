package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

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
		return new Progress(offset, new AckedSet(settled.build(), this.above.begun(), this.above.gapEnds()),
				this.leaderEpoch, this.mark);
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

	/**
	 * The same progress with other gaps.
	 * @param ends offset after each gap, ascending
	 * @return the progress
	 */
	public Progress withGaps(List<Long> ends) {
		return new Progress(this.watermark, new AckedSet(this.above.settled(), this.above.begun(), ends),
				this.leaderEpoch, this.mark);
	}

	/**
	 * Restores the gaps of a commit that an earlier version has written again. No other
	 * unsettled range of an unordered queue is longer than a bitmap.
	 * @return the progress with these gaps
	 */
	public Progress withLongGaps() {
		Set<Long> ends = new TreeSet<>(this.above.gapEnds());
		OffsetRanges open = this.above.settled().missing(this.watermark, this.above.settled().end());
		for (int range = 0; range < open.size(); range++) {
			boolean isLong = open.last(range) - open.first(range) >= 6L * AckedSetCodec.MAX_LENGTH;
			long from = open.first(range);
			long end = open.last(range) + 1;
			if (isLong && ends.stream().noneMatch((known) -> known > from && known <= end)) {
				ends.add(end);
			}
		}
		return withGaps(List.copyOf(ends));
	}

	/**
	 * Divides the progress at the ends of its gaps.
	 * @return the progress of each gap, then that of the rest of the log
	 */
	public List<Part> parts() {
		OffsetRanges settled = this.above.settled();

		List<Part> parts = new ArrayList<>();
		long start = this.watermark;
		for (long end : this.above.gapEnds()) {
			if (end > settled.nextMissing(start)) {
				parts.add(part(start, end));
			}
			start = Math.max(start, end);
		}
		parts.add(part(start, Long.MAX_VALUE));
		return parts;
	}

	/** A later part has no known leader epoch unless some of its records were polled. */
	private Part part(long start, long end) {
		OffsetRanges settled = this.above.settled().between(start, end);
		if (start == this.watermark) {
			return new Part(new Progress(start, new AckedSet(settled, Math.min(this.above.begun(), end)),
					this.leaderEpoch, this.mark), end);
		}
		long first = settled.nextMissing(start);
		long begun = Math.min(Math.max(this.above.begun(), settled.end()), end);
		return new Part(new Progress(first, new AckedSet(settled.between(first, end), begun),
				settled.isEmpty() ? -1 : this.leaderEpoch, this.mark), end);
	}

	/**
	 * A part of a partition that is read on its own.
	 *
	 * @param progress its progress
	 * @param end offset after it; {@link Long#MAX_VALUE} unless it is a gap
	 */
	public record Part(Progress progress, long end) {

		/**
		 * Whether later records are read beside it.
		 * @return {@code false} for the last part
		 */
		public boolean isGap() {
			return this.end != Long.MAX_VALUE;
		}

	}

}
