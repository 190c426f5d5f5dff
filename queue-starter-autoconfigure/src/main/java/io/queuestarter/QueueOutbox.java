package io.queuestarter;

import java.time.Duration;
import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Sends records with the caller's database transaction: at least once if it commits, and
 * never otherwise. Payloads are written as by a {@link QueueTemplate}. The bean exists
 * with {@code kafka-queue.outbox.enabled}.
 * <p>
 * Without a writable transaction on the application's {@code DataSource}, sending and
 * cancelling throw an {@code IllegalTransactionStateException}. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public interface QueueOutbox {

	/**
	 * Sends a record without a key.
	 * @param topic its topic
	 * @param payload its value
	 */
	default void send(String topic, Object payload) {
		to(topic).send(payload);
	}

	/**
	 * Sends a record. Records with the same key keep their order within a transaction,
	 * and between transactions that do not overlap.
	 * @param topic its topic
	 * @param key its key
	 * @param payload its value
	 */
	default void send(String topic, String key, Object payload) {
		to(topic).key(key).send(payload);
	}

	/**
	 * Cancels a named record. When a handler calls this, it cancels the record with that
	 * name in the handler's lane.
	 * @param topic its topic
	 * @param name its {@linkplain Draft#name name}
	 * @return {@code true} if it is never sent once this transaction commits; {@code
	 * false} if it is unknown or already on its way
	 */
	default boolean cancel(String topic, String name) {
		return to(topic).name(name).cancel();
	}

	/**
	 * Begins a record with a name, a time, a lane or headers.
	 * @param topic its topic
	 * @return the draft
	 */
	Draft to(String topic);

	/**
	 * All of a record except its payload. Each method returns a new draft.
	 * <em>Immutable.</em>
	 */
	interface Draft {

		/**
		 * Sets the key.
		 * @param key the key
		 * @return the new draft
		 */
		Draft key(String key);

		/**
		 * Names the record, so that it can be cancelled. It replaces a record with the
		 * same topic, lane and name that is not on its way yet. Named records keep no
		 * order.
		 * @param name up to 255 characters
		 * @return the new draft
		 */
		Draft name(String name);

		/**
		 * Keeps the record in the database until a time. Scheduled records keep no order.
		 * @param time by the database's clock; a time in the past means now
		 * @return the new draft
		 */
		Draft at(Instant time);

		/**
		 * Keeps the record in the database for some time after {@link #send}.
		 * @param delay the time
		 * @return the new draft
		 */
		Draft after(Duration delay);

		/**
		 * Sets the lane. By default, a record that a handler sends inherits the lane of
		 * the record being processed.
		 * @param lane name of the lane
		 * @return the new draft
		 */
		Draft lane(String lane);

		/**
		 * Adds a header.
		 * @param name its name
		 * @param value its value, which is sent as UTF-8
		 * @return the new draft
		 */
		Draft header(String name, String value);

		/**
		 * Stores the record in the current transaction.
		 * @param payload its value, or {@code null} for a tombstone
		 * @throws IllegalArgumentException if it cannot be serialized, or is too large
		 * for the producer
		 */
		void send(@Nullable Object payload);

		/**
		 * Cancels the record with this topic, lane and name.
		 * @return as {@link QueueOutbox#cancel}
		 */
		boolean cancel();

	}

}
