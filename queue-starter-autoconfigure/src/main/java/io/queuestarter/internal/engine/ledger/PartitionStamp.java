package io.queuestarter.internal.engine.ledger;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * A hash of topic id and partition number, which identifies the partition that commit
 * metadata was written for. MirrorMaker copies the metadata to a topic in which the same
 * offsets hold other records. Without the stamp, the queue would skip those records as
 * settled.
 *
 * @param value a hash of 31 bits, or 0 for metadata without a stamp
 */
/*
 * The metadata stores how many offsets lie from the watermark through the highest started
 * record. The stamp shares a long with that count: bit 61 says that there is one, bits 30
 * to 60 hold it, and the bits below hold the count.
 */
public record PartitionStamp(int value) {

	/** No stamp, as in all metadata of format versions 1 and 2. */
	public static final PartitionStamp NONE = new PartitionStamp(0);

	private static final long PRESENT = 1L << 61;

	private static final int COUNT_BITS = 30;

	/**
	 * The count uses only half of its value range, so that a stamp whose number format
	 * version 1 has lowered can still be read.
	 */
	private static final long MAX_STARTED_COUNT = (1L << (COUNT_BITS - 1)) - 1;

	/**
	 * The stamp of a partition.
	 * @param topic id of the topic, or its name if the broker has no ids
	 */
	public static PartitionStamp of(String topic, int partition) {
		CRC32C hash = new CRC32C();
		hash.update((topic + "/" + partition).getBytes(StandardCharsets.UTF_8));
		return new PartitionStamp(Math.max(1, (int) (hash.getValue() >>> 1)));
	}

	/**
	 * Whether metadata with this stamp may be used for a partition. Metadata without a
	 * stamp always may.
	 * @param topic id or name of the topic
	 */
	public boolean fits(String topic, int partition) {
		return equals(NONE) || equals(of(topic, partition));
	}

	/** The number that holds this stamp and a count of started offsets. */
	long packWith(long startedCount) {
		return equals(NONE) ? startedCount
				: PRESENT + ((long) this.value << COUNT_BITS) + Math.min(startedCount, MAX_STARTED_COUNT);
	}

	/**
	 * Extracts the stamp from a stored number. It rounds, because version 1 may have
	 * lowered the count below 0.
	 */
	static PartitionStamp unpack(long number) {
		return (number < PRESENT) ? NONE
				: new PartitionStamp((int) ((number - PRESENT + MAX_STARTED_COUNT + 1) >>> COUNT_BITS));
	}

	static long unpackStartedCount(long number) {
		return Math.max(0, number - unpack(number).packWith(0));
	}

}
