package io.queuestarter.internal.engine.consumer.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Reads the positions and lags of a consumer without waiting for the broker. A position
 * is the next offset to fetch. The static methods filter and join poll results, and keep
 * the positions that these contain since Kafka 4.0. <em>Consumer thread only.</em>
 */
public final class Positions {

	private static final Logger LOGGER = LoggerFactory.getLogger(Positions.class);

	/** Kafka clients before 4.0 do not return positions with the records. */
	private static final boolean HAS_NEXT_OFFSETS = ClassUtils.hasMethod(ConsumerRecords.class, "nextOffsets");

	private final Consumer<?, ?> consumer;

	public Positions(Consumer<?, ?> consumer) {
		this.consumer = consumer;
	}

	/** Positions after the last poll, which returned these records. */
	public Map<TopicPartition, OffsetAndMetadata> after(ConsumerRecords<?, ?> records) {
		if (HAS_NEXT_OFFSETS) {
			return records.nextOffsets();
		}
		Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
		for (TopicPartition partition : this.consumer.assignment()) {
			long position = of(partition);
			if (position >= 0) {
				positions.put(partition, new OffsetAndMetadata(position));
			}
		}
		return positions;
	}

	/** Removes partitions from the result of a poll. */
	public static <K, V> ConsumerRecords<K, V> without(Set<TopicPartition> partitions, ConsumerRecords<K, V> records) {
		return join(List.of(records), partitions);
	}

	/**
	 * Removes partitions with an empty list of records, which an interceptor that drops
	 * records may leave.
	 */
	public static <K, V> ConsumerRecords<K, V> withoutEmptyLists(ConsumerRecords<K, V> records) {
		for (TopicPartition partition : records.partitions()) {
			if (records.records(partition).isEmpty()) {
				return join(List.of(records), Set.of());
			}
		}
		return records;
	}

	/**
	 * Joins the results of consumers that share no partition. Empty lists of records are
	 * left out.
	 * @param except partitions whose records and positions are left out
	 */
	@SuppressWarnings({ "deprecation", "removal" })
	static <K, V> ConsumerRecords<K, V> join(List<ConsumerRecords<K, V>> parts, Set<TopicPartition> except) {
		Map<TopicPartition, List<ConsumerRecord<K, V>>> records = new HashMap<>();
		Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
		for (ConsumerRecords<K, V> part : parts) {
			part.partitions().forEach((partition) -> records.put(partition, part.records(partition)));
			positions.putAll(HAS_NEXT_OFFSETS ? part.nextOffsets() : Map.of());
		}
		records.values().removeIf(List::isEmpty);
		records.keySet().removeAll(except);
		positions.keySet().removeAll(except);
		return HAS_NEXT_OFFSETS ? new ConsumerRecords<>(records, positions) : new ConsumerRecords<>(records);
	}

	/**
	 * Position of a partition, or -1 if it is unknown without a request to the broker.
	 */
	public long of(TopicPartition partition) {
		try {
			return this.consumer.currentLag(partition).isPresent() ? this.consumer.position(partition, Duration.ZERO)
					: -1;
		}
		catch (KafkaException | IllegalStateException ex) {
			LOGGER.debug("Position of '{}' is unknown", partition, ex);
			return -1;
		}
	}

	/** Records after the position, as of the last fetch; 0 if unknown. */
	public long lag(TopicPartition partition) {
		return lagOr(0, partition);
	}

	/** Whether a partition is known to have no more records. */
	public boolean isAtEnd(TopicPartition partition) {
		return lagOr(1, partition) == 0;
	}

	/** The offsets that the consumer has not polled yet, or the given value. */
	public long lagOr(long unknown, TopicPartition partition) {
		try {
			return this.consumer.currentLag(partition).orElse(unknown);
		}
		catch (KafkaException | IllegalStateException ex) {
			LOGGER.debug("Lag of '{}' is unknown", partition, ex);
			return unknown;
		}
	}

}
