package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * Earlier attempts and merges of a record, read from its headers in a topic that the
 * queue itself writes.
 *
 * @param attempts number of attempts made
 * @param merges how often the record was merged back from a dead-letter topic
 */
public record HeaderHistory(int attempts, int merges) {

	/**
	 * Header with the number of attempts made; decimal text.
	 */
	public static final String ATTEMPTS = "kafka_queue-attempts";

	/**
	 * Header with the number of merges from a dead-letter topic; decimal text.
	 */
	public static final String MERGES = "kafka_queue-merges";

	/** Header with the reason for which the record was copied; text. */
	public static final String REASON = "kafka_queue-reason";

	/** The history of each record in a source topic. It is compared by identity. */
	static final HeaderHistory NONE = new HeaderHistory(0, 0);

	/**
	 * How often the record with this history was merged. In a source topic the count is
	 * read from the headers only now, because most handlers never ask for it.
	 */
	public int mergesOf(ConsumerRecord<?, ?> record) {
		return (this == NONE) ? Provenance.of(record, false).merges() : this.merges;
	}

	/**
	 * Reads a count of up to nine decimal digits from a header.
	 * @return the count; 0 if the header is missing or not such a number
	 */
	public static int number(ConsumerRecord<?, ?> record, String name) {
		return Math.max(0, StoredHeaders.count(record.headers(), name));
	}

}
