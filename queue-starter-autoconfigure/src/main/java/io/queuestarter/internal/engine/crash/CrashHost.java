package io.queuestarter.internal.engine.crash;

import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * What the search for a record that crashes the process needs from its queue, and the
 * limits of that search. A <em>suspect</em> is a record that may have caused the crash,
 * and that starts only when the search chooses it.
 *
 * @param queue id of the queue
 * @param slots number of records that may be in flight, in all lanes
 * @param commitNanos the commit interval; the work of up to one interval is unknown after
 * a crash
 * @param suspectLock lets a suspect run alone; shared by all queues of the application
 * @param deadLetter dead-letters a record with a reason, or returns {@code false} if the
 * record has no dead-letter topic
 * @param isOutOfMemory whether the queue is stopping for an {@link OutOfMemoryError}
 * @param endedSearches how often operators have ended the searches
 */
public record CrashHost(String queue, int slots, long commitNanos, SuspectLock suspectLock,
		BiPredicate<Delivery, String> deadLetter, BooleanSupplier isOutOfMemory, IntSupplier endedSearches) {

	private static final int MIN_PORTION = 125;

	/** Minimum duration of a search, in commit intervals. */
	private static final int MIN_SEARCH_INTERVALS = 40;

	/**
	 * Number of records that may wait for a slot while the search admits records in
	 * portions, with a commit after each.
	 */
	int portion() {
		return Math.max(MIN_PORTION, this.slots / 2);
	}

	/**
	 * Whether enough suspects have run without a crash to end the search, or none has
	 * arrived for a long time. The search also has a minimum duration, because many quick
	 * records may have run after the last commit.
	 * @param passed number of suspects that have run
	 * @param elapsedNanos duration of the search so far
	 * @param idleNanos time since a suspect last waited or ran
	 */
	boolean isSearchComplete(SearchedPartition partition, long passed, long elapsedNanos, long idleNanos) {
		long minNanos = MIN_SEARCH_INTERVALS * this.commitNanos;
		return idleNanos >= minNanos
				|| (elapsedNanos >= minNanos && passed >= maxSuspects() * (partition.ranges().isSplit() ? 2 : 1));
	}

	/**
	 * Keeps further records out of the ledger while enough suspects wait. Parked suspects
	 * do not count towards the buffer's limit, so they could exceed it many times over
	 * when the search ends.
	 */
	void limitSuspects(SearchedPartition partition) {
		partition.limitIntake(maxSuspects() - partition.suspects().waiting()
				- partition.ranges().sum((range) -> range.queues().waiting()));
	}

	/**
	 * Number of records that may have caused the crash: those in flight or waiting at the
	 * last commit, and one more portion.
	 */
	private long maxSuspects() {
		return this.slots + 2L * portion();
	}

}
