package io.queuestarter.cluster;

import org.apache.kafka.clients.producer.Producer;

/**
 * Provides the producers that write copies of records. <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface CopyProducers {

	/**
	 * The producer for a topic. May block.
	 * @param topic topic to write to
	 * @param compression compression of the copy
	 * @return the producer; do not close it
	 */
	Producer<byte[], byte[]> of(String topic, Compression compression);

	/**
	 * Reports that a write was denied, so that the next one may use another user.
	 * @param topic topic of the write
	 */
	default void denied(String topic) {
	}

	/**
	 * Closes the producers after their writes have ended. The next write creates new
	 * ones.
	 */
	default void reset() {
	}

}
