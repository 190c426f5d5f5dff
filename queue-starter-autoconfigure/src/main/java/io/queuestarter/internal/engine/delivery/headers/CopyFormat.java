package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Format version of the records in dead-letter, side and schedule topics. It covers their
 * headers, the waits of a schedule topic's partitions, and how ids are derived.
 */
public final class CopyFormat {

	/**
	 * Header with the version, as decimal text. Copies of versions 1 and 2 lack the
	 * header, and so does the copy of a record that has not failed.
	 */
	public static final String HEADER = "kafka_queue-format";

	/**
	 * The version that is written.
	 */
	public static final int VERSION = 3;

	private CopyFormat() {
	}

	/**
	 * Whether this release understands a record of a topic that the queue writes.
	 * @return {@code false} if the record's format version is later, or is not a number
	 */
	public static boolean isReadable(ConsumerRecord<?, ?> copy) {
		int version = (copy.headers().lastHeader(HEADER) != null) ? HeaderHistory.number(copy, HEADER) : 1;
		return version >= 1 && version <= VERSION;
	}

}
