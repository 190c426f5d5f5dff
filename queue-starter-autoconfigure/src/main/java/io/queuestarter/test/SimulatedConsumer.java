package io.queuestarter.test;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.Readers;

/**
 * Replaces the broker and the listener container for one queue of a
 * {@link QueueSimulator}. It feeds the queue from a {@link MockConsumer} with one
 * partition for each topic. <em>Not thread-safe.</em>
 */
final class SimulatedConsumer {

	/** The next offset of each partition, in the order of the subscription. */
	private final Map<TopicPartition, Long> endOffsets = new LinkedHashMap<>();

	/** Uses the deprecated constructor, because its replacement requires Kafka 4. */
	@SuppressWarnings("deprecation")
	private final MockConsumer<byte[], byte[]> mockConsumer = new MockConsumer<>(OffsetResetStrategy.EARLIEST);

	private final Consumer<byte[], byte[]> consumer;

	private final IntakeListener listener = new IntakeListener();

	private final TimeSource clock;

	/** Other queues ignore the timestamp of a sent record, and tests may rely on that. */
	private final boolean keepsTimestamps;

	/** Partitions start at their entry in {@code firstOffsets}, or at 0. */
	SimulatedConsumer(Queue queue, TimeSource clock, Map<TopicPartition, Long> firstOffsets) {
		this.clock = clock;
		this.keepsTimestamps = queue.hasMaxAge();
		queue.topics().subscription().forEach((topic) -> this.endOffsets.put(new TopicPartition(topic, 0), 0L));
		this.endOffsets.replaceAll(firstOffsets::getOrDefault);
		this.consumer = queue.createConsumer(() -> this.mockConsumer, Readers.NONE, OffsetReset.BY_CLIENT);
		this.consumer.subscribe(queue.topics().subscription(), new ConsumerRebalanceListener() {

			@Override
			public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
				// The simulator never revokes a partition.
			}

			@Override
			public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
				// The queue's consumer wraps this listener, and handles the assignment
				// itself.
			}

		});
		this.mockConsumer.rebalance(List.copyOf(this.endOffsets.keySet()));
		this.mockConsumer.updateBeginningOffsets(Map.copyOf(this.endOffsets));
	}

	Map<TopicPartition, Long> endOffsets() {
		return Map.copyOf(this.endOffsets);
	}

	TopicPartition firstPartition() {
		return this.endOffsets.keySet().iterator().next();
	}

	long send(ProducerRecord<byte[], byte[]> record) {
		long offset = this.endOffsets.merge(new TopicPartition(record.topic(), 0), 1L, Long::sum) - 1;
		long timestamp = (this.keepsTimestamps && record.timestamp() != null) ? record.timestamp()
				: this.clock.now().toEpochMilli();
		this.mockConsumer.addRecord(new ConsumerRecord<>(record.topic(), 0, offset, timestamp,
				TimestampType.CREATE_TIME, sizeOf(record.key()), sizeOf(record.value()), record.key(), record.value(),
				record.headers(), Optional.empty()));
		return offset;
	}

	private static int sizeOf(byte @Nullable [] bytes) {
		return (bytes != null) ? bytes.length : -1;
	}

	void poll() {
		ConsumerRecords<byte[], byte[]> polled = this.consumer.poll(Duration.ZERO);
		if (!polled.isEmpty()) {
			this.listener.onMessage(polled, null, this.consumer);
			// The first record of a partition starts only after a commit. One poll sends
			// that commit, and the next starts the record.
			poll();
			poll();
		}
	}

}
