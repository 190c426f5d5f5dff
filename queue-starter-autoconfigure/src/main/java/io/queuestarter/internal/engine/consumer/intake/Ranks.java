package io.queuestarter.internal.engine.consumer.intake;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

import io.queuestarter.internal.engine.delivery.range.Assignment;

/**
 * Lets the records of a priority into the buffer once all higher ones have caught up.
 * Lower priorities together use at most half of it, so the highest always has room.
 * <em>Consumer thread only.</em>
 */
final class Ranks {

	private final int buffer;

	/** Records that may still be buffered, by the ranks below 0 that have any. */
	private final Map<Integer, Integer> rooms = new HashMap<>();

	/** Lower ranks must wait. */
	private int floor = Integer.MIN_VALUE;

	Ranks(int buffer) {
		this.buffer = buffer;
	}

	/** Sets the highest rank that has records to fetch. */
	void floor(int rank) {
		this.floor = rank;
	}

	/** Counts the records that partitions have buffered. */
	void count(Collection<Reading> busy) {
		this.rooms.clear();
		for (Reading partition : busy) {
			Assignment assignment = partition.assignment();
			if (isLow(partition)) {
				this.rooms.merge(assignment.stage().rank(),
						assignment.queues().isPaused() ? 0 : -assignment.queues().waiting(), Integer::sum);
			}
		}
		int each = Math.max(1, this.buffer / 2 / Math.max(2, this.rooms.size()));
		this.rooms.replaceAll((rank, room) -> (rank < this.floor) ? 0 : each + room);
	}

	/** Moved records have a buffer of their own, and only the dispatcher ranks them. */
	static boolean isLow(Reading partition) {
		return partition.assignment().stage().rank() < 0 && partition.isBuffered();
	}

	/** Number of records that a partition may still buffer. */
	int room(Reading partition) {
		return isLow(partition) ? this.rooms.getOrDefault(partition.assignment().stage().rank(), 0) : Integer.MAX_VALUE;
	}

	void buffered(Reading partition, int records) {
		if (isLow(partition)) {
			this.rooms.merge(partition.assignment().stage().rank(), -records, Integer::sum);
		}
	}

}
