package io.queuestarter.internal.spring.listener.consumer;

import org.apache.kafka.clients.consumer.ConsumerConfig;

/**
 * Lowers Kafka's default fetch and poll sizes, so that a queue's consumers fit into their
 * share of the heap. Kafka's client keeps each response in memory until all its
 * partitions are polled. A record batch that exceeds a limit is still fetched, alone.
 */
final class FetchSizes {

	/** So many partitions fit into one response. */
	private static final int PARTITIONS = 4;

	/**
	 * The assumed size of a record, because a poll is limited only in records and returns
	 * them decompressed.
	 */
	private static final int RECORD_BYTES = 10 * 1024;

	private static final int MIN_POLL_RECORDS = 50;

	private FetchSizes() {
	}

	/**
	 * Adds the sizes that are not configured to the listener's properties.
	 * @param bufferBytes the queue's {@code buffer.max-size}
	 * @param heapBytes what the heap allows for one response
	 */
	static void setDefaults(ConsumerSettings settings, long bufferBytes, long heapBytes) {
		lower(settings, ConsumerConfig.FETCH_MAX_BYTES_CONFIG, ConsumerConfig.DEFAULT_FETCH_MAX_BYTES,
				Math.min(Math.max(bufferBytes, ConsumerConfig.DEFAULT_MAX_PARTITION_FETCH_BYTES), heapBytes));
		lower(settings, ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
				ConsumerConfig.DEFAULT_MAX_PARTITION_FETCH_BYTES, heapBytes / PARTITIONS);
		lower(settings, ConsumerConfig.MAX_POLL_RECORDS_CONFIG, ConsumerConfig.DEFAULT_MAX_POLL_RECORDS,
				Math.max(MIN_POLL_RECORDS, heapBytes / RECORD_BYTES));
	}

	private static void lower(ConsumerSettings settings, String name, int kafkaDefault, long limit) {
		if (settings.get(name) == null && limit < kafkaDefault) {
			settings.listener().setProperty(name, Long.toString(limit));
		}
	}

}
