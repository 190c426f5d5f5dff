package io.queuestarter.internal.control.browse.scan;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Progress of a scan. Only records passed to the visitor count as read. The next scan
 * reads the other polled records again. <em>Not thread-safe.</em>
 */
final class ScanProgress {

	private final Map<TopicPartition, Long> next;

	private final Map<TopicPartition, Long> ends;

	private final Set<TopicPartition> open = new HashSet<>();

	private final long maxScan;

	private final Function<DeadLetter, ScanDecision> visitor;

	private long scanned;

	ScanProgress(Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends, long maxScan,
			Function<DeadLetter, ScanDecision> visitor) {
		this.next = new HashMap<>(positions);
		this.ends = ends;
		this.maxScan = maxScan;
		this.visitor = visitor;
		positions.forEach((partition, position) -> {
			if (position < endOf(partition)) {
				this.open.add(partition);
			}
		});
	}

	private long endOf(TopicPartition partition) {
		return this.ends.getOrDefault(partition, 0L);
	}

	/** Partitions with records left to read. */
	Set<TopicPartition> open() {
		return OrderedCopy.of(this.open);
	}

	long position(TopicPartition partition) {
		return Objects.requireNonNull(this.next.get(partition));
	}

	/** Returns null if the scan continues. */
	@Nullable StoppedBy accept(ConsumerRecords<byte[], byte[]> records) {
		for (TopicPartition partition : records.partitions()) {
			for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
				if (!this.open.contains(partition)) {
					break;
				}
				StoppedBy reason = accept(partition, record);
				if (reason != null) {
					return this.open.isEmpty() ? StoppedBy.END : reason;
				}
			}
		}
		return null;
	}

	private @Nullable StoppedBy accept(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
		if (record.offset() >= endOf(partition)) {
			advanceTo(partition, record.offset());
			return null;
		}
		if (this.scanned >= this.maxScan) {
			return StoppedBy.MAX_SCAN;
		}
		this.scanned++;
		ScanDecision decision = this.visitor.apply(new DeadLetter(record, partition));
		advanceTo(partition, record.offset() + 1);
		return (decision == ScanDecision.STOP) ? StoppedBy.LIMIT : null;
	}

	/** Advances a partition, also past offsets without records (transaction markers). */
	void advanceTo(TopicPartition partition, long position) {
		long end = endOf(partition);
		this.next.merge(partition, Math.min(position, end), Math::max);
		if (position >= end) {
			this.open.remove(partition);
		}
	}

	Scan result(StoppedBy reason) {
		return new Scan(this.scanned, OrderedCopy.of(this.next), reason);
	}

}
