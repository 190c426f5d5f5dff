package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.retention.PartitionExpiry.Waiting;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The old, unfinished tombstones of a compacted partition. They are searched in the log,
 * because they may be unread, or wait there. Each offset is read once. <em>Not
 * thread-safe.</em>
 */
final class Tombstones {

	/** The search continues when some of them are finished. */
	private static final int MAX_TOMBSTONES = 100_000;

	private static final Duration SCAN_TIME = Duration.ofSeconds(2);

	private final Queue queue;

	private final TopicPartition partition;

	private final boolean isByKey;

	private final NavigableMap<Long, Tombstone> unfinished = new TreeMap<>();

	/** All offsets before this one have been searched. */
	private long searched;

	private boolean isBehind;

	Tombstones(Queue queue, TopicPartition partition) {
		this.queue = queue;
		this.partition = partition;
		this.isByKey = queue.settings().properties().isOrderedByKey();
	}

	/**
	 * Continues the search up to an offset. Of the unread tombstones only the first is
	 * needed, and only if the partition has stopped. Waits for the broker.
	 */
	void findBefore(long offset, Waiting waiting) {
		long firstUnread = waiting.view().next();
		long from = Math.max(this.searched, waiting.view().watermark());
		long to = (waiting.stopsPartition() && this.unfinished.ceilingKey(firstUnread) == null) ? offset
				: Math.min(offset, firstUnread);
		this.isBehind = false;
		if (this.unfinished.isEmpty() && from >= to) {
			return;
		}
		Set<Long> inMemory = new HashSet<>();
		waiting.records().forEach((record) -> inMemory.add(record.offset()));
		Predicate<Tombstone> isUnfinished = (tombstone) -> tombstone.offset() >= firstUnread
				|| inMemory.contains(tombstone.offset())
				|| waiting.records().mayHoldKey(tombstone.digest(), tombstone.offset());
		this.unfinished.values().removeIf(isUnfinished.negate());
		if (from >= to || this.unfinished.size() >= MAX_TOMBSTONES) {
			return;
		}
		try (LetterScanner scanner = LetterScanner.openRecurring(this.queue.cluster())) {
			Scan scan = scanner.scan(Map.of(this.partition, new LogSpan(from, to)), SCAN_TIME,
					(read) -> !add(read.record(), isUnfinished)
							|| (read.offset() < firstUnread && this.unfinished.size() < MAX_TOMBSTONES));
			this.searched = Objects.requireNonNull(scan.next().get(this.partition));
			this.isBehind = scan.stoppedBy() == StoppedBy.TIMEOUT;
		}
	}

	private boolean add(ConsumerRecord<byte[], byte[]> record, Predicate<Tombstone> isUnfinished) {
		if (record.value() != null || record.key() == null) {
			return false;
		}
		Tombstone tombstone = new Tombstone(record.offset(),
				this.isByKey ? DeliveryOrder.keyOf(this.partition, record.key()) : this.partition,
				Digests.ofKey(record.key()));
		boolean isNeeded = isUnfinished.test(tombstone);
		if (isNeeded) {
			this.unfinished.put(record.offset(), tombstone);
		}
		return isNeeded;
	}

	/** Whether the last search ran out of time. */
	boolean isBehind() {
		return this.isBehind;
	}

	/** Tells whether a record is a tombstone before an offset, or keeps one waiting. */
	Predicate<Delivery> holdsUpOneBefore(long offset, Waiting waiting) {
		NavigableMap<Long, Tombstone> old = this.unfinished.headMap(offset, false);
		if (waiting.stopsPartition() && old.ceilingKey(waiting.view().next()) != null) {
			long unread = old.lastKey();
			return (record) -> record.offset() <= unread;
		}
		// It waits for the earlier records of its key, and of its deferred tenant.
		Map<@Nullable Object, Long> last = new HashMap<>();
		for (Tombstone tombstone : old.values()) {
			last.put(tombstone.orderKey(), tombstone.offset());
			BacklogStrategy.Backlog backlog = waiting.records().backlogBefore(tombstone.digest(), tombstone.offset());
			last.put(backlog, (backlog != null) ? tombstone.offset() : -1);
		}
		return (record) -> record.offset() <= Math.max(
				last.getOrDefault(this.isByKey ? record.polled().orderKey() : this.partition, -1L),
				last.getOrDefault(record.range().backlogs().partyOf(record), -1L));
	}

	private record Tombstone(long offset, Object orderKey, long digest) {
	}

}
