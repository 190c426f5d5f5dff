package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Format version of the records in dead-letter, side and schedule topics. It covers their
 * headers, the waits of a schedule topic's partitions, and how ids are derived.
 */
public final class CopyFormat {

	/**
	 * Header with the version; decimal text. Versions 1 and 2 have none, and neither has
	 * the copy of a record that has not failed.
	 */
	public static final String HEADER = "kafka_queue-format";

	/**
	 * The version that is written.
	 */
	public static final int VERSION = 3;

	private CopyFormat() {
	}

	/**
	 * Whether this version understands a copy.
	 * @param copy a record of a topic that the queue writes
	 * @return {@code false} if its version is later, or no number
	 */
	public static boolean isReadable(ConsumerRecord<?, ?> copy) {
		int version = (copy.headers().lastHeader(HEADER) != null) ? HeaderHistory.number(copy, HEADER) : 1;
		return version >= 1 && version <= VERSION;
	}

}
