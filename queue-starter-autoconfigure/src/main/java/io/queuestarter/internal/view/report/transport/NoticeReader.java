package io.queuestarter.internal.view.report.transport;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogReader;

/**
 * Reads handover notices from the report topics of one cluster. In a handover, a
 * partition moves to another instance while slow calls continue on its former owner,
 * whose notices tell the new owner how these calls end (ADR 15). All queues share one
 * consumer, which is created on demand and closed after a minute without use.
 * <em>Thread-safe.</em>
 */
public final class NoticeReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(NoticeReader.class);

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(20);

	private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

	/** Fair, so that each queue gets its turn. */
	private final ReentrantLock lock = new ReentrantLock(true);

	private final KafkaCluster cluster;

	@GuardedBy("lock")
	private final LogReader reader;

	@GuardedBy("lock")
	private long usedNanos;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	public NoticeReader(KafkaCluster cluster) {
		this.cluster = cluster;
		this.reader = new LogReader(cluster, Map.of(), POLL_TIMEOUT);
	}

	/**
	 * Passes the records from an offset up to the end of the partition to a receiver.
	 * @return the offset after them, or -1 if not all could be read
	 */
	public long read(TopicPartition partition, long from,
			java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> receiver) {
		Deadline deadline = new Deadline(READ_TIMEOUT, this.cluster.time()::nanoTime);
		this.lock.lock();
		try {
			this.usedNanos = this.cluster.time().nanoTime();
			return (this.isClosed || deadline.isOver()) ? -1 : read(partition, from, receiver, deadline);
		}
		catch (KafkaException ex) {
			LOGGER.debug("'{}' could not be read; the queue warns if that lasts", partition, ex);
			this.reader.disconnect(Duration.ZERO);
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
		this.reader.connect();
		Consumer<byte[], byte[]> consumer = this.reader.consumer();
		long end = this.reader.ends(List.of(partition), deadline).getOrDefault(partition, -1L);
		if (end <= from) {
			return end;
		}
		// Kafka's client logs each seek.
		if (this.reader.add(List.of(partition)) || consumer.position(partition, deadline.remaining()) != from) {
			consumer.seek(partition, from);
		}
		AtomicLong next = new AtomicLong();
		boolean isComplete = this.reader.readUpTo(Map.of(partition, end), deadline, (records) -> {
			records.forEach(receiver);
			return true;
		}, (read, position) -> next.set(position));
		return isComplete ? next.get() : -1;
	}

	public void close() {
		this.isClosed = true;
		closeIfUnused();
	}

	/** Closes the consumer if it is no longer needed. Call it regularly. */
	public void closeIfUnused() {
		if (this.lock.tryLock()) {
			try {
				if (this.isClosed || this.cluster.time().nanoTime() - this.usedNanos >= IDLE_NANOS) {
					this.reader.disconnect(Duration.ZERO);
				}
			}
			finally {
				this.lock.unlock();
			}
		}
	}

}
