package io.queuestarter.internal.view.report.transport;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogReader;
import io.queuestarter.internal.view.report.transport.ReportKey.Kind;

/**
 * Reads the report topics of one cluster on demand, on the thread that needs the reports.
 * While nobody needs them, it sends no request. Each read continues where the previous
 * read ended, but skips reports that are too old to be useful. <em>Thread-safe.</em>
 */
public final class ReportReader implements AutoCloseable {

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

	/**
	 * A partition that was read this recently is not read again, so that close requests
	 * share one read.
	 */
	private static final Duration MIN_READ_INTERVAL = Duration.ofMillis(200);

	private final ReentrantLock lock = new ReentrantLock();

	private final KafkaCluster cluster;

	private final BiConsumer<ReportTopic, ConsumerRecord<byte[], byte[]>> receiver;

	@GuardedBy("lock")
	private final LogReader reader;

	/**
	 * When each partition was last read. An unfinished read is backdated by
	 * {@link #MIN_READ_INTERVAL}, so that the next request continues it at once.
	 */
	@GuardedBy("lock")
	private final Map<TopicPartition, Instant> lastRead = new HashMap<>();

	@GuardedBy("lock")
	private boolean isClosed;

	public ReportReader(KafkaCluster cluster, BiConsumer<ReportTopic, ConsumerRecord<byte[], byte[]>> receiver) {
		this.cluster = cluster;
		this.receiver = receiver;
		this.reader = new LogReader(cluster, Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2000), POLL_TIMEOUT);
	}

	/**
	 * Reads what is new, for at most two seconds.
	 * @return why the reports may be incomplete, or null
	 */
	public @Nullable String read(Collection<ReportTopic> topics, Kind kind) {
		Deadline deadline = new Deadline(READ_TIMEOUT, this.cluster.time()::nanoTime);
		try {
			if (!this.lock.tryLock(READ_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
				return timeoutMessage();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return timeoutMessage();
		}
		try {
			return (this.isClosed || read(topics, kind, deadline)) ? null : timeoutMessage();
		}
		catch (TimeoutException ex) {
			topics.forEach(ReportTopic::requestCheck);
			return timeoutMessage();
		}
		catch (KafkaException ex) {
			topics.forEach(ReportTopic::requestCheck);
			this.reader.disconnect(Duration.ZERO);
			return "The reports of other instances could not be read: " + ex;
		}
		finally {
			this.lock.unlock();
		}
	}

	private static String timeoutMessage() {
		return "The reports of other instances could not be read within " + READ_TIMEOUT.toSeconds() + " seconds.";
	}

	/** Reads up to the current end offsets. Returns false if the deadline came first. */
	@GuardedBy("lock")
	private boolean read(Collection<ReportTopic> topics, Kind kind, Deadline deadline) {
		if (this.reader.connect()) {
			this.lastRead.clear();
		}
		Instant now = this.cluster.time().brokerNow();
		// The clock may have been set back.
		this.lastRead.values().removeIf(now.plus(READ_TIMEOUT)::isBefore);
		Map<TopicPartition, ReportTopic> wanted = new HashMap<>();
		for (ReportTopic topic : topics) {
			TopicPartition partition = new TopicPartition(topic.name(), kind.partition);
			if (!isReadAfter(partition, now.minus(MIN_READ_INTERVAL))) {
				wanted.put(partition, topic);
			}
		}
		if (wanted.isEmpty()) {
			return true;
		}
		this.reader.add(wanted.keySet());
		Map<TopicPartition, Long> ends = this.reader.ends(wanted.keySet(), deadline);
		skipOld(this.reader.consumer(), wanted, ends, now.minus(kind.maxAge), deadline);
		Map<TopicPartition, Instant> times = this.lastRead;
		return this.reader.readUpTo(ends, deadline, (records) -> {
			latest(records).forEach((record) -> this.receiver.accept(
					Objects.requireNonNull(wanted.get(new TopicPartition(record.topic(), record.partition()))),
					record));
			return true;
		}, (partition, position) -> times.put(partition,
				(position >= ends.getOrDefault(partition, 0L)) ? now : now.minus(MIN_READ_INTERVAL)));
	}

	@GuardedBy("lock")
	private boolean isReadAfter(TopicPartition partition, Instant time) {
		return this.lastRead.getOrDefault(partition, Instant.MIN).isAfter(time);
	}

	/**
	 * The last record for each key, because a report replaces earlier reports with its
	 * key.
	 */
	private static Collection<ConsumerRecord<byte[], byte[]>> latest(ConsumerRecords<byte[], byte[]> records) {
		Map<List<Object>, ConsumerRecord<byte[], byte[]>> byKey = new LinkedHashMap<>();
		records.forEach((record) -> byKey.put(
				List.of(record.topic(), ByteBuffer.wrap((record.key() != null) ? record.key() : new byte[0])), record));
		return byKey.values();
	}

	/**
	 * Seeks to the given time in partitions that were not read since then. It also does
	 * so if the position is beyond the end, because the topic was then deleted and
	 * created again.
	 */
	@GuardedBy("lock")
	private void skipOld(Consumer<byte[], byte[]> consumer, Map<TopicPartition, ReportTopic> wanted,
			Map<TopicPartition, Long> ends, Instant from, Deadline deadline) {
		Map<TopicPartition, Long> times = new HashMap<>();
		for (Map.Entry<TopicPartition, ReportTopic> each : wanted.entrySet()) {
			TopicPartition partition = each.getKey();
			if (!isReadAfter(partition, from)
					|| consumer.position(partition, deadline.remaining()) > ends.getOrDefault(partition, 0L)) {
				times.put(partition, each.getValue().toTimestamp(from));
			}
		}
		if (times.isEmpty()) {
			return;
		}
		Map<TopicPartition, Long> starts = this.reader.offsetsFrom(times, deadline);
		for (TopicPartition partition : times.keySet()) {
			consumer.seek(partition, starts.getOrDefault(partition, ends.getOrDefault(partition, 0L)));
		}
	}

	@Override
	public void close() {
		this.lock.lock();
		try {
			this.isClosed = true;
			this.reader.disconnect(Duration.ZERO);
		}
		finally {
			this.lock.unlock();
		}
	}

}
