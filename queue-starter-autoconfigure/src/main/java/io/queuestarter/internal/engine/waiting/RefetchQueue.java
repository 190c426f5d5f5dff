package io.queuestarter.internal.engine.waiting;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * The dropped records of one lane and tenant in one partition. They are fetched together,
 * because they will run one after the other. <em>Consumer thread only.</em>
 */
final class RefetchQueue {

	/** Records that may always be ready, so that a fetch is worth its time. */
	private static final int FEW = 16;

	private final PartitionRange range;

	private final NavigableMap<Long, Delivery> dropped = new TreeMap<>();

	/** Records that cannot go on without their content. */
	private final PriorityQueue<Delivery> wanted = new PriorityQueue<>(Comparator.comparingLong(Delivery::offset));

	/** Wanted records that were fetched and wait for a slot. */
	private final Fetched ready = new Fetched();

	/** Records that were fetched on the way, and wait for their key. */
	private final Fetched ahead = new Fetched();

	RefetchQueue(PartitionRange range) {
		this.range = range;
	}

	PartitionRange range() {
		return this.range;
	}

	void add(Delivery delivery) {
		this.dropped.put(delivery.offset(), delivery);
	}

	void want(Delivery delivery) {
		this.wanted.add(delivery);
	}

	int size() {
		return this.dropped.size();
	}

	boolean isEmpty() {
		return this.dropped.isEmpty() && this.wanted.isEmpty();
	}

	/** Forgets records that were skipped or released. */
	void tidy() {
		this.dropped.values().stream().filter((delivery) -> !delivery.isDropped()).toList().forEach(this::remove);
	}

	private void remove(Delivery delivery) {
		this.dropped.remove(delivery.offset());
		this.range.dropped().remove(delivery.offset());
	}

	/** The lowest wanted record that is still dropped. Wakes those before it. */
	@Nullable Delivery firstWanted() {
		while (!this.wanted.isEmpty() && !this.wanted.element().isDropped()) {
			wake(this.wanted.remove());
		}
		return this.wanted.peek();
	}

	static void wake(Delivery delivery) {
		if (delivery.waitedFor(WaitReason.FETCH) && delivery.move(DeliveryState.BACKOFF, DeliveryState.QUEUED)) {
			Objects.requireNonNull(delivery.queue()).giveBack(delivery);
		}
	}

	/** Whether the records that are ready leave room for the first wanted one. */
	boolean hasRoom(MemoryAllowance portion) {
		Delivery first = this.wanted.peek();
		return this.ready.isBelow(portion) && !this.range.memory().bytes().isReserveSpent()
				&& (first == null || this.range.window().mayFetch(first.offset(), this.ready.records.size() < FEW));
	}

	/**
	 * Takes a fetched record if it is one of this line and has room.
	 * @param share room for wanted records, and again for those behind them
	 * @return {@code false} if the line has no room for further wanted records
	 */
	boolean offer(ConsumerRecord<byte[], byte[]> record, MemoryAllowance share) {
		Delivery delivery = this.dropped.get(record.offset());
		// After a truncation the offset holds another record, and the partition restarts.
		if (delivery == null || delivery.timestamp() != record.timestamp()
				|| delivery.size() != RangeMemory.sizeOf(record)) {
			return true;
		}
		boolean isWanted = delivery == this.wanted.peek();
		if (isWanted || (delivery.state() == DeliveryState.QUEUED && this.ahead.isBelow(share)
				&& this.range.window().mayFetch(record.offset(), this.ahead.records.size() < FEW))) {
			remove(delivery);
			if (!isWanted) {
				// So it is no surplus that is dropped again.
				delivery.waits(WaitReason.FETCH, Delivery.NOT_KNOWN);
			}
			delivery.restore(record);
			(isWanted ? this.ready : this.ahead).add(delivery);
			firstWanted();
		}
		return hasRoom(share);
	}

	/**
	 * Settles the records in a range of offsets that the log no longer holds.
	 * @return their number
	 */
	int lose(long from, long to) {
		List<Delivery> gone = List.copyOf(this.dropped.subMap(from, to).values());
		int lost = 0;
		for (Delivery delivery : gone) {
			lost += (delivery.isDropped() && delivery.take(false) && delivery.settle(DeliveryState.DECIDED)) ? 1 : 0;
		}
		gone.forEach(this::remove);
		return lost;
	}

	/** Records that were fetched again, until they leave their queue. */
	private final class Fetched {

		private final Deque<Delivery> records = new ArrayDeque<>();

		private long bytes;

		void add(Delivery delivery) {
			this.records.add(delivery);
			this.bytes += delivery.size();
		}

		/** They start nearly in order, so only the first ones are checked. */
		boolean isBelow(MemoryAllowance portion) {
			while (!this.records.isEmpty() && !isQueued(this.records.element())) {
				this.bytes -= this.records.remove().size();
			}
			return portion.exceeds(RefetchQueue.this.range, this.bytes, this.records.size());
		}

		private static boolean isQueued(Delivery delivery) {
			return delivery.state() == DeliveryState.QUEUED && delivery.attempt() == null && !delivery.isDropped();
		}

	}

}
