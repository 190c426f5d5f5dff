package io.queuestarter.internal.spring.outbox;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Keeps records until they are due. */
public interface OutboxStore {

	/** Adds a record, or replaces the one with its name. */
	void add(ProducerRecord<byte[], byte[]> record, @Nullable Name name, @Nullable Due due);

	/** Returns whether the record was still there. */
	boolean cancel(Name name);

	/**
	 * What identifies a named record.
	 *
	 * @param topic its topic
	 * @param lane its lane; empty for the default one
	 * @param text the name that the application has given
	 */
	record Name(String topic, String lane, String text) {

	}

	/**
	 * When a record is due.
	 *
	 * @param millis a time or a delay
	 * @param isDelay whether it counts from now, by the store's clock
	 */
	record Due(long millis, boolean isDelay) {

	}

}
