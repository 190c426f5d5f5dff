package io.queuestarter.internal.engine.crash;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * A partition, as the search for a deadly record sees it. <em>Consumer thread only.</em>
 */
public interface SearchedPartition {

	/**
	 * Ledgers and suspects of the partition.
	 * @return its ranges
	 */
	PartitionRanges ranges();

	/**
	 * The partition.
	 * @return topic and number
	 */
	default TopicPartition id() {
		return ranges().last().partition();
	}

	/**
	 * Whether the partition is now read from another position, as another assignment.
	 * @return {@code true} if this assignment is over
	 */
	boolean isClosed();

	/**
	 * Whether polled records want to enter the ledger.
	 * @return {@code false} if there are none, or if they are not due
	 */
	boolean hasArrivals();

	/**
	 * Whether all records up to the end of the log are settled.
	 * @return {@code false} if that is not known
	 */
	boolean isCaughtUp();

	/**
	 * Whether the broker has a mark.
	 * @param mark the mark
	 * @return {@code true} if it was in the last acknowledged commit
	 */
	boolean isStored(CrashMark mark);

	/**
	 * Whether records have entered the ledger since the last acknowledged commit.
	 * @return {@code true} until the next one is acknowledged
	 */
	boolean isAheadOfCommit();

	/**
	 * Limits the polled records that enter the ledger, until the next call.
	 * @param records their number; {@link Long#MAX_VALUE} for no limit
	 */
	void admit(long records);

	/**
	 * The suspects of the assignment.
	 * @return the suspects
	 */
	default Suspects suspects() {
		return ranges().suspects();
	}

	/**
	 * Looks for an unsettled record.
	 * @param wanted selects records
	 * @return whether there is one
	 */
	default boolean hasAny(Predicate<Delivery> wanted) {
		AtomicBoolean found = new AtomicBoolean();
		ranges().forEachOutstanding((delivery) -> found.set(found.get() || wanted.test(delivery)));
		return found.get();
	}

}
