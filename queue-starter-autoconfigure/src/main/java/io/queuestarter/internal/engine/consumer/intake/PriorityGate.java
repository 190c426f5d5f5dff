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
final class PriorityGate {

	private final int buffer;

	/**
	 * Number of records that may still be buffered, for each rank below 0 that has
	 * records.
	 */
	private final Map<Integer, Integer> rooms = new HashMap<>();

	/** Ranks below this one must wait. */
	private int floor = Integer.MIN_VALUE;

	PriorityGate(int buffer) {
		this.buffer = buffer;
	}

	/** Sets the highest rank that has records to fetch. All lower ranks wait for it. */
	void floor(int rank) {
		this.floor = rank;
	}

	/**
	 * Computes how many records each rank may add: its share, minus what its unpaused
	 * partitions have buffered.
	 */
	void count(Collection<RangeReader> busy) {
		this.rooms.clear();
		for (RangeReader partition : busy) {
			PartitionRange range = partition.range();
			if (isLow(partition)) {
				this.rooms.merge(range.role().rank(), range.queues().isPaused() ? 0 : -range.queues().waiting(),
						Integer::sum);
			}
		}
		int each = Math.max(1, this.buffer / 2 / Math.max(2, this.rooms.size()));
		this.rooms.replaceAll((rank, room) -> (rank < this.floor) ? 0 : each + room);
	}

	/**
	 * Whether this class limits a partition. It does not limit side and schedule
	 * partitions, because they have buffers of their own; only the dispatcher applies
	 * their priority.
	 */
	static boolean isLow(RangeReader partition) {
		return partition.range().role().rank() < 0 && partition.isBuffered();
	}

	/** Number of records that a partition may still buffer. */
	int room(RangeReader partition) {
		return isLow(partition) ? this.rooms.getOrDefault(partition.range().role().rank(), 0) : Integer.MAX_VALUE;
	}

	void buffered(RangeReader partition, int records) {
		if (isLow(partition)) {
			this.rooms.merge(partition.range().role().rank(), -records, Integer::sum);
		}
	}

}
