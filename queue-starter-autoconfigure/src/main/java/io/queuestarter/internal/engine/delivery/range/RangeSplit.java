package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionLedger;

/**
 * Splits a partition for {@code fresh-first}, so that reading can jump ahead to the new
 * records. It ends the partition's last range, the span of offsets that is being read. A
 * record is "returnable" if it has had no attempt, and waits only for a slot or the end
 * of a pause. Such records are released, so that they hold no memory that new records
 * need, and are read again with the gap. All other records stay in the range.
 * <p>
 * For example, the offsets 100 to 109 run, 110 to 199 wait for a slot, and the new
 * records begin at 5000. The range keeps 100 to 109, and the gap is 110 to 4999.
 * <em>Consumer thread only.</em>
 */
public final class RangeSplit {

	/**
	 * Maximum number of runs of consecutive released records. Each run takes space in the
	 * commit metadata until the gap is read, so fewer fit if the broker allows less.
	 */
	private static final int MAX_RUNS = 256;

	private final PartitionRange range;

	private final List<Delivery> returnable = new ArrayList<>();

	/**
	 * Prepares a split, which changes nothing yet.
	 * @param range the last range; it must have a watermark
	 */
	public RangeSplit(PartitionRange range) {
		this.range = range;
		range.ledger().forEachOutstanding((delivery) -> {
			if (delivery.isReturnable()) {
				this.returnable.add(delivery);
			}
		});
	}

	/**
	 * Start of the gap.
	 * @return the lowest offset that would be read later
	 */
	public long gapStart() {
		return this.returnable.isEmpty() ? this.range.ledger().next() : this.returnable.get(0).offset();
	}

	/**
	 * Whether the commit metadata has enough space for the split. It has not if
	 * returnable and other records alternate too often. Runs of settled offsets from an
	 * earlier commit, which reading has not reached yet, take space too.
	 */
	public boolean fits() {
		int runs = this.range.ledger().restoredRangesAhead();
		long next = -1;
		for (Delivery delivery : this.returnable) {
			runs += (delivery.sequence != next) ? 1 : 0;
			next = delivery.sequence + 1;
		}
		return runs <= Math.ceil(MAX_RUNS * this.range.ranges().commit().codec().shareOfDefault());
	}

	/**
	 * Carries out the split.
	 * @param gapEnd offset at which the new last range begins
	 * @return the progress from which the gap and the new last range start
	 */
	public Progress apply(long gapEnd) {
		PartitionLedger<Delivery> ledger = this.range.ledger();
		OffsetRanges.Builder released = new OffsetRanges.Builder();
		Delivery before = null;
		for (Delivery delivery : this.returnable) {
			if (delivery.releaseIfReturnable()) {
				// Includes the offsets without records between two neighbouring records,
				// because they would otherwise split the run.
				boolean isNext = before != null && before.sequence + 1 == delivery.sequence;
				released.add((before != null && isNext) ? before.offset() + 1 : delivery.offset(), delivery.offset());
				this.range.forget(delivery);
				before = delivery;
			}
		}
		this.range.queues().dropEnded();
		long reach = ledger.knownEnd();
		OffsetRanges unread = OffsetRanges.union(List.of(released.build(), ledger.unread(reach)));
		long watermark = unread.isEmpty() ? reach : unread.first(0);
		this.range.endHere();
		return new Progress(watermark,
				new AckedSet(unread.missing(watermark, reach), this.range.begunBefore(), List.of(gapEnd)),
				this.range.leaderEpoch());
	}

}
