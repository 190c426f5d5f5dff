package io.queuestarter.test;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.Clones;

/**
 * The records of one simulated queue, with one partition for each topic. It keeps them
 * all, because a queue reads a record again if it had no room for it, as in the backlog
 * of a stuck key. <em>Not thread-safe.</em>
 */
final class SimulatedLog {

	/** Kafka's default for {@code max.poll.records}. */
	private static final int MAX_POLL_RECORDS = 500;

	private final Map<TopicPartition, Long> firstOffsets = new HashMap<>();

	private final Map<TopicPartition, NavigableMap<Long, ConsumerRecord<byte[], byte[]>>> records = new HashMap<>();

	/** Partitions start at their entry in {@code usedOffsets}, or at 0. */
	SimulatedLog(List<TopicPartition> partitions, Map<TopicPartition, Long> usedOffsets) {
		partitions.forEach((partition) -> this.firstOffsets.put(partition, usedOffsets.getOrDefault(partition, 0L)));
	}

	/** Appends a record, and returns its offset. */
	long append(ProducerRecord<byte[], byte[]> record, long timestamp) {
		TopicPartition partition = new TopicPartition(record.topic(), 0);
		long offset = endOf(partition);
		recordsOf(partition).put(offset,
				new ConsumerRecord<>(record.topic(), 0, offset, timestamp, TimestampType.CREATE_TIME,
						sizeOf(record.key()), sizeOf(record.value()), record.key(), record.value(),
						new RecordHeaders(record.headers().toArray()), Optional.empty()));
		return offset;
	}

	private static int sizeOf(byte @Nullable [] bytes) {
		return (bytes != null) ? bytes.length : -1;
	}

	private NavigableMap<Long, ConsumerRecord<byte[], byte[]>> recordsOf(TopicPartition partition) {
		return this.records.computeIfAbsent(partition, (same) -> new TreeMap<>());
	}

	private long endOf(TopicPartition partition) {
		return this.firstOffsets.getOrDefault(partition, 0L) + recordsOf(partition).size();
	}

	Map<TopicPartition, Long> endsOf(Collection<TopicPartition> partitions) {
		return partitions.stream().collect(Collectors.toMap((partition) -> partition, this::endOf));
	}

	/** Creates a consumer without partitions. */
	MockConsumer<byte[], byte[]> newConsumer() {
		MockConsumer<byte[], byte[]> consumer = new Reader();
		consumer.updateBeginningOffsets(this.firstOffsets);
		return consumer;
	}

	/** Fetches from its position, so it can seek back. */
	private final class Reader extends MockConsumer<byte[], byte[]> {

		/** Uses the deprecated constructor, because its replacement requires Kafka 4. */
		@SuppressWarnings("deprecation")
		Reader() {
			super(OffsetResetStrategy.EARLIEST);
		}

		@Override
		public synchronized ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
			for (TopicPartition partition : assignment()) {
				long position = position(partition);
				if (position < endOf(partition) && !paused().contains(partition)) {
					recordsOf(partition).subMap(position, position + MAX_POLL_RECORDS).values().forEach(this::fetch);
				}
			}
			return super.poll(timeout);
		}

		/** Each fetch has its own headers, because a handler may change them. */
		private void fetch(ConsumerRecord<byte[], byte[]> stored) {
			addRecord(Clones.with(stored, stored.key(), stored.value(), new RecordHeaders(stored.headers().toArray())));
		}

		@Override
		public synchronized Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
			return endsOf(partitions);
		}

		@Override
		public OptionalLong currentLag(TopicPartition partition) {
			return OptionalLong.of(endOf(partition) - position(partition));
		}

	}

}
