package io.queuestarter.internal.engine.crash;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * What the search for a record that crashes the process needs from an assigned partition.
 * The search limits which records run, and waits until its crash mark, a note for the
 * next owner, is stored in the commit metadata. <em>Consumer thread only.</em>
 */
public interface SearchedPartition {

	/**
	 * The spans of offsets that are being read, each with its own ledger. There are
	 * several only after a gap.
	 */
	PartitionRanges ranges();

	default TopicPartition id() {
		return ranges().last().partition();
	}

	/**
	 * Whether this assignment is over, for example because the partition was restarted
	 * from another position.
	 */
	boolean isClosed();

	/** Whether polled records are due and wait to enter the ledger. */
	boolean hasArrivals();

	/**
	 * Whether the log is known to have records that are not polled yet, and that are due
	 * at once.
	 */
	boolean hasUnpolledRecords();

	/**
	 * Gives the partition a watermark if it has neither a commit nor a polled record, so
	 * that a mark can be committed.
	 */
	void ensureWatermark();

	/**
	 * Whether all records up to the end of the log are settled.
	 * @return {@code false} if that is not known
	 */
	boolean isCaughtUp();

	/**
	 * Whether this is a side partition, and no record of its source partition starts
	 * until it has been read.
	 */
	boolean isAwaitedBySource();

	/** Whether the last acknowledged commit contains this mark. */
	boolean isStored(CrashMark mark);

	/** Whether records have entered the ledger since the last acknowledged commit. */
	boolean isAheadOfCommit();

	/**
	 * Limits how many more records may enter each range's ledger, until the next call.
	 * @param records their number; {@link Long#MAX_VALUE} for no limit
	 */
	void limitIntake(long records);

	/**
	 * The records that may have caused a crash, and that start only when the search
	 * chooses them.
	 */
	default Suspects suspects() {
		return ranges().suspects();
	}

	/** Whether any unsettled record matches. */
	default boolean hasAny(Predicate<Delivery> wanted) {
		AtomicBoolean found = new AtomicBoolean();
		ranges().forEachOutstanding((delivery) -> found.set(found.get() || wanted.test(delivery)));
		return found.get();
	}

}
