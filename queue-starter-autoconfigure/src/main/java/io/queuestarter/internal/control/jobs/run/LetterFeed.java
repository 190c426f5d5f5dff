package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Reads the dead letters of a job up to given end offsets, and merges the partitions by
 * timestamp, oldest first. To know which letter is the oldest, it waits until each
 * unfinished partition has a polled record. If its buffer is full, or the job needs no
 * order, it does not wait, and supplies the oldest letter that it has. A record is lined
 * up before it is taken, so that the job knows its next letters. <em>Job thread
 * only.</em>
 */
final class LetterFeed {

	/** Polled records to buffer, over all partitions. */
	private static final int MAX_BUFFERED_RECORDS = 5_000;

	/** Maximum number of records in line, in addition to those. */
	private static final int MAX_LINE = 20_000;

	/**
	 * Maximum size of the buffered records. The job's share of the heap may lower it.
	 */
	private static final long MAX_BUFFERED_BYTES = 32L * 1024 * 1024;

	private final Consumer<byte[], byte[]> consumer;

	private final int maxRecordsPerPartition;

	private final long maxBytes;

	/**
	 * Whether to wait for the first record of each partition. A purge without a maximum
	 * needs no order.
	 */
	private final boolean isOrdered;

	/**
	 * The first polled record of each partition.
	 */
	private final PriorityQueue<ConsumerRecord<byte[], byte[]>> firsts = new PriorityQueue<>(
			Comparator.comparingLong(ConsumerRecord::timestamp));

	/**
	 * Partitions that have more records, but none that is polled.
	 */
	private final Set<TopicPartition> awaited = new HashSet<>();

	private final Map<TopicPartition, Long> ends;

	/** Next offset by partition. */
	private final Map<TopicPartition, Long> positions;

	private final Map<TopicPartition, ArrayDeque<ConsumerRecord<byte[], byte[]>>> polled = new HashMap<>();

	/** The next records, in the order in which they are taken. */
	private final ArrayDeque<ConsumerRecord<byte[], byte[]>> line = new ArrayDeque<>();

	/** The offset after the last record that was lined up, by partition. */
	private final Map<TopicPartition, Long> linedUpTo = new HashMap<>();

	/** Bytes of all polled records, including those in line. */
	private long bytes;

	/** Partitions with nothing left to poll. */
	private final Set<TopicPartition> exhausted = new HashSet<>();

	LetterFeed(Consumer<byte[], byte[]> consumer, Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends,
			boolean isOrdered, long heapBytes) {
		this.maxBytes = Math.min(MAX_BUFFERED_BYTES, heapBytes);
		this.isOrdered = isOrdered;
		this.consumer = consumer;
		this.positions = new HashMap<>(starts);
		this.ends = ends;
		this.maxRecordsPerPartition = isOrdered ? Math.max(1, MAX_BUFFERED_RECORDS / Math.max(1, starts.size()))
				: MAX_BUFFERED_RECORDS;
		starts.forEach((partition, start) -> {
			this.polled.put(partition, new ArrayDeque<>());
			if (start < ends.getOrDefault(partition, 0L)) {
				consumer.seek(partition, start);
				this.awaited.add(partition);
			}
			else {
				this.exhausted.add(partition);
			}
		});
	}

	/** Whether all records were taken. */
	boolean isExhausted() {
		return isLinedUp() && this.line.isEmpty();
	}

	/** Whether all records were lined up. */
	boolean isLinedUp() {
		return this.awaited.isEmpty() && this.firsts.isEmpty();
	}

	/**
	 * Polls partitions with few buffered records. Call it regularly, also without
	 * fetching, to stay in the group.
	 * @param fetches whether to fetch records
	 */
	void poll(Duration timeout, boolean fetches) {
		Set<TopicPartition> assigned = this.consumer.assignment();
		List<TopicPartition> wanted = new ArrayList<>();
		if (fetches && this.bytes < this.maxBytes) {
			this.polled.forEach((partition, waiting) -> {
				if (waiting.size() < this.maxRecordsPerPartition && !this.exhausted.contains(partition)
						&& assigned.contains(partition)) {
					wanted.add(partition);
				}
			});
		}
		Collection<TopicPartition> others = new HashSet<>(assigned);
		others.removeAll(wanted);
		this.consumer.pause(others);
		this.consumer.resume(wanted);
		ConsumerRecords<byte[], byte[]> records = this.consumer.poll(timeout);
		// Polls repeatedly, because one poll returns few records, and the steps around
		// it take time for each partition.
		for (int count = add(records); !records.isEmpty() && count < MAX_BUFFERED_RECORDS / 2
				&& this.bytes < this.maxBytes; count += add(records)) {
			records = this.consumer.poll(Duration.ZERO);
		}
		Set<TopicPartition> stillAssigned = this.consumer.assignment();
		for (TopicPartition partition : wanted) {
			if (stillAssigned.contains(partition)
					&& this.consumer.position(partition) >= this.ends.getOrDefault(partition, 0L)) {
				this.exhausted.add(partition);
				this.awaited.remove(partition);
			}
		}
	}

	private int add(ConsumerRecords<byte[], byte[]> records) {
		for (TopicPartition partition : records.partitions()) {
			ArrayDeque<ConsumerRecord<byte[], byte[]>> waiting = this.polled.get(partition);
			long end = this.ends.getOrDefault(partition, 0L);
			for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
				if (waiting != null && record.offset() < end) {
					if (this.awaited.remove(partition)) {
						this.firsts.add(record);
					}
					waiting.add(record);
					this.bytes += RangeMemory.sizeOf(record);
				}
			}
		}
		return records.count();
	}

	/**
	 * Adds the oldest polled record to the line, and returns it. Returns null if a
	 * partition must be polled first, or if the line is full.
	 */
	@Nullable ConsumerRecord<byte[], byte[]> lineUp() {
		boolean canPoll = this.bytes < this.maxBytes || !this.line.isEmpty();
		if ((this.isOrdered && !this.awaited.isEmpty() && canPoll) || this.firsts.isEmpty()
				|| this.line.size() >= MAX_LINE) {
			return null;
		}
		ConsumerRecord<byte[], byte[]> record = this.firsts.remove();
		TopicPartition partition = new TopicPartition(record.topic(), record.partition());
		ArrayDeque<ConsumerRecord<byte[], byte[]>> waiting = Objects.requireNonNull(this.polled.get(partition));
		waiting.remove();
		if (!waiting.isEmpty()) {
			this.firsts.add(waiting.element());
		}
		else if (!this.exhausted.contains(partition)) {
			this.awaited.add(partition);
		}
		this.line.add(record);
		this.linedUpTo.put(partition, record.offset() + 1);
		return record;
	}

	/** Returns the first record in line, or null. */
	@Nullable ConsumerRecord<byte[], byte[]> peek() {
		return this.line.peek();
	}

	/**
	 * Removes the record that {@link #peek()} returned.
	 * @return the expected offset; offsets between it and the record hold no records
	 */
	long take(ConsumerRecord<byte[], byte[]> record) {
		TopicPartition partition = new TopicPartition(record.topic(), record.partition());
		this.line.remove();
		this.bytes -= RangeMemory.sizeOf(record);
		Long expected = this.positions.put(partition, record.offset() + 1);
		return (expected != null) ? expected : record.offset();
	}

	/**
	 * For each completely read partition, the offsets between its last record and its end
	 * offset, such as transaction markers. The job marks them as resolved, so that its
	 * watermark can reach the end.
	 */
	Map<TopicPartition, LogSpan> tails() {
		Map<TopicPartition, LogSpan> tails = LogSpan.between(this.positions, positions());
		tails.values().removeIf((tail) -> tail.size() == 0);
		return tails;
	}

	/** Next offset by partition, or its end offset. */
	Map<TopicPartition, Long> positions() {
		Map<TopicPartition, Long> reached = new HashMap<>(this.positions);
		for (TopicPartition partition : this.exhausted) {
			ArrayDeque<ConsumerRecord<byte[], byte[]>> waiting = this.polled.get(partition);
			boolean isInLine = this.linedUpTo.getOrDefault(partition, 0L) > reached.getOrDefault(partition, 0L);
			if ((waiting == null || waiting.isEmpty()) && !isInLine) {
				reached.merge(partition, this.ends.getOrDefault(partition, 0L), Math::max);
			}
		}
		return reached;
	}

}
