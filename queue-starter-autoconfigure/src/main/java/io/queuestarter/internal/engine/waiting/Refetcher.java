package io.queuestarter.internal.engine.waiting;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.reread.RereadClient;

/**
 * Frees the memory of waiting records that cannot move to another topic. It
 * <em>drops</em> their content, so that the records behind them can be read, and fetches
 * it from Kafka again when they are <em>wanted</em>, usually because they are about to
 * run. Dropped records stay unsettled, and keep their order.
 * <p>
 * Each combination of partition, lane and tenant has a {@link RefetchQueue}. In a side
 * partition, retries have separate queues, so that they delay no first attempt. So do
 * records that wait for their key. The queues of a partition take turns, each with a
 * {@link RefetchPass}. <em>Consumer thread only.</em>
 */
public final class Refetcher implements RereadClient {

	private static final Logger LOGGER = LoggerFactory.getLogger(Refetcher.class);

	/** Heap that a dropped record still takes. */
	private static final int RECORD_BYTES = 256;

	/**
	 * A refetch queue takes as much heap as this many dropped records. That matters
	 * because each record may have a tenant, and so a queue, of its own.
	 */
	private static final long QUEUE_COST_IN_RECORDS = 3;

	/** Dropped records may take this many times the size of the buffer. */
	private static final int BUFFER_FACTOR = 4;

	/**
	 * Records of a partition that may keep their content. This is well below the roughly
	 * 760 unsettled records that commit metadata can describe at any offsets.
	 */
	private static final int MAX_RECORDS_IN_MEMORY = 256;

	private static final long TIDY_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Retries come due one by one, at random offsets. They are collected for this time,
	 * so that one pass through the log fetches many.
	 */
	private static final long RETRIES_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** That time in an ordered queue, where a whole key waits for each retry. */
	private static final long ORDERED_RETRIES_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Maximum number of dropped records. */
	private final long capacity;

	/** Limits the restored records; see {@link #allowanceIn}. */
	private final MemoryAllowance allowance;

	private final LostRecords lost;

	private final LogLimit changeLogLimit;

	private final RetryMemory retryMemory;

	/** The refetch queue whose turn is next comes first. */
	private final Map<Key, RefetchQueue> queues = new LinkedHashMap<>();

	/** By partition, the keys of the queues that have wanted records, in that order. */
	private final Map<TopicPartition, List<Key>> wanting = new LinkedHashMap<>();

	/** The number of those queues. */
	private long wantingQueues;

	private final List<Delivery> dueRetries = new ArrayList<>();

	private long retriesNanos = RETRIES_NANOS;

	private long retriedNanos;

	private int size;

	private long tidiedNanos;

	/**
	 * Creates an empty refetcher.
	 * @param bufferBytes size of the queue's buffer
	 * @param partitionBytes part of the buffer that one partition may use
	 * @param heapBytes maximum memory for the bookkeeping of dropped records
	 */
	public Refetcher(Readers readers, long bufferBytes, long partitionBytes, long heapBytes, LostRecords lost,
			TimeSource time) {
		this.changeLogLimit = new LogLimit(time::nanoTime);
		this.capacity = (readers != Readers.NONE)
				? Math.min(Math.max(10_000, bufferBytes / RECORD_BYTES * BUFFER_FACTOR), heapBytes / RECORD_BYTES) : 0;
		this.allowance = new MemoryAllowance(Math.min(partitionBytes, Math.min(bufferBytes, heapBytes) / 2) / 4,
				MAX_RECORDS_IN_MEMORY);
		this.lost = lost;
		this.retryMemory = new RetryMemory(2 * this.allowance.bytes(), time);
		this.tidiedNanos = time.nanoTime();
		this.retriedNanos = this.tidiedNanos;
	}

	/**
	 * Drops the content of a record of a lane that is served.
	 * @param widensWindow whether the records of its partition can run from the lowest
	 * offset on. Only then may the window grow beyond the offsets that a bitmap in the
	 * commit metadata can describe.
	 * @return {@code false} if its content is needed, or the refetcher is full
	 */
	public boolean drop(Delivery delivery, boolean widensWindow) {
		return drop(delivery, Key.of(delivery), widensWindow);
	}

	/**
	 * Drops the content of a record that waits for its key. Other keys do not wait for
	 * it.
	 */
	public boolean dropFollower(Delivery delivery) {
		return drop(delivery, Key.ofFollower(delivery), false);
	}

	/**
	 * Drops the content of a record of an ordered source partition, if it is
	 * {@linkplain Delivery#isHeldUp() held up}. It keeps its attempts and its key. Once
	 * it has been fetched, it is dropped again whenever it is held up.
	 */
	public boolean dropFirst(Delivery delivery) {
		if (!delivery.waits().isHeldUp()) {
			return false;
		}
		// The key is cached while the content is still there.
		delivery.polled().orderKey();
		delivery.forgetAttempt();
		this.retriesNanos = ORDERED_RETRIES_NANOS;
		return drop(delivery, Key.ofFirst(delivery), false);
	}

	private boolean drop(Delivery delivery, Key queueKey, boolean widensWindow) {
		if (this.size + QUEUE_COST_IN_RECORDS * this.queues.size() >= this.capacity || !delivery.polled().drop()) {
			return false;
		}
		open(queueKey).add(delivery);
		if (widensWindow) {
			delivery.range().dropped().add(delivery.offset());
		}
		this.size++;
		return true;
	}

	private RefetchQueue open(Key queueKey) {
		return this.queues.computeIfAbsent(queueKey,
				(key) -> new RefetchQueue(key.range(), !key.isOfFirsts(),
						(key.attempted() != Attempted.NEVER) ? this.retryMemory : null,
						key.isOfFollowers() ? new DroppedFollowers() : null));
	}

	/**
	 * How many runnable records a partition keeps in memory while it drops others, for
	 * all its tenants together.
	 */
	public MemoryAllowance allowance() {
		return this.allowance;
	}

	/**
	 * Whether records of the same partition, lane and tenant are dropped, so that this
	 * record will not run soon. A first attempt does not wait for retries.
	 */
	public boolean isBehindDropped(Delivery delivery) {
		if (this.queues.isEmpty()) {
			return false;
		}
		Key key = Key.of(delivery);
		return hasDropped(key) || (key.attempted() == Attempted.BEFORE_MOVE
				&& hasDropped(new Key(key.range(), key.lane(), key.tenant(), Attempted.HERE, false)));
	}

	/** Whether earlier records of this one's key were dropped to wait for that key. */
	public boolean isBehindDroppedFollower(Delivery delivery) {
		RefetchQueue queue = this.queues.isEmpty() ? null : this.queues.get(Key.ofFollower(delivery));
		return queue != null && queue.hasKeyOf(delivery);
	}

	private boolean hasDropped(Key key) {
		RefetchQueue queue = this.queues.get(key);
		return queue != null && queue.size() > 0;
	}

	/** Finds the records that are wanted. Call it before each run of the reader. */
	public void collectWanted(Iterable<PartitionRange> ranges, long nowNanos) {
		boolean isTidyDue = nowNanos - this.tidiedNanos >= TIDY_NANOS;
		this.tidiedNanos = isTidyDue ? nowNanos : this.tidiedNanos;
		// Without dropped records a rare check is enough, because a record is then
		// wanted only if it was restored at the same moment.
		if (isTidyDue || !this.queues.isEmpty()) {
			ranges.forEach(this::noteWanted);
		}
		this.retryMemory.restoredFirsts().forEach(this::dropFirst);
		if (nowNanos - this.retriedNanos >= this.retriesNanos) {
			this.retriedNanos = nowNanos;
			wantDueRetries();
		}
		if (isTidyDue) {
			this.retryMemory.forgetFreed();
			this.queues.values().forEach(RefetchQueue::forgetEnded);
			this.queues.values().removeIf(RefetchQueue::isEmpty);
		}
		this.size = 0;
		this.wanting.clear();
		if (!this.queues.isEmpty()) {
			this.queues.forEach((key, queue) -> {
				this.size += queue.size();
				List<Key> keys = this.wanting.computeIfAbsent(key.range().partition(), (same) -> new ArrayList<>());
				if (queue.firstWanted() != null) {
					keys.add(key);
				}
			});
			this.wantingQueues = this.wanting.values().stream().mapToLong(List::size).sum();
		}
	}

	/**
	 * The part of the allowance for one queue. All partitions share the bytes, but each
	 * has its own commit metadata for the records.
	 */
	private MemoryAllowance allowanceIn(TopicPartition partition) {
		return new MemoryAllowance(this.allowance.divide(this.wantingQueues).bytes(),
				this.allowance.divide(this.wanting.getOrDefault(partition, List.of()).size()).records());
	}

	private void noteWanted(PartitionRange range) {
		for (Delivery next = range.refetchRequests().poll(); next != null; next = range.refetchRequests().poll()) {
			if (next.polled().isDropped() && isCollected(next)) {
				this.dueRetries.add(next);
			}
			else {
				want(next);
			}
		}
	}

	/**
	 * Whether a record is a retry that is collected with others. The trial of an outage
	 * pause is fetched at once, and so is a record for which an action waits, such as an
	 * operator's command.
	 */
	private static boolean isCollected(Delivery delivery) {
		Circuit circuit = delivery.lastCircuit();
		return circuit != null && !circuit.pauseOf(delivery.tenantOrNull()).isPaused()
				&& !delivery.polled().hasRestoreAction();
	}

	/**
	 * Starts the next pass of each queue that has finished its last. The lowest offset
	 * goes first, so retries that joined a running pass could keep it from ever reaching
	 * its end.
	 */
	private void wantDueRetries() {
		Set<Key> inPass = this.queues.entrySet()
			.stream()
			.filter((entry) -> entry.getValue().isInPass())
			.map(Map.Entry::getKey)
			.collect(Collectors.toSet());
		List<Delivery> due = List.copyOf(this.dueRetries);
		this.dueRetries.clear();
		for (Delivery retry : due) {
			if (retry.polled().isDropped() && inPass.contains(keyOf(retry))) {
				this.dueRetries.add(retry);
			}
			else {
				want(retry);
			}
		}
	}

	private void want(Delivery delivery) {
		if (delivery.polled().hasRestoreAction() && RetryMemory.isFirst(delivery)
				&& keyOf(delivery).equals(Key.ofFirst(delivery))) {
			// An action must not wait until retries that hang have freed their share.
			open(Key.ofFollower(delivery)).add(delivery);
		}
		RefetchQueue queue = this.queues.get(keyOf(delivery));
		if (queue != null && delivery.polled().isDropped()) {
			queue.want(delivery);
		}
		else {
			RefetchQueue.wake(delivery);
		}
	}

	/** The refetch queue in which a dropped record waits. */
	private Key keyOf(Delivery delivery) {
		for (Key key : List.of(Key.ofFollower(delivery), Key.ofFirst(delivery))) {
			RefetchQueue queue = this.queues.get(key);
			if (queue != null && queue.contains(delivery)) {
				return key;
			}
		}
		return Key.of(delivery);
	}

	@Override
	public String subject() {
		return "the records that were dropped from memory";
	}

	@Override
	public Collection<TopicPartition> partitionsToRead() {
		return this.wanting.keySet();
	}

	/**
	 * Serves the next refetch queue that has wanted records and uses less than half of
	 * its allowance.
	 */
	@Override
	public @Nullable Pass nextPass(TopicPartition partition) {
		for (Key key : this.wanting.getOrDefault(partition, List.of())) {
			RefetchQueue queue = Objects.requireNonNull(this.queues.get(key));
			Delivery first = queue.firstWanted();
			if (first != null && queue.canRestoreNext(allowanceIn(partition).divide(2))) {
				this.queues.remove(key);
				this.queues.put(key, queue);
				return new RefetchPass(queue, first);
			}
		}
		return null;
	}

	/**
	 * The turn of one {@link RefetchQueue}, which restores dropped records until no
	 * further one is wanted or fits. Records that retention or compaction has deleted
	 * meanwhile are settled and reported as lost.
	 */
	private final class RefetchPass implements Pass {

		private final RefetchQueue queue;

		/** All records of this pass before this offset have been offered. */
		private long offered;

		private boolean isFull;

		RefetchPass(RefetchQueue queue, Delivery firstWanted) {
			this.queue = queue;
			this.offered = firstWanted.offset();
		}

		@Override
		public PartitionRange range() {
			return this.queue.range();
		}

		@Override
		public long position() {
			Delivery next = this.isFull ? null : this.queue.nextToFetch(this.offered);
			return (next != null) ? next.offset() : OVER;
		}

		@Override
		public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
			int keys = Refetcher.this.queues.values().stream().mapToInt(RefetchQueue::keys).sum();
			this.queue.setBytesPerKey(allowance().divide(keys).bytes());
			MemoryAllowance allowance = allowanceIn(range().partition());
			serveOthers(records, allowance);
			int compacted = 0;
			this.offered = from;
			while (!records.isEmpty() && !this.isFull) {
				ConsumerRecord<byte[], byte[]> record = records.remove();
				compacted += skipTo(record.offset());
				this.offered++;
				this.isFull = !this.queue.offer(record, allowance);
			}
			compacted += this.isFull ? 0 : skipTo(end);
			reportLost(compacted, true);
			Delivery first = this.queue.firstWanted();
			if (!this.isFull && first != null && first.offset() < this.offered) {
				Refetcher.this.changeLogLimit.warn(LOGGER,
						"{} has changed since it was first read, and keeps waiting. Either its log was "
								+ "truncated, or a consumer interceptor changes records in a different way each time",
						first);
			}
		}

		/**
		 * Gives the other queues of the range the next record that each wants, or
		 * thousands of tenants would each need a fetch of their own.
		 */
		private void serveOthers(Deque<ConsumerRecord<byte[], byte[]>> records, MemoryAllowance allowance) {
			Map<Long, RefetchQueue> byOffset = new HashMap<>();
			for (Key key : Refetcher.this.wanting.getOrDefault(range().partition(), List.of())) {
				RefetchQueue other = Objects.requireNonNull(Refetcher.this.queues.get(key));
				Delivery first = (other != this.queue && key.range() == range() && !key.isOfFollowers())
						? other.firstWanted() : null;
				if (first != null) {
					byOffset.put(first.offset(), other);
				}
			}
			if (byOffset.isEmpty()) {
				return;
			}
			for (ConsumerRecord<byte[], byte[]> record : records) {
				RefetchQueue other = byOffset.get(record.offset());
				if (other != null && other.canRestoreNext(allowance)) {
					other.offer(record, allowance);
					other.submitWoken();
				}
			}
		}

		/**
		 * Passes offsets without a record, and returns how many dropped ones they had.
		 */
		private int skipTo(long offset) {
			int lost = (offset > this.offered) ? this.queue.settleLost(this.offered, offset) : 0;
			this.offered = offset;
			return lost;
		}

		@Override
		public void deleted(long from, long logStart) {
			reportLost(this.queue.settleLost(from, logStart), false);
		}

		private void reportLost(int records, boolean isCompacted) {
			if (records > 0) {
				Refetcher.this.lost.dropped(range().partition(), records, isCompacted);
			}
		}

	}

	/** Where a record of a side partition had its last attempt. */
	private enum Attempted {

		/**
		 * Also stands for all records of the common buffer, which holds the source
		 * topics.
		 */
		NEVER,

		/** The record may only have asked for a delay, so it does not wait for a pass. */
		BEFORE_MOVE,

		HERE;

		static Attempted of(Delivery delivery) {
			if (delivery.range().role().buffer() == TopicRole.Buffer.COMMON || delivery.attempts() == 0) {
				return NEVER;
			}
			return delivery.isBegun() ? HERE : BEFORE_MOVE;
		}

	}

	private record Key(PartitionRange range, int lane, String tenant, Attempted attempted, boolean isOfFollowers) {

		static Key ofFollower(Delivery delivery) {
			return new Key(delivery.range(), delivery.context().index(), "", Attempted.NEVER, true);
		}

		static Key ofFirst(Delivery delivery) {
			return new Key(delivery.range(), delivery.context().index(), "", Attempted.HERE, false);
		}

		boolean isOfFirsts() {
			return this.attempted == Attempted.HERE && this.range.role().buffer() == TopicRole.Buffer.COMMON;
		}

		static Key of(Delivery delivery) {
			return new Key(delivery.range(), delivery.context().index(), delivery.polled().waitingTenant(),
					Attempted.of(delivery), false);
		}

	}

}
