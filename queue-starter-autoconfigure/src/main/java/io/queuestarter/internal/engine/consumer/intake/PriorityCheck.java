package io.queuestarter.internal.engine.consumer.intake;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Limits how many records of lower-priority topics enter the buffer, in which records
 * wait for a slot. A <em>rank</em> is 0 for the highest priority and negative for the
 * others. A rank may add records only once all higher ranks have caught up.
 * <p>
 * The lower ranks together use at most half of the buffer, so that the highest always
 * finds space. With a buffer of 1,000 records, one or two lower ranks get 250 each, and
 * five get 100 each. <em>Consumer thread only.</em>
 */
final class PriorityCheck {

	private final int bufferSize;

	/**
	 * Number of records that may still be buffered, for each rank below 0 that has
	 * records.
	 */
	private final Map<Integer, Integer> remainingByRank = new HashMap<>();

	/** Ranks below this one must wait. */
	private int minRank = Integer.MIN_VALUE;

	PriorityCheck(int bufferSize) {
		this.bufferSize = bufferSize;
	}

	/** Sets the highest rank that has records to fetch. All lower ranks wait for it. */
	void setMinRank(int rank) {
		this.minRank = rank;
	}

	/**
	 * Computes how many records each rank may add: its share, minus what its unpaused
	 * partitions have buffered.
	 */
	void recount(Collection<RangeReader> busy) {
		this.remainingByRank.clear();
		for (RangeReader partition : busy) {
			PartitionRange range = partition.range();
			if (isLowerPriority(partition)) {
				this.remainingByRank.merge(range.role().rank(),
						range.queues().isPaused() ? 0 : -range.queues().waiting(), Integer::sum);
			}
		}
		int sharePerRank = Math.max(1, this.bufferSize / 2 / Math.max(2, this.remainingByRank.size()));
		this.remainingByRank
			.replaceAll((rank, minusBuffered) -> (rank < this.minRank) ? 0 : sharePerRank + minusBuffered);
	}

	/**
	 * Whether this class limits a partition. It does not limit side and schedule
	 * partitions, because they have buffers of their own; only the dispatcher applies
	 * their priority.
	 */
	static boolean isLowerPriority(RangeReader partition) {
		return partition.range().role().rank() < 0 && partition.usesQueueBuffer();
	}

	/** Number of records that a partition may still buffer. */
	int remainingFor(RangeReader partition) {
		return isLowerPriority(partition) ? this.remainingByRank.getOrDefault(partition.range().role().rank(), 0)
				: Integer.MAX_VALUE;
	}

	void buffered(RangeReader partition, int records) {
		if (isLowerPriority(partition)) {
			this.remainingByRank.merge(partition.range().role().rank(), -records, Integer::sum);
		}
	}

}
