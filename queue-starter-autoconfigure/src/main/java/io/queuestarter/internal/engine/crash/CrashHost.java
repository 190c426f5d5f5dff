package io.queuestarter.internal.engine.crash;

import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The queue, as the search for a deadly record sees it.
 *
 * @param queue its id
 * @param slots number of records that may be in flight, in all lanes
 * @param commitNanos its commit interval; so much work is unknown after a crash
 * @param suspectLock shared by all queues of the application
 * @param deadLetter dead-letters a record with a text, or returns {@code false} if it has
 * no dead-letter topic
 * @param isOutOfMemory whether the queue is stopping for an {@link OutOfMemoryError}
 * @param ends how often operators have ended the searches
 */
public record CrashHost(String queue, int slots, long commitNanos, SuspectLock suspectLock,
		BiPredicate<Delivery, String> deadLetter, BooleanSupplier isOutOfMemory, IntSupplier ends) {

	private static final int LEAST_PORTION = 125;

	private static final int LEAST_INTERVALS = 40;

	/** Records that may wait for a slot while each portion is committed. */
	int portion() {
		return Math.max(LEAST_PORTION, this.slots / 2);
	}

	/**
	 * Whether the suspects of a partition have passed. That takes a least time: quick
	 * records were ahead of the commit.
	 */
	boolean isSearched(SearchedPartition partition, long passed, long nanos, long idleNanos) {
		long least = LEAST_INTERVALS * this.commitNanos;
		return idleNanos >= least
				|| (nanos >= least && passed >= mostSuspects() * (partition.ranges().isSplit() ? 2 : 1));
	}

	/**
	 * Keeps further records out of the ledger while enough suspects wait. These take no
	 * room in the buffer, but would fill it many times over when the search ends.
	 */
	void limitSuspects(SearchedPartition partition) {
		partition.admit(mostSuspects() - partition.suspects().waiting()
				- partition.ranges().sum((range) -> range.queues().waiting()));
	}

	/** Those in flight or waiting at the last commit, and one portion more. */
	private long mostSuspects() {
		return this.slots + 2L * portion();
	}

}
