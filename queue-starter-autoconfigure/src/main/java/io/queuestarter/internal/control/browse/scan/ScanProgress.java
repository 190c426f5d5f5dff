package io.queuestarter.internal.control.browse.scan;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Progress of a scan. Only records passed to the visitor count as read. The next scan
 * reads the other polled records again. <em>Not thread-safe.</em>
 */
final class ScanProgress {

	private final Map<TopicPartition, Long> next = new HashMap<>();

	/** The end offsets of the partitions with records left to read. */
	private final Map<TopicPartition, Long> open = new HashMap<>();

	private final Predicate<DeadLetter> visitor;

	private long scanned;

	private boolean isStopped;

	ScanProgress(Map<TopicPartition, LogSpan> spans, Predicate<DeadLetter> visitor) {
		this.visitor = visitor;
		spans.forEach((partition, span) -> {
			this.next.put(partition, span.start());
			if (span.size() > 0) {
				this.open.put(partition, span.end());
			}
		});
	}

	/** A copy of the end offsets that are not reached yet. */
	Map<TopicPartition, Long> open() {
		return OrderedCopy.of(this.open);
	}

	/** Returns whether the scan continues. */
	boolean accept(ConsumerRecords<byte[], byte[]> records) {
		for (TopicPartition partition : records.partitions()) {
			for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
				if (record.offset() < this.open.getOrDefault(partition, 0L)) {
					this.scanned++;
					this.isStopped = !this.visitor.test(new DeadLetter(record, partition));
				}
				advanceTo(partition, record.offset() + 1);
				if (this.isStopped) {
					return false;
				}
			}
		}
		return true;
	}

	/** Advances a partition, also past offsets without records (transaction markers). */
	void advanceTo(TopicPartition partition, long position) {
		Long end = this.open.get(partition);
		if (end != null) {
			this.next.merge(partition, Math.min(position, end), Math::max);
			if (position >= end) {
				this.open.remove(partition);
			}
		}
	}

	/** The result of a scan that has ended. */
	Scan result() {
		StoppedBy reason = this.open.isEmpty() ? StoppedBy.END : this.isStopped ? StoppedBy.LIMIT : StoppedBy.TIMEOUT;
		return new Scan(this.scanned, OrderedCopy.of(this.next), reason);
	}

}
