package io.queuestarter.internal.engine.reread;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.base.cluster.StoredReads;

/**
 * Creates the additional Kafka consumers of a queue, whose partitions are assigned
 * manually. They connect like the members of the queue's group, but never join it.
 */
@FunctionalInterface
public interface Readers {

	/**
	 * For a queue without a broker, which reads no side topic and fetches no record
	 * again.
	 */
	Readers NONE = (purpose) -> {
		throw new IllegalStateException("There is no broker");
	};

	/** Creates a consumer without partitions. The caller closes it. */
	Consumer<byte[], byte[]> open(Purpose purpose);

	/**
	 * Closes a consumer without waiting for its last fetch.
	 * @param reader a consumer that has committed nothing
	 */
	static void close(Consumer<?, ?> reader) {
		try {
			Consumers.close(reader, Duration.ofMillis(100));
		}
		catch (KafkaException ex) {
			LoggerFactory.getLogger(Readers.class).debug("A consumer was not closed cleanly", ex);
		}
	}

	/**
	 * What a consumer reads.
	 */
	enum Purpose {

		/** Side and schedule partitions. */
		SIDE,

		/** What the {@link Rereader} reads, a few records at a time. */
		REREAD,

		/** What the {@link Rereader} reads once a client needs large fetches. */
		BACKLOG;

		/**
		 * The consumer properties that differ from those of the group's members.
		 * @param configuredWait the members' {@code fetch.max.wait.ms}
		 */
		public Map<String, String> properties(@Nullable Object configuredWait) {
			Map<String, String> properties = new HashMap<>();
			properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
			properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
			// A record that is due must not wait for further records to fill a fetch.
			properties.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, "1");
			if (this == REREAD) {
				// Fetches are small, because each seek discards what was fetched ahead.
				properties.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, "262144");
			}
			if (this != SIDE) {
				properties.putAll(StoredReads.properties(configuredWait));
			}
			return properties;
		}

	}

}
