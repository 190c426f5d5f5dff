package io.queuestarter.internal.base.cluster;

import org.apache.kafka.clients.producer.Producer;

/**
 * Provides the producers that write copies of records. <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface CopyProducers {

	/** Returns the producer for a topic. The caller must not close it. May block. */
	Producer<byte[], byte[]> of(String topic, Compression compression);

	/**
	 * Reports a failed write, so that the next write may use another user or other
	 * settings. Never blocks.
	 * @return whether the write can simply be repeated, because nothing was written and
	 * the next write avoids the cause
	 */
	default boolean onWriteFailure(String topic, Throwable error) {
		return false;
	}

	/**
	 * Asks whether the cluster is the reason why writes to a topic are not acknowledged.
	 * If so, the writer of copies keeps its producer. Otherwise it may call
	 * {@link #reset()} and send the copies again, which can duplicate them. May block for
	 * some seconds.
	 * @return {@code true} if a leader of the topic does not answer, or replicas are
	 * missing
	 */
	default boolean hasOutage(String topic) {
		return false;
	}

	/**
	 * Closes the producers. It waits a limited time for their pending writes, and those
	 * that take longer fail. The next write creates new producers.
	 */
	default void reset() {
	}

}
