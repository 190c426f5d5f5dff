package io.queuestarter.internal.engine.delivery.range;

import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Tracking;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.PartitionLedger;

/**
 * A span of a partition's offsets with its own watermark. Usually one range covers the
 * whole partition; with {@code fresh-first}, each gap is a further range. A range holds
 * its ledger (which tracks the polled offsets, and which of them are settled), its
 * records that wait for a slot, and its memory budget.
 * <p>
 * Each assignment of the partition has new ranges, so late results of an earlier
 * assignment cannot change the current one. <em>Thread-safe</em>, except where a method
 * says otherwise.
 */
public final class PartitionRange {

	private static final long READING_STARTS_MILLIS = 5_000;

	private final TopicPartition partition;

	private final TopicRole role;

	private final PartitionLedger<Delivery> ledger;

	private final PartitionRanges ranges;

	private final boolean isGap;

	private final long start;

	/** Consumer thread only; offset after the range. */
	private long end;

	private final PartitionTasks queues;

	private final LongAdder superseded = new LongAdder();

	/**
	 * Volatile, and written by the consumer thread; offset after the highest record that
	 * had started before this assignment.
	 */
	private volatile long begunBefore;

	/** Consumer thread only; highest leader epoch of all records polled so far. */
	private int leaderEpoch;

	/** Consumer thread only; see {@link #isInTheWay()}. */
	private boolean isInTheWay;

	/** Set once by the consumer thread, before the first record is dispatched. */
	private @Nullable Long firstAdmittedNanos;

	private final ScheduledMoves scheduledMoves = new ScheduledMoves();

	private final RangeMemory memory;

	private final RangeWindow window = new RangeWindow(this);

	private final Runnable headListener;

	/**
	 * Number of records that are neither settled nor released, by lane index. The last
	 * element counts records of lanes that this instance does not serve.
	 */
	private final AtomicIntegerArray outstanding;

	private final java.util.Queue<Delivery> refetchRequests = new ConcurrentLinkedQueue<>();

	private final AtomicInteger scheduled = new AtomicInteger();

	private final DroppedOffsets dropped = new DroppedOffsets();

	/** Number of the outstanding records that a backlog tracks instead of the ledger. */
	private final AtomicInteger outstandingInBacklogs = new AtomicInteger();

	/**
	 * Creates the only range of a partition.
	 * @param progress saved progress of the partition
	 * @param capacity maximum number of tracked records
	 * @param queueBudget byte budget of the whole queue
	 * @param rangeBudget byte budget of this partition
	 * @param headListener called when the record at the watermark is settled while the
	 * ledger is full or a byte limit is reached; runs on the settling thread and must not
	 * block
	 */
	public PartitionRange(TopicPartition partition, TopicRole role, Progress progress, int capacity,
			AckedSetCodec codec, PartitionTasks queues, ByteBudget queueBudget, ByteBudget rangeBudget,
			Runnable headListener) {
		this(partition, role, new Progress.Part(progress, Long.MAX_VALUE), capacity,
				new PartitionRanges(codec, progress.mark()), queues, queueBudget, rangeBudget, headListener);
	}

	/**
	 * Creates a range, and adds it to the ranges of its partition. Consumer thread only.
	 * @param part saved progress and end of the range
	 * @param capacity maximum number of tracked records
	 * @param queueBudget byte budget of the whole queue, or of all its gaps
	 * @param rangeBudget byte budget of this range
	 * @param headListener see the other constructor
	 */
	public PartitionRange(TopicPartition partition, TopicRole role, Progress.Part part, int capacity,
			PartitionRanges ranges, PartitionTasks queues, ByteBudget queueBudget, ByteBudget rangeBudget,
			Runnable headListener) {
		Progress progress = part.progress();
		this.partition = partition;
		this.role = role;
		this.ledger = new PartitionLedger<>(capacity, progress.watermark(), progress.above().settled());
		this.begunBefore = progress.above().startedEnd();
		this.leaderEpoch = progress.leaderEpoch();
		this.ranges = ranges;
		this.start = progress.watermark();
		this.end = part.end();
		this.isGap = part.isGap();
		this.queues = queues;
		this.memory = new RangeMemory(this, queueBudget, rangeBudget);
		this.headListener = headListener;
		this.outstanding = new AtomicIntegerArray(queues.lanes() + 1);
		ranges.add(this);
	}

	/**
	 * Whether its paused records are known to keep a record from being read that could
	 * start. Consumer thread only.
	 */
	public boolean isInTheWay() {
		return this.isInTheWay;
	}

	public void setInTheWay(boolean isInTheWay) {
		this.isInTheWay = isInTheWay;
	}

	/**
	 * Whether a polled record was settled before this assignment, and so must not run
	 * again. Consumer thread only; call it for every record, in offset order.
	 * <p>
	 * A higher leader epoch may mean that the log was truncated and the offset now holds
	 * another record. Saved progress from that offset on is then discarded.
	 */
	public boolean isSettledBefore(ConsumerRecord<?, ?> record) {
		int epoch = record.leaderEpoch().orElse(-1);
		if (epoch > this.leaderEpoch) {
			if (this.leaderEpoch >= 0) {
				this.ledger.forgetRestored(record.offset());
				backlogs().lowerTo(record.offset());
				this.begunBefore = isBegunBefore(record.offset()) ? record.offset() : begunBefore();
			}
			this.leaderEpoch = epoch;
		}
		return this.ledger.isRestored(record.offset());
	}

	/**
	 * Adds a record to the ledger and the byte budgets. Consumer thread only.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 * @return the record with its state, ready to be dispatched
	 */
	public Delivery admit(ConsumerRecord<byte[], byte[]> record, RecordContext context, long nowNanos) {
		int size = RangeMemory.sizeOf(record);
		Delivery delivery = newDelivery(record, context, size, nowNanos);
		delivery.sequence = this.ledger.append(record.offset(), delivery);
		this.memory.take(size);
		this.outstanding.incrementAndGet(counterOf(delivery));
		return delivery;
	}

	/**
	 * Adds a record to the byte budgets whose offset the ledger has settled, because a
	 * backlog tracks it. Consumer thread only.
	 */
	public Delivery admitOutsideLedger(ConsumerRecord<byte[], byte[]> record, RecordContext context, long nowNanos) {
		Delivery delivery = newDelivery(record, context, RangeMemory.sizeOf(record), nowNanos);
		delivery.trackByKey();
		this.memory.take(delivery.polled().size());
		this.outstanding.incrementAndGet(counterOf(delivery));
		this.outstandingInBacklogs.incrementAndGet();
		return delivery;
	}

	private Delivery newDelivery(ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long nowNanos) {
		if (this.firstAdmittedNanos == null) {
			this.firstAdmittedNanos = nowNanos;
		}
		return new Delivery(this, record, context, size, nowNanos);
	}

	/**
	 * Whether one of its records was written well before this assignment had read any.
	 * The first copies of this instance are a little older, because they start the
	 * reading.
	 */
	public boolean isFromEarlierAssignment(Delivery delivery, TimeSource time) {
		long ageMillis = time.brokerNow().toEpochMilli() - delivery.polled().timestamp();
		return ageMillis - READING_STARTS_MILLIS > TimeUnit.NANOSECONDS
			.toMillis(time.nanoTime() - Objects.requireNonNull(this.firstAdmittedNanos));
	}

	/**
	 * Settles the offset of a record that a backlog tracks from now on, unless a worker
	 * has just done so. Consumer thread only.
	 */
	public void removeFromLedger(Delivery delivery) {
		this.dropped.remove(delivery.offset());
		if (delivery.trackByKey()) {
			this.outstandingInBacklogs.incrementAndGet();
			this.ledger.settle(delivery.sequence);
		}
	}

	/** What happens to backlogs in the partition. */
	public BacklogStrategy backlogs() {
		return this.ranges.backlogs();
	}

	/**
	 * Progress of this range's ledger alone. Consumer thread only.
	 * @return the progress at the last advance of the watermark
	 */
	public Progress progress() {
		return new Progress(this.ledger.watermark(), new AckedSet(this.ledger.settledAboveWatermark(), begun()),
				this.leaderEpoch, suspects().mark());
	}

	/** All ranges of the partition, which are committed together. */
	public PartitionRanges ranges() {
		return this.ranges;
	}

	/**
	 * Whether the range began as a gap.
	 * @return {@code true} if later records of the partition are read at the same time
	 */
	public boolean isGap() {
		return this.isGap;
	}

	/**
	 * Whether the range is a gap of which nothing has been read yet. Its first fetch lets
	 * Kafka's client check whether the log was truncated. Until then, commits must keep
	 * the gap's leader epoch. Without a known epoch there is no such check. Consumer
	 * thread only.
	 */
	public boolean isUnconfirmed() {
		return this.isGap && this.leaderEpoch >= 0 && this.ledger.next() == this.start;
	}

	/**
	 * End of the range. Consumer thread only.
	 * @return the offset after it, or {@link Long#MAX_VALUE}
	 */
	public long end() {
		return this.end;
	}

	/** Ends the range after the last offset that was read. Consumer thread only. */
	public void endHere() {
		this.end = this.ledger.next();
	}

	/**
	 * Highest leader epoch of the records so far. Consumer thread only.
	 * @return the epoch, or -1 if unknown
	 */
	public int leaderEpoch() {
		return this.leaderEpoch;
	}

	/** The offsets of waiting records whose content was dropped from memory. */
	public DroppedOffsets dropped() {
		return this.dropped;
	}

	/** Records that may have crashed the last owner. */
	public Suspects suspects() {
		return this.ranges.suspects();
	}

	/** Marks a record as settled in the ledger, and frees its memory. */
	public void settled(Delivery delivery) {
		Tracking tracking = delivery.endTracking();
		if (tracking == Tracking.LEDGER) {
			this.ledger.settle(delivery.sequence);
		}
		uncount(delivery, tracking);
		// The consumer may be waiting for the watermark to advance before it adds
		// records.
		if (tracking == Tracking.LEDGER && this.ledger.isHead(delivery.sequence)
				&& (this.ledger.isFull() || this.memory.isSpent())) {
			this.headListener.run();
		}
	}

	/**
	 * Marks a released record as settled, so that it no longer holds this ledger's
	 * watermark. That is safe only if the ledger is never committed, or another range
	 * reads the record again.
	 * @param delivery ignored unless it was released
	 */
	public void forget(Delivery delivery) {
		if (delivery.state() == DeliveryState.RELEASED) {
			this.ledger.settle(delivery.sequence);
		}
	}

	/**
	 * Stops counting a record, and frees its memory. The ledger does not change, so a
	 * record that is only released stays unsettled, and Kafka delivers it again.
	 */
	public void released(Delivery delivery) {
		uncount(delivery, delivery.endTracking());
	}

	private void uncount(Delivery delivery, Tracking tracking) {
		if (tracking == Tracking.BACKLOG) {
			this.outstandingInBacklogs.decrementAndGet();
		}
		this.outstanding.decrementAndGet(counterOf(delivery));
		delivery.polled().clear();
	}

	/**
	 * Records whose dropped content must be fetched again now.
	 * @return a queue that any thread fills and the consumer thread empties
	 */
	public java.util.Queue<Delivery> refetchRequests() {
		return this.refetchRequests;
	}

	/** Counts the records that wait in memory for their scheduled time. */
	public AtomicInteger scheduled() {
		return this.scheduled;
	}

	/** Tracks the scheduled records that have just moved to the schedule topic. */
	public ScheduledMoves scheduledMoves() {
		return this.scheduledMoves;
	}

	public TopicPartition partition() {
		return this.partition;
	}

	public TopicRole role() {
		return this.role;
	}

	public PartitionLedger<Delivery> ledger() {
		return this.ledger;
	}

	/** Records of the partition that wait for a slot. */
	public PartitionTasks queues() {
		return this.queues;
	}

	/** Counts its records that newer ones have superseded. */
	public LongAdder superseded() {
		return this.superseded;
	}

	public RangeMemory memory() {
		return this.memory;
	}

	public RangeWindow window() {
		return this.window;
	}

	/**
	 * Number of records that are neither settled nor released. The ledger is updated
	 * before this number decreases.
	 */
	public int outstanding() {
		int sum = 0;
		for (int lane = 0; lane < this.outstanding.length(); lane++) {
			sum += this.outstanding.get(lane);
		}
		return sum;
	}

	/**
	 * Number of records in the lane with this index that are neither settled nor
	 * released.
	 */
	public int outstanding(int lane) {
		return this.outstanding.get(lane);
	}

	/** Number of the outstanding records that are unsettled in the ledger. */
	public int outstandingInLedger() {
		return outstanding() - this.outstandingInBacklogs.get();
	}

	private int counterOf(Delivery delivery) {
		int lane = delivery.context().index();
		return (lane >= 0) ? lane : this.outstanding.length() - 1;
	}

	/**
	 * Whether a handler may have been called with the record at an offset before this
	 * assignment, so that the record counts as redelivered.
	 */
	public boolean isBegunBefore(long offset) {
		return offset < this.begunBefore;
	}

	/**
	 * Whether an earlier owner may have called a handler with the record at an offset,
	 * even after its last commit.
	 */
	public boolean mayHaveRunBefore(long offset) {
		return isBegunBefore(offset) || offset < this.ranges.possiblyRunEnd();
	}

	long begunBefore() {
		return this.begunBefore;
	}

	/**
	 * Offset after the highest record that a handler was called with, in this or an
	 * earlier assignment.
	 */
	long begun() {
		return Math.max(this.begunBefore, this.ledger.endOf(Delivery::isBegun));
	}

	/**
	 * Drops the records that wait for a slot.
	 */
	public void close() {
		this.queues.close();
		backlogs().close();
	}

}
