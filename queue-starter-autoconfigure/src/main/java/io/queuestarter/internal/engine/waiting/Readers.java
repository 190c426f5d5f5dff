package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.KafkaException;
import org.slf4j.LoggerFactory;

/**
 * Creates consumers that connect like the members of a queue's group, but never join it.
 */
@FunctionalInterface
public interface Readers {

	/**
	 * For a queue without a broker. It reads no side topic and drops no record.
	 */
	Readers NONE = (purpose) -> {
		throw new IllegalStateException("There is no broker");
	};

	/**
	 * Creates a consumer.
	 * @param purpose what it reads
	 * @return the consumer, without partitions; the caller closes it
	 */
	Consumer<byte[], byte[]> open(Purpose purpose);

	/**
	 * Closes a consumer without waiting for its last fetch.
	 * @param reader a consumer that has committed nothing
	 */
	@SuppressWarnings("deprecation") // Its successor requires Kafka 4.1.
	static void close(Consumer<?, ?> reader) {
		try {
			reader.close(Duration.ofMillis(100));
		}
		catch (KafkaException ex) {
			LoggerFactory.getLogger(Readers.class).debug("A consumer was not closed in order", ex);
		}
	}

	/**
	 * What a consumer reads.
	 */
	enum Purpose {

		/** Side and schedule partitions. */
		SIDE,

		/** A few dropped records at a time. The name is part of the client id. */
		SHELF,

		/** The gaps of source partitions. */
		BACKLOG;

		/**
		 * What differs from the members of the group.
		 * @return consumer properties
		 */
		public Map<String, String> properties() {
			Map<String, String> properties = new HashMap<>();
			properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
			properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
			// A record that is due must not wait for further ones.
			properties.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, "1");
			if (this == SHELF) {
				// Each seek discards what was fetched ahead, and waits for the last
				// fetch.
				properties.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, "262144");
			}
			if (this != SIDE) {
				properties.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "20");
			}
			return properties;
		}

	}

}
