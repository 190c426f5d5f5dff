package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.OwnerMark;

/**
 * The progress of a partition as a commit stores it, from which an owner continues
 * without repeating settled records.
 *
 * @param watermark lowest unsettled offset, or -1 to start at the first polled record
 * @param above the settled offsets above the watermark, the offset after the highest
 * started record, and the ends of the gaps
 * @param leaderEpoch highest known leader epoch (KIP-320), or -1 if unknown
 * @param mark shows whether the last owner may have crashed, and what it was running
 */
public record Progress(long watermark, AckedSet above, int leaderEpoch, OwnerMark mark) {

	/**
	 * No saved progress.
	 */
	public static final Progress UNKNOWN = new Progress(-1, AckedSet.EMPTY, -1);

	/** Creates progress without a sign of a crash. */
	public Progress(long watermark, AckedSet above, int leaderEpoch) {
		this(watermark, above, leaderEpoch, CrashMark.NONE);
	}

	/**
	 * Returns equivalent progress with a lower watermark. For example, moving the
	 * watermark from 50 to 40 lists the offsets 40 to 49 as settled.
	 * @param offset the new watermark; ignored unless it is below the current watermark
	 */
	public Progress rewoundTo(long offset) {
		if (offset >= this.watermark) {
			return this;
		}
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(offset, this.watermark - 1);
		settled.addAllFrom(this.above.settled(), this.watermark);
		return new Progress(offset,
				new AckedSet(settled.build(), this.above.startedEnd(), this.above.gapEnds(), this.above.deferred()),
				this.leaderEpoch, this.mark);
	}

	/** Returns this progress with deferred keys, which may lower its watermark. */
	public Progress withDeferred(List<DeferredKey> keys) {
		Progress all = rewoundTo(keys.stream().mapToLong(DeferredKey::from).min().orElse(this.watermark));
		return new Progress(all.watermark, new AckedSet(all.above.settled(), all.above.startedEnd(), List.of(), keys),
				this.leaderEpoch, this.mark);
	}

	/**
	 * The progress for a queue that cannot defer keys. Without the keys, the settled
	 * offsets would hide their records, so all records from the watermark on run again.
	 */
	public Progress withoutDeferred() {
		return this.above.deferred().isEmpty() ? this : new Progress(this.watermark,
				new AckedSet(OffsetRanges.EMPTY, this.above.startedEnd()), this.leaderEpoch);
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
	 * Returns this progress with other gaps.
	 * @param ends offset after each gap, ascending
	 */
	public Progress withGaps(List<Long> ends) {
		return new Progress(this.watermark,
				new AckedSet(this.above.settled(), this.above.startedEnd(), ends, this.above.deferred()),
				this.leaderEpoch, this.mark);
	}

	/**
	 * Restores the gaps of a commit that does not mark them, because it was stored before
	 * format version 9, or by an owner whose settings allow no gaps. A run of unsettled
	 * offsets counts as a gap if it is longer than a bitmap in the commit metadata, which
	 * holds six offsets for each character. An unordered queue has no other run of that
	 * length.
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
		if (!this.above.deferred().isEmpty()) {
			// The settled offsets after the watermark are read again only for the
			// deferred keys.
			long front = settled.nextMissing(this.watermark);
			AckedSet ahead = new AckedSet(settled.between(front, Long.MAX_VALUE), this.above.startedEnd(), List.of(),
					this.above.deferred());
			return List.of(new Part(new Progress(front, ahead, this.leaderEpoch, this.mark), Long.MAX_VALUE));
		}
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

	/**
	 * The progress between two offsets. A part after the first has a known leader epoch
	 * only if some of its records are settled.
	 */
	private Part part(long start, long end) {
		OffsetRanges settled = this.above.settled().between(start, end);
		if (start == this.watermark) {
			return new Part(new Progress(start, new AckedSet(settled, Math.min(this.above.startedEnd(), end)),
					this.leaderEpoch, this.mark), end);
		}
		long first = settled.nextMissing(start);
		long begun = Math.min(Math.max(this.above.startedEnd(), settled.end()), end);
		return new Part(new Progress(first, new AckedSet(settled.between(first, end), begun),
				settled.isEmpty() ? -1 : this.leaderEpoch, this.mark), end);
	}

	/**
	 * A part of a partition that is read on its own.
	 *
	 * @param end offset after it; {@link Long#MAX_VALUE} unless it is a gap
	 */
	public record Part(Progress progress, long end) {

		/** Whether the part is a gap, as all parts but the last are. */
		public boolean isGap() {
			return this.end != Long.MAX_VALUE;
		}

	}

}
