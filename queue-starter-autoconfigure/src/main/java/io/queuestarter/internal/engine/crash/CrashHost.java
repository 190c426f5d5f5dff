package io.queuestarter.internal.engine.crash;

import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * What the search for a record that crashes the process needs from its queue, and the
 * limits of that search.
 * <p>
 * After repeated crashes, the owner of a partition admits records in <em>portions</em>,
 * and commits after each. So the cause of a further crash is among the first unsettled
 * records after the last commit. The next owner parks these <em>suspects</em> in memory,
 * and starts them one at a time at first. With 250 slots, a portion has 125 records, and
 * the search covers 250 + 2 * 125 = 500 suspects.
 *
 * @param queue id of the queue
 * @param slots number of slots in all lanes when the queue was created; later changes of
 * {@code max-in-flight} do not affect it
 * @param commitNanos the commit interval; the work of up to one interval is unknown after
 * a crash
 * @param suspectLock lets a suspect run alone; shared by all queues of the application
 * @param deadLetter dead-letters a record with a reason, or returns {@code false} if the
 * record has no dead-letter topic
 * @param isOutOfMemory whether the queue is stopping for an {@link OutOfMemoryError},
 * which counts as a crash
 * @param endedSearches a counter that the operator's command {@code end-search}
 * increases; each search notes the value at its start, and ends when the value changes
 * @param heapWatch lets the calls of the queue rise only while the heap has room, because
 * their number may be the cause
 * @param evictions shared by the consumers of the queue, because a partition may come
 * back to another one
 */
public record CrashHost(String queue, int slots, long commitNanos, SuspectLock suspectLock,
		BiPredicate<Delivery, String> deadLetter, BooleanSupplier isOutOfMemory, IntSupplier endedSearches,
		HeapWatch heapWatch, Evictions evictions) {

	private static final int MIN_PORTION = 125;

	/** Minimum duration of a search, in commit intervals. */
	private static final int MIN_SEARCH_INTERVALS = 40;

	/**
	 * Size of a portion: while records are admitted in portions, at most this many wait
	 * for a slot.
	 */
	int portion() {
		return Math.max(MIN_PORTION, this.slots / 2);
	}

	/**
	 * Whether the suspects need not be searched further, because none has crashed the
	 * process. With a commit interval of 500 ms, that is so in two cases:
	 * <ul>
	 * <li>No suspect has waited or run for 20 seconds.</li>
	 * <li>{@link #maxSuspects()} have run, and the search has lasted 20 seconds. The time
	 * matters because many quick records may have run after the last commit.</li>
	 * </ul>
	 * <p>
	 * Twice as many suspects must run in a partition that {@code fresh-first} has split,
	 * because the cause may be in the gap or among the new records.
	 * @param passed number of suspects that have run without a crash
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
	 * Number of records that may have caused the crash: those in flight at the last
	 * commit, the portion that was waiting then, and the portion that was admitted after
	 * that commit.
	 */
	private long maxSuspects() {
		return this.slots + 2L * portion();
	}

	/** Starts to limit the calls of a queue by the heap. */
	@FunctionalInterface
	public interface HeapWatch {

		/**
		 * Begins to watch.
		 * @param startsLow whether the limit begins with a few calls; otherwise it
		 * changes only if the heap fills
		 */
		void start(boolean startsLow);

	}

}
