package io.queuestarter.internal.engine.waiting;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * The <em>dropped</em> records of one lane and tenant in one partition: unsettled records
 * whose content was removed from memory. A record becomes <em>wanted</em> when it needs
 * its content, usually because it is its turn to run. This class restores the content
 * from records that are fetched again, as far as a memory allowance permits. The records
 * are fetched together, because they will run one after the other. <em>Consumer thread
 * only.</em>
 */
final class RefetchQueue {

	/**
	 * So many records may be restored even if the commit metadata is nearly full, so that
	 * a fetch is worth its time.
	 */
	private static final int MIN_RECORDS_PER_FETCH = 16;

	private final PartitionRange range;

	/**
	 * The retries of an ordered source partition share a queue, whatever their tenant.
	 */
	private final boolean isOfOneTenant;

	private final NavigableMap<Long, Delivery> dropped = new TreeMap<>();

	private final PriorityQueue<Delivery> wanted = new PriorityQueue<>(Comparator.comparingLong(Delivery::offset));

	/** Records that are no longer parked, and are not submitted yet. */
	private final Map<TaskQueue<Delivery>, List<Delivery>> woken = new LinkedHashMap<>();

	/** Wanted records that were fetched and wait for a slot. */
	private final Fetched ready = new Fetched(this::goesFirst);

	/** Records that were restored before they were wanted, and wait for their key. */
	private final Fetched ahead = new Fetched((delivery) -> true);

	/** Null unless the records are retries of a side partition. */
	private final @Nullable RetryMemory retryMemory;

	/** Null unless the records were dropped because they wait for their key. */
	private final @Nullable DroppedFollowers followers;

	/** The memory for each key of {@code followers}. */
	private long bytesPerKey;

	RefetchQueue(PartitionRange range, boolean isOfOneTenant, @Nullable RetryMemory retryMemory,
			@Nullable DroppedFollowers followers) {
		this.isOfOneTenant = isOfOneTenant;
		this.followers = followers;
		this.retryMemory = retryMemory;
		this.range = range;
	}

	/**
	 * Whether a fetched record runs before those that are still dropped. It may instead
	 * wait for one of its key, or for a hold that does not concern the other tenants.
	 */
	private boolean goesFirst(Delivery delivery) {
		return delivery.waitsFor() != WaitReason.KEY && (this.isOfOneTenant || !delivery.waits().isHeld());
	}

	PartitionRange range() {
		return this.range;
	}

	void add(Delivery delivery) {
		this.dropped.put(delivery.offset(), delivery);
		if (this.followers != null) {
			this.followers.add(delivery);
		}
	}

	boolean contains(Delivery delivery) {
		return this.dropped.get(delivery.offset()) == delivery;
	}

	/** Whether a record of this one's key was dropped to wait for that key. */
	boolean hasKeyOf(Delivery delivery) {
		return this.followers != null && this.followers.hasKeyOf(delivery);
	}

	/** Number of keys whose records were dropped to wait for them. */
	int keys() {
		return (this.followers != null) ? this.followers.keys() : 0;
	}

	void setBytesPerKey(long bytes) {
		this.bytesPerKey = bytes;
	}

	void want(Delivery delivery) {
		this.wanted.add(delivery);
	}

	int size() {
		return this.dropped.size();
	}

	boolean isEmpty() {
		return this.dropped.isEmpty() && this.wanted.isEmpty() && this.woken.isEmpty();
	}

	/** Forgets records that were skipped or released. */
	void forgetEnded() {
		this.dropped.values()
			.stream()
			.filter((delivery) -> !delivery.polled().isDropped())
			.toList()
			.forEach(this::remove);
	}

	private void remove(Delivery delivery) {
		this.dropped.remove(delivery.offset());
		this.range.dropped().remove(delivery.offset());
		if (this.followers != null) {
			this.followers.remove(delivery);
		}
	}

	/**
	 * The wanted record with the lowest offset that is still dropped, or null. Wanted
	 * records before it are queued for a slot.
	 */
	@Nullable Delivery firstWanted() {
		wakeRestored();
		submitWoken();
		return this.wanted.peek();
	}

	private void wakeRestored() {
		while (!this.wanted.isEmpty() && !this.wanted.element().polled().isDropped()) {
			Delivery delivery = this.wanted.remove();
			if (endWait(delivery)) {
				this.woken.computeIfAbsent(Objects.requireNonNull(delivery.queue()), (queue) -> new ArrayList<>())
					.add(delivery);
			}
		}
	}

	/**
	 * Submits the records that {@link #offer} has woken. One by one, each would start a
	 * worker of its own.
	 */
	void submitWoken() {
		this.woken.forEach(TaskQueue::resubmit);
		this.woken.clear();
	}

	private static boolean endWait(Delivery delivery) {
		return delivery.waits().waitedFor(WaitReason.FETCH)
				&& delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED);
	}

	/** Queues a record for a slot, if it was parked until its content is fetched. */
	static void wake(Delivery delivery) {
		if (endWait(delivery)) {
			Objects.requireNonNull(delivery.queue()).resubmit(delivery);
		}
	}

	/**
	 * Whether memory and commit metadata allow the first wanted record to be restored.
	 * The metadata matters because consecutive dropped records share one entry in it,
	 * while each restored record may need its own.
	 */
	boolean canRestoreNext(MemoryAllowance allowance) {
		if (this.followers != null) {
			// These records have kept their entries, and each key wants one at a time.
			return !this.range.memory().bytes().isReserveSpent();
		}
		Delivery first = this.wanted.peek();
		if (!this.ready.isBelow(allowance) || (first != null && wouldWaitWithAnEntry(first))) {
			return false;
		}
		return !this.range.memory().bytes().isReserveSpent() && (first == null
				|| (this.range.window().mayFetch(first.offset(), this.ready.records.size() < MIN_RECORDS_PER_FETCH)
						&& (this.retryMemory == null || this.retryMemory.allows(first))));
	}

	/**
	 * Whether a record would only wait for its tenant's rate, and meanwhile take scarce
	 * commit metadata from those that could run. No other tenant may wait behind it. And
	 * if records of its tenant wait in memory, one must join them, or they take each
	 * start.
	 */
	private boolean wouldWaitWithAnEntry(Delivery delivery) {
		TaskQueue<Delivery> queue = delivery.queue();
		return this.isOfOneTenant && queue != null && delivery.waits().closedBy() == Obstacle.SCOPE_RATE
				&& !delivery.polled().hasRestoreAction() && this.range.window().isMetadataHalfFull()
				&& !(this.ready.records.isEmpty() && queue.hasSeveralOf(delivery.scope().share()));
	}

	/**
	 * Whether a pass through the log is still fetching wanted records. A pass is also
	 * over if the commit metadata stops it, because an earlier record must then go first.
	 */
	boolean isInPass() {
		Delivery first = firstWanted();
		return first != null && this.range.window().mayFetch(first.offset(), true);
	}

	/**
	 * Restores a dropped record from a fetched record, if it is wanted or fits ahead of
	 * its turn. Call {@link #firstWanted} or {@link #submitWoken} after the last.
	 * @param allowance applies to the wanted records, and separately to those ahead of
	 * their turn
	 * @return {@code false} if no further wanted record fits
	 */
	boolean offer(ConsumerRecord<byte[], byte[]> record, MemoryAllowance allowance) {
		wakeRestored();
		Delivery delivery = this.dropped.get(record.offset());
		// After a truncation the offset holds another record, and the partition restarts.
		if (delivery == null || delivery.polled().timestamp() != record.timestamp()
				|| delivery.polled().size() != RangeMemory.sizeOf(record)) {
			return true;
		}
		boolean isWanted = delivery == this.wanted.peek();
		if ((this.followers != null) ? this.followers.tryRestore(delivery, isWanted, this.bytesPerKey)
				: (isWanted || fitsAhead(delivery, allowance))) {
			remove(delivery);
			if (!isWanted && delivery.state() == DeliveryState.QUEUED) {
				// This mark keeps the record from being dropped again to make way for
				// other tenants or lanes. A parked record needs its reason to be woken.
				delivery.waits().noteWait(WaitReason.FETCH, Delivery.NOT_KNOWN);
			}
			delivery.polled().restore(record);
			if (this.retryMemory != null) {
				this.retryMemory.restored(delivery);
			}
			if (this.followers == null) {
				(isWanted ? this.ready : this.ahead).add(delivery);
			}
			wakeRestored();
		}
		return canRestoreNext(allowance);
	}

	private boolean fitsAhead(Delivery delivery, MemoryAllowance allowance) {
		return this.retryMemory == null && delivery.waits().isQueued() && this.ahead.isBelow(allowance)
				&& this.range.window().mayFetch(delivery.offset(), this.ahead.records.size() < MIN_RECORDS_PER_FETCH);
	}

	/**
	 * The record that a pass at this position should fetch next, or null. Without a
	 * wanted record, it goes on for a key that has room, because each pass costs that key
	 * a round trip.
	 */
	@Nullable Delivery nextToFetch(long position) {
		Delivery first = firstWanted();
		return (first == null && this.followers != null) ? this.followers.nextAhead(position, this.bytesPerKey) : first;
	}

	/**
	 * Settles the dropped records at offsets that retention or compaction has deleted.
	 * @param to the end offset, exclusive
	 * @return the number of lost records
	 */
	int settleLost(long from, long to) {
		List<Delivery> gone = List.copyOf(this.dropped.subMap(from, to).values());
		int lost = 0;
		for (Delivery delivery : gone) {
			// It cannot be read again, so its early end does not keep its key from being
			// deferred.
			delivery.order().setDeferrable(false);
			lost += (delivery.polled().isDropped() && delivery.claimWaiting(false)
					&& delivery.settle(DeliveryState.DECIDING)) ? 1 : 0;
		}
		gone.forEach(this::remove);
		return lost;
	}

	/**
	 * Restored records that count towards the allowance until they leave their task
	 * queue.
	 */
	private final class Fetched {

		private final Deque<Delivery> records = new ArrayDeque<>();

		private final Predicate<Delivery> counts;

		private long bytes;

		Fetched(Predicate<Delivery> counts) {
			this.counts = counts;
		}

		void add(Delivery delivery) {
			this.records.add(delivery);
			this.bytes += delivery.polled().size();
		}

		/**
		 * Whether a further record fits. Records start nearly in order, so only the
		 * oldest are checked for having started.
		 */
		boolean isBelow(MemoryAllowance allowance) {
			while (!this.records.isEmpty()
					&& !(isQueued(this.records.element()) && this.counts.test(this.records.element()))) {
				this.bytes -= this.records.remove().polled().size();
			}
			return allowance.allowsMore(RefetchQueue.this.range, this.bytes, this.records.size());
		}

		private static boolean isQueued(Delivery delivery) {
			return delivery.waits().isQueued() && delivery.attempt() == null && !delivery.polled().isDropped();
		}

	}

}
