package io.queuestarter.internal.engine.consumer.intake;

import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Keeps fetching a partition whose buffer is full while other partitions have no new
 * records. The extra records stay <em>pending</em> in memory, so that the partition does
 * not run dry during a slow fetch. <em>Consumer thread only.</em>
 */
/*
 * A consumer has one fetch in flight for each broker. If that fetch names only partitions
 * without new records, the broker holds it for fetch.max.wait.ms. A partition that
 * resumes meanwhile must wait, so it would get only a megabyte in each half second.
 *
 * So a partition that has consumed 5 MB in the last second is fetched until 5 MB are
 * pending.
 *
 * Reading ahead may use half of IntakeLimits.pendingBytes(). That half equals
 * buffer.max-size, unless the heap is small. Above it, no source partition is fetched,
 * because the broker would hold a fetch of only the idle partitions. The stop is short,
 * because only fast partitions read that far ahead.
 */
final class ReadAhead {

	/** Kafka's default for {@code fetch.max.wait.ms}. */
	private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final IntakeLimits limits;

	private long measuredNanos;

	/**
	 * Whether records are flowing while a fetched partition is at its end, so that the
	 * broker may hold a fetch.
	 */
	private boolean isNeeded;

	private boolean isAtLimit;

	ReadAhead(IntakeLimits limits, long nowNanos) {
		this.limits = limits;
		this.measuredNanos = nowNanos;
	}

	/** Measures how fast the partitions are, and whether a fetch may wait. */
	void measureIfDue(Collection<RangeReader> all, Predicate<TopicPartition> isAtEnd, long nowNanos) {
		if (nowNanos - this.measuredNanos < WAIT_NANOS) {
			return;
		}
		this.measuredNanos = nowNanos;
		all.forEach((partition) -> partition.pending().beginPeriod());
		this.isNeeded = all.stream().anyMatch((partition) -> partition.pending().recentBytes() > 0) && all.stream()
			.anyMatch((partition) -> partition.usesQueueBuffer() && !partition.isPaused()
					&& isAtEnd.test(partition.id()));
	}

	/** Decides which of the full partitions are fetched. */
	void choose(Collection<RangeReader> busy, long pendingBytes, long nowNanos) {
		long maxAheadBytes = this.limits.pendingBytes() / 2;
		// Pending records are evicted above limits.pendingBytes(), so the next poll must
		// fit into three quarters of that limit.
		long freeBytes = maxAheadBytes + maxAheadBytes / 2 - pendingBytes;
		long aheadBytes = 0;
		for (RangeReader partition : busy) {
			partition.setReadsAhead(this.isNeeded && partition.pending().pollBytes() <= freeBytes
					&& needsMoreRecords(partition, nowNanos));
			// A lower priority must not delay the fetch of a higher one.
			aheadBytes += (partition.readsAhead() && !PriorityCheck.isLowerPriority(partition))
					? partition.pending().bytes() : 0;
		}
		this.isAtLimit = aheadBytes > maxAheadBytes;
	}

	/**
	 * Whether a full partition makes progress, and has fewer bytes pending than it has
	 * consumed recently. Here {@code partition.isPaused()} means that flow control treats
	 * the partition as full, whereas {@code queues().isPaused()} means that its
	 * processing is paused.
	 */
	private static boolean needsMoreRecords(RangeReader partition, long nowNanos) {
		PartitionRange range = partition.range();
		boolean isFlowing = !partition.isHeld() && !partition.isHeldByCrashSearch() && !range.queues().isPaused()
				&& (!range.window().isFull() || partition.isFlowing(nowNanos));
		return partition.isPaused() && partition.usesQueueBuffer() && isFlowing && !partition.isAtEnd()
				&& partition.pending().bytes() < partition.pending().recentBytes();
	}

	/**
	 * Whether reading ahead has used up its memory. No source partition may be fetched
	 * then, because the broker would hold a fetch that leaves out the fast partition.
	 */
	boolean isAtLimit() {
		return this.isAtLimit;
	}

}
