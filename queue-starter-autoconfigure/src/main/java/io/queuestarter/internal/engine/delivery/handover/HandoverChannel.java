package io.queuestarter.internal.engine.delivery.handover;

import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.HandoverNotice;

/**
 * A log that all instances of a queue share during handovers. In a handover, a partition
 * moves to a new owner while handler calls continue on the former owner. The former owner
 * appends notices that list which records still run and which are settled. The new owner
 * reads them, so that it does not run those records again.
 * <p>
 * The methods may wait some seconds for the broker.
 */
public interface HandoverChannel {

	/**
	 * Whether notices can be written, and the next owner can be expected to read them.
	 * The former owner asks before its first notice. While the answer is no, its consumer
	 * keeps the partitions and waits for the calls.
	 * @param isLeaving whether the consumer leaves its group; if so, the answer is no
	 * unless another instance is running
	 */
	boolean isUsable(boolean isLeaving);

	/** Appends a notice. The result is its position, or -1 if it could not be written. */
	CompletableFuture<Long> write(HandoverNotice notice);

	/**
	 * Returns the notices from a position up to the end, or null if they could not be
	 * read.
	 */
	@Nullable Notices read(long from);

	/**
	 * The result of a read.
	 *
	 * @param byPosition the notices of this queue
	 * @param end the position at which the next read continues
	 */
	record Notices(NavigableMap<Long, HandoverNotice> byPosition, long end) {
	}

}
