package io.queuestarter;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Assigns records to circuit breakers by key, for instance one per payment provider. An
 * outage then pauses only the records with that key.
 * <p>
 * Define it as a bean. It applies to all queues and replaces the property
 * {@code circuit-breaker.key-header}.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface QueueCircuitKey {

	/**
	 * Returns the circuit breaker key of a record. The consumer thread calls it for each
	 * record that it reads, so it must be fast and must not wait. If it throws, the
	 * record has no key.
	 * @param queue id of the queue
	 * @param record the record as polled
	 * @return the key, or {@code null} for the queue's common circuit breaker; after 100
	 * keys, all new keys share one circuit breaker
	 */
	@Nullable String keyOf(String queue, ConsumerRecord<byte[], byte[]> record);

}
