package io.queuestarter.internal.engine.reread;

import java.util.Deque;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * One turn of a {@link RereadClient} in a partition. It says which offset it wants next,
 * and takes records or declines them. The {@link Rereader} may abandon it between any two
 * calls. <em>Consumer thread only.</em>
 */
public interface Pass {

	/** The position of a pass that wants no further record. */
	long OVER = -1;

	/** The range to which the records belong. */
	PartitionRange range();

	/** The offset from which it needs the log, or {@link #OVER}. */
	long position();

	/**
	 * The leader epoch with which a seek checks for a truncation below the position, or
	 * -1. The check costs a round trip. A pass needs none if the group's consumer has
	 * read its offsets, because that consumer notices the truncation.
	 */
	default int epochToCheck() {
		return -1;
	}

	/**
	 * Takes records by removing them from the head of the queue. To decline the others,
	 * it leaves them there, and is then {@link #OVER}.
	 * @param from what {@link #position()} has just returned
	 * @param records all records that the log has from {@code from} to {@code end},
	 * exclusive; it may have none, because of compaction or transactions
	 */
	void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos);

	/**
	 * Notes that retention has deleted offsets. {@link #read} follows.
	 * @param from what {@link #position()} has just returned
	 * @param logStart the higher offset at which the log now starts
	 */
	void deleted(long from, long logStart);

	/**
	 * Notes that the log was truncated, and continues at a lower offset. That ends the
	 * pass. By default, it leaves the restart of the partition to the group's consumer.
	 */
	default void truncated(long offset) {
	}

}
