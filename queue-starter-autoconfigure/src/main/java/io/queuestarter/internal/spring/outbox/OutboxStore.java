package io.queuestarter.internal.spring.outbox;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Stores the serialized records of {@code QueueOutbox} until they are due.
 */
public interface OutboxStore {

	/**
	 * Adds a record, or replaces the record that has the same name.
	 * @param name {@code null} if the record cannot be replaced or cancelled
	 * @param due {@code null} to send it at once
	 */
	void add(ProducerRecord<byte[], byte[]> record, @Nullable Name name, @Nullable Due due);

	/** Removes a named record, and returns whether it was still there. */
	boolean cancel(Name name);

	/**
	 * What identifies a named record.
	 *
	 * @param lane its lane; empty for the default one
	 * @param text the name that the application has given
	 */
	record Name(String topic, String lane, String text) {

	}

	/**
	 * When a record is due.
	 *
	 * @param millis a time since 1970, or a delay
	 * @param isDelay whether {@code millis} counts from now, by the store's clock
	 */
	record Due(long millis, boolean isDelay) {

	}

}
