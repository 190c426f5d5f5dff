package io.queuestarter;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Sends records to queues, with the application's producer settings. Text and bytes are
 * sent as they are, a Protobuf message in its binary form, and any other object as JSON.
 * With {@code kafka-queue.send.application-serializers}, the application's serializers
 * write keys and payloads instead, and the call throws their exceptions.
 * <p>
 * Each result completes when the broker has acknowledged the record, or fails. As with a
 * {@code KafkaTemplate}, a record that cannot even be buffered makes the call throw.
 * Sends are not part of any transaction.
 * <p>
 * An attempt waits for the sends that its handler makes on the queue's thread, before its
 * transaction commits. A failed send fails the attempt, unless the handler has joined its
 * result, or has given it a stage for failures, such as {@code exceptionally}.
 * <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public interface QueueTemplate {

	/**
	 * Sends a record without a key.
	 * @param topic its topic
	 * @param payload its value
	 * @return where the broker has stored it
	 */
	default CompletableFuture<RecordMetadata> send(String topic, Object payload) {
		return to(topic).send(payload);
	}

	/**
	 * Sends a record with a key.
	 * @param topic its topic
	 * @param key its key
	 * @param payload its value
	 * @return where the broker has stored it
	 */
	default CompletableFuture<RecordMetadata> send(String topic, String key, Object payload) {
		return to(topic).key(key).send(payload);
	}

	/**
	 * Begins a record with a time, a lane or headers.
	 * @param topic its topic
	 * @return a draft without any of them
	 */
	Draft to(String topic);

	/**
	 * All of a record except its payload. Each method returns a new draft, so one can be
	 * kept and used for many records. <em>Immutable.</em>
	 */
	interface Draft {

		/**
		 * Sets the key.
		 * @param key the key
		 * @return a new draft
		 */
		Draft key(String key);

		/**
		 * Sets the time at which queues process the record.
		 * @param time up to 30 days ahead; a time in the past means now
		 * @return a new draft
		 */
		Draft at(Instant time);

		/**
		 * Sets how long after {@link #send} queues process the record.
		 * @param delay up to 30 days
		 * @return a new draft
		 */
		Draft after(Duration delay);

		/**
		 * Sets the lane. By default, a record that a handler sends inherits the lane of
		 * the record being processed.
		 * @param lane name of the lane
		 * @return a new draft
		 * @throws IllegalArgumentException if no {@code lanes.header} is configured, or
		 * the topic's queue has no such lane
		 */
		Draft lane(String lane);

		/**
		 * Adds a header.
		 * @param name its name
		 * @param value its value, which is sent as UTF-8
		 * @return a new draft
		 */
		Draft header(String name, String value);

		/**
		 * Sends a record.
		 * @param payload its value, or {@code null} for a tombstone
		 * @return where the broker has stored it
		 * @throws IllegalArgumentException if its time is more than 30 days ahead
		 */
		CompletableFuture<RecordMetadata> send(@Nullable Object payload);

	}

}
