package io.queuestarter.internal.engine.consumer.intake;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Lets the records of a priority into the buffer once all higher ones have caught up.
 * Lower priorities together use at most half of it, so the highest always has room.
 * <em>Consumer thread only.</em>
 */
final class PriorityGate {

	private final int buffer;

	/** Records that may still be buffered, by the ranks below 0 that have any. */
	private final Map<Integer, Integer> rooms = new HashMap<>();

	/** Lower ranks must wait. */
	private int floor = Integer.MIN_VALUE;

	PriorityGate(int buffer) {
		this.buffer = buffer;
	}

	/** Sets the highest rank that has records to fetch. */
	void floor(int rank) {
		this.floor = rank;
	}

	/** Counts the records that partitions have buffered. */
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

	/** Moved records have a buffer of their own, and only the dispatcher ranks them. */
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
