package io.queuestarter.test;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.ConsumerProxyHandler;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueEvents;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.setting.QueueProperties;

/**
 * Replaces the broker and the listener container for one queue of a
 * {@link QueueSimulator}. It feeds the queue from a {@link SimulatedLog}. <em>Not
 * thread-safe.</em>
 */
final class SimulatedConsumer {

	/** In the order of the subscription. */
	private final List<TopicPartition> partitions;

	private final SimulatedLog log;

	private final Consumer<byte[], byte[]> consumer;

	private final IntakeListener listener = new IntakeListener();

	private final TimeSource clock;

	/** Other queues ignore the timestamp of a sent record, and tests may rely on that. */
	private final boolean keepsTimestamps;

	private final int batchSize;

	/** Partitions start at their entry in {@code firstOffsets}, or at 0. */
	SimulatedConsumer(Queue queue, TimeSource clock, Map<TopicPartition, Long> firstOffsets) {
		this.clock = clock;
		this.keepsTimestamps = queue.hasMaxAge();
		QueueProperties.Batch batch = queue.settings().properties().batch();
		this.batchSize = (batch != null) ? batch.size() : 1;
		this.partitions = queue.topics().subscription().stream().map((topic) -> new TopicPartition(topic, 0)).toList();
		this.log = new SimulatedLog(this.partitions, firstOffsets);
		MockConsumer<byte[], byte[]> member = this.log.newConsumer();
		Readers readers = (purpose) -> this.log.newConsumer();
		this.consumer = new ConsumerProxyHandler(
				() -> queue.consumers().add(member, readers, new NoWait(), OffsetReset.BY_CLIENT))
			.proxy();
		// The queue's consumer wraps this listener, and handles the assignment itself.
		this.consumer.subscribe(queue.topics().subscription(), new ConsumerAwareRebalanceListener() {
		});
		assign(queue, member);
	}

	/**
	 * The queue's control must not hear of the assignment. It would look for merged
	 * copies on the broker, and hold all records back until it has read the operators'
	 * commands there.
	 */
	private void assign(Queue queue, MockConsumer<byte[], byte[]> member) {
		QueueEvents control = queue.events();
		queue.setEvents(new QueueEvents() {
		});
		try {
			member.rebalance(this.partitions);
		}
		finally {
			queue.setEvents(control);
		}
	}

	Map<TopicPartition, Long> endOffsets() {
		return this.log.endsOf(this.partitions);
	}

	int batchSize() {
		return this.batchSize;
	}

	TopicPartition firstPartition() {
		return this.partitions.get(0);
	}

	long send(ProducerRecord<byte[], byte[]> record) {
		return this.log.append(record, (this.keepsTimestamps && record.timestamp() != null) ? record.timestamp()
				: this.clock.now().toEpochMilli());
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

	/**
	 * The test's thread is also the only worker, so nothing could make room while it
	 * waits.
	 */
	private static final class NoWait extends ConsumerSignal {

		@Override
		public void await(long nanos) {
			// Only the simulator moves the time.
		}

	}

}
