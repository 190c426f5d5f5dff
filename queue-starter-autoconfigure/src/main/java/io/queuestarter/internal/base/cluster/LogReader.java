package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;

/**
 * Reads partitions up to given end offsets, with a consumer of its own that joins no
 * group. Reports, handover notices and searches each have their own reader, so that a
 * slow one delays no other. <em>Not thread-safe.</em>
 */
public final class LogReader {

	private final KafkaCluster cluster;

	private final Map<String, Object> properties;

	private final Duration pollTimeout;

	private @Nullable Consumer<byte[], byte[]> consumer;

	/** The cluster's generation to which the consumer belongs. */
	private int generation;

	/**
	 * Creates a reader, but not yet its consumer.
	 * @param properties override those of the cluster
	 */
	public LogReader(KafkaCluster cluster, Map<String, Object> properties, Duration pollTimeout) {
		this.cluster = cluster;
		this.properties = properties;
		this.pollTimeout = pollTimeout;
	}

	/**
	 * Connects, unless the consumer is still usable. It is not once the cluster has
	 * replaced its clients. Call it before each series of requests.
	 * @return whether the consumer is new, and so has no partitions or positions
	 */
	public boolean connect() {
		int current = this.cluster.generation();
		if (this.consumer != null && this.generation == current) {
			return false;
		}
		disconnect(Duration.ZERO);
		this.generation = current;
		this.consumer = this.cluster.newConsumer(this.properties);
		return true;
	}

	/** The consumer, which must be connected. */
	public Consumer<byte[], byte[]> consumer() {
		Consumer<byte[], byte[]> connected = this.consumer;
		if (connected == null) {
			throw new IllegalStateException("The reader is not connected");
		}
		return connected;
	}

	/**
	 * Adds partitions to the assignment. Earlier ones stay and keep their positions,
	 * because Kafka's client logs each change.
	 * @return whether any of them is new
	 */
	public boolean add(Collection<TopicPartition> partitions) {
		Set<TopicPartition> all = new HashSet<>(consumer().assignment());
		boolean hasGrown = all.addAll(partitions);
		if (hasGrown) {
			consumer().assign(all);
		}
		return hasGrown;
	}

	/**
	 * The end offsets that this reader can reach with its isolation level.
	 * @throws TimeoutException if the deadline comes first
	 */
	public Map<TopicPartition, Long> ends(Collection<TopicPartition> partitions, Deadline deadline) {
		return consumer().endOffsets(partitions, requestTimeout(deadline));
	}

	/** Like {@link #ends}, but with the start offsets. */
	public Map<TopicPartition, LogSpan> spans(Collection<TopicPartition> partitions, Deadline deadline) {
		Map<TopicPartition, Long> ends = ends(partitions, deadline);
		Map<TopicPartition, LogSpan> spans = new HashMap<>();
		consumer().beginningOffsets(partitions, requestTimeout(deadline))
			.forEach((partition, start) -> spans.put(partition,
					new LogSpan(start, Objects.requireNonNull(ends.get(partition)))));
		return spans;
	}

	/**
	 * Finds the first offset at or after a timestamp. Partitions without such a record
	 * are missing from the result.
	 * @throws TimeoutException if the deadline comes first
	 */
	public Map<TopicPartition, Long> offsetsFrom(Map<TopicPartition, Long> timestamps, Deadline deadline) {
		Map<TopicPartition, Long> offsets = new HashMap<>();
		consumer().offsetsForTimes(timestamps, requestTimeout(deadline)).forEach((partition, first) -> {
			if (first != null) {
				offsets.put(partition, first.offset());
			}
		});
		return offsets;
	}

	/**
	 * With a timeout of zero, Kafka's client would answer without offsets, which looks
	 * like an empty log.
	 */
	private static Duration requestTimeout(Deadline deadline) {
		Duration remaining = deadline.remaining();
		if (remaining.toMillis() == 0) {
			throw new TimeoutException("No time is left to ask for offsets");
		}
		return remaining;
	}

	/**
	 * Reads assigned partitions from their positions, and fetches no others.
	 * @param ends offset at which to stop, by partition; a poll may go beyond it
	 * @param receiver gets the result of each poll, and returns whether to go on
	 * @param progress gets the position of each unfinished partition before each poll and
	 * at the end. A position also passes offsets without a record, such as the marker of
	 * a transaction
	 * @return whether all ends were reached before the deadline or the receiver stopped
	 * it
	 * @throws TimeoutException if the deadline came while a position was being reset
	 */
	public boolean readUpTo(Map<TopicPartition, Long> ends, Deadline deadline,
			Predicate<ConsumerRecords<byte[], byte[]>> receiver, ObjLongConsumer<TopicPartition> progress) {
		Consumer<byte[], byte[]> reader = consumer();
		Set<TopicPartition> open = new HashSet<>(ends.keySet());
		int fetched = -1;
		while (true) {
			for (TopicPartition partition : List.copyOf(open)) {
				long position = reader.position(partition, deadline.remaining());
				progress.accept(partition, position);
				if (position >= ends.getOrDefault(partition, 0L)) {
					open.remove(partition);
				}
			}
			if (open.isEmpty() || deadline.isOver()) {
				return open.isEmpty();
			}
			if (open.size() != fetched) {
				fetched = open.size();
				reader.pause(reader.assignment().stream().filter((partition) -> !open.contains(partition)).toList());
				reader.resume(open);
			}
			if (!receiver.test(reader.poll(deadline.within(this.pollTimeout).remaining()))) {
				return false;
			}
		}
	}

	/** Closes the consumer, if there is one. The reader can connect again. */
	@SuppressWarnings("deprecation") // CloseOptions requires Kafka 4.1.
	public void disconnect(Duration timeout) {
		Consumer<byte[], byte[]> connected = this.consumer;
		this.consumer = null;
		if (connected != null) {
			connected.close(timeout);
		}
	}

}
