package io.queuestarter.internal.engine.admission;

import java.util.Map;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.delivery.Delivery;

/** Knows which records have been processed; that is the inbox. <em>Thread-safe.</em> */
public interface ProcessedRecords {

	/**
	 * Looks records up without storing anything. Waits for the database, and throws if it
	 * fails; the answers so far remain valid.
	 * @param records each record with its content
	 */
	void lookUp(Map<Delivery, ConsumerRecord<byte[], byte[]>> records, BiConsumer<Delivery, Answer> answers);

	/** What is known about a record. */
	enum Answer {

		/** No call has committed for it. */
		NEW,

		/** The application has no table for it, as for a tenant that was deleted. */
		UNKNOWN,

		/** It is a duplicate. */
		PROCESSED,

		/** Its database work is committed, but work after that commit may be missing. */
		PARTLY_COMMITTED

	}

}
