package io.queuestarter.internal.view.report;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.browse.Deadline;

/**
 * Reads handover notices from the report topics of one cluster. In a handover, a
 * partition moves to another instance while slow calls continue on its former owner,
 * whose notices tell the new owner how these calls end (ADR 15). All queues share one
 * consumer, which is created on demand and closed after a minute without use.
 * <em>Thread-safe.</em>
 */
final class NoticeReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(NoticeReader.class);

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(20);

	private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

	/** Fair, so that each queue gets its turn. */
	private final ReentrantLock lock = new ReentrantLock(true);

	private final KafkaCluster cluster;

	@GuardedBy("lock")
	private @Nullable Consumer<byte[], byte[]> consumer;

	@GuardedBy("lock")
	private long usedNanos;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	NoticeReader(KafkaCluster cluster) {
		this.cluster = cluster;
	}

	/**
	 * Passes the records from an offset up to the end of the partition to a receiver.
	 * @return the offset after them, or -1 if not all could be read
	 */
	long read(TopicPartition partition, long from,
			java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> receiver) {
		Deadline deadline = new Deadline(READ_TIMEOUT, this.cluster.time()::nanoTime);
		this.lock.lock();
		try {
			this.usedNanos = this.cluster.time().nanoTime();
			return (this.isClosed || deadline.isOver()) ? -1 : read(partition, from, receiver, deadline);
		}
		catch (KafkaException ex) {
			LOGGER.debug("'{}' could not be read; the queue warns if that lasts", partition, ex);
			disconnect();
			return -1;
		}
		finally {
			this.lock.unlock();
			closeIfUnused();
		}
	}

	@GuardedBy("lock")
	private long read(TopicPartition partition, long from,
			java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> receiver, Deadline deadline) {
		// A fetch that waits at the end of the log would delay the next request.
		Consumer<byte[], byte[]> reader = (this.consumer != null) ? this.consumer : this.cluster
			.newConsumer(Map.of(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, (int) POLL_TIMEOUT.toMillis()));
		this.consumer = reader;
		long end = reader.endOffsets(List.of(partition), deadline.remaining()).getOrDefault(partition, -1L);
		if (end <= from) {
			return end;
		}
		moveTo(reader, partition, from, deadline);
		while (reader.position(partition, deadline.remaining()) < end) {
			if (deadline.isOver()) {
				return -1;
			}
			reader.poll(POLL_TIMEOUT).forEach(receiver);
		}
		return reader.position(partition, deadline.remaining());
	}

	/**
	 * Makes the consumer fetch only this partition, from an offset. Other partitions are
	 * paused instead of unassigned, and needless seeks are avoided, because Kafka's
	 * client logs each such change.
	 */
	private static void moveTo(Consumer<byte[], byte[]> reader, TopicPartition partition, long offset,
			Deadline deadline) {
		Set<TopicPartition> all = new HashSet<>(reader.assignment());
		boolean isNew = all.add(partition);
		if (isNew) {
			reader.assign(all);
		}
		if (isNew || reader.position(partition, deadline.remaining()) != offset) {
			reader.seek(partition, offset);
		}
		reader.pause(all);
		reader.resume(List.of(partition));
	}

	void close() {
		this.isClosed = true;
		closeIfUnused();
	}

	/** Closes the consumer if it is no longer needed. Call it regularly. */
	void closeIfUnused() {
		if (this.lock.tryLock()) {
			try {
				if (this.isClosed || this.cluster.time().nanoTime() - this.usedNanos >= IDLE_NANOS) {
					disconnect();
				}
			}
			finally {
				this.lock.unlock();
			}
		}
	}

	@GuardedBy("lock")
	@SuppressWarnings("deprecation") // The newer close requires Kafka 4.1.
	private void disconnect() {
		Consumer<byte[], byte[]> reader = this.consumer;
		this.consumer = null;
		if (reader != null) {
			reader.close(Duration.ZERO);
		}
	}

}
