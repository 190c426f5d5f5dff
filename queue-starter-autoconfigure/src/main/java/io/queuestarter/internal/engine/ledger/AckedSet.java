package io.queuestarter.internal.engine.ledger;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The progress of a partition above its watermark, as the commit metadata stores it. The
 * next owner uses it to skip the records that are settled already.
 *
 * @param settled settled offsets at or above the watermark
 * @param startedEnd offset after the highest record for which a handler was called, up to
 * the first gap; an unsettled record below it counts as redelivered
 * @param gapEnds offset after each gap, ascending. A gap is a part of the log that is not
 * read yet, although later records are.
 * @param deferred the keys whose records are unfinished although {@code settled} has
 * their offsets
 */
public record AckedSet(OffsetRanges settled, long startedEnd, List<Long> gapEnds, List<DeferredKey> deferred) {

	/** No progress is known. */
	public static final AckedSet EMPTY = new AckedSet(OffsetRanges.EMPTY, 0);

	/** Creates progress without a gap. */
	public AckedSet(OffsetRanges settled, long startedEnd) {
		this(settled, startedEnd, List.of());
	}

	/** Creates progress without a deferred key. */
	public AckedSet(OffsetRanges settled, long startedEnd, List<Long> gapEnds) {
		this(settled, startedEnd, gapEnds, List.of());
	}

	/**
	 * Whether a deferred key covers the unscheduled record with this digest and offset.
	 */
	public boolean covers(long digest, long offset) {
		return this.deferred.stream().anyMatch((key) -> key.digest() == digest && key.covers(offset));
	}

	/** Whether {@code settled} also has the offsets of unfinished records. */
	public boolean hasBacklogs() {
		return !this.deferred.isEmpty();
	}

	/** Roughly the number of records that the deferred keys cover. */
	public long recordsInBacklogs() {
		return this.deferred.stream().mapToLong(DeferredKey::records).sum();
	}

	/**
	 * Returns this progress without the offsets at or above the given offset. The
	 * deferred keys cover these, or their records would be read twice, and out of order.
	 */
	public AckedSet below(long offset) {
		return new AckedSet(this.settled.below(offset), Math.min(this.startedEnd, offset),
				this.gapEnds.stream().filter((end) -> end < offset).toList(),
				this.deferred.stream().map((key) -> key.lowered(offset)).toList());
	}

	/**
	 * Returns this progress with a shorter list of backlogs. The longest list of finished
	 * ranges is halved. With key order, it is the list that ends last, and all later
	 * offsets are reopened with it. If there is none, the key that begins last is left
	 * out. No offset from there on then stays settled, because nothing would cover the
	 * records of that key.
	 */
	AckedSet shortened() {
		DeferredKey longest = Collections.max(this.deferred, Comparator.comparingInt(DeferredKey::ranges));
		if (longest.ranges() > 0 && longest.isOrdered()) {
			OffsetRanges last = this.deferred.stream()
				.filter((key) -> key.ranges() > 0)
				.map((key) -> Objects.requireNonNull(key.party()).finished())
				.max(Comparator.comparingLong(OffsetRanges::end))
				.orElseThrow();
			return below(last.first(last.size() / 2));
		}
		if (longest.ranges() > 0) {
			return new AckedSet(this.settled, this.startedEnd, this.gapEnds,
					this.deferred.stream().map((key) -> key.equals(longest) ? key.halved() : key).toList());
		}
		long end = this.deferred.stream().mapToLong(DeferredKey::from).max().orElseThrow();
		return new AckedSet(this.settled.below(end), this.startedEnd, List.of(),
				this.deferred.stream().filter((key) -> key.from() < end).toList());
	}

}
