package io.queuestarter.internal.engine.consumer.intake;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.PartitionLedger;

/**
 * The read state of one <em>range</em>, a span of a partition's offsets with its own
 * ledger. A partition has one range, unless {@code fresh-first} has left gaps. This class
 * does not poll. It tracks the consumer's position, keeps the polled records as
 * <em>pending</em>, and moves them into the ledger as far as the limits allow.
 * <em>Consumer thread only.</em>
 */
public final class RangeReader {

	/** A range flows for this long after a record has entered its ledger. */
	private static final long FLOWING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final PartitionRange range;

	private final IntakeCounts counts;

	private final PendingRecords pending = new PendingRecords();

	/** Offset after the last polled record, including offsets without records. */
	private long reached = -1;

	private boolean paused;

	/** When a pending record last entered the ledger, or null. */
	private @Nullable Long admittedNanos;

	/** Whether the range is fetched although a limit has paused it. */
	private boolean readsAhead;

	/** Whether the consumer's position belongs to this range. */
	private boolean isPositioned = true;

	/**
	 * Whether the pending records must wait, because older records of the partition go
	 * first.
	 */
	private boolean isHeld;

	/**
	 * Number of further records that the search for a crashing record allows to be
	 * dispatched. At 0 or below, no record enters the ledger.
	 */
	private long allowed = Long.MAX_VALUE;

	RangeReader(PartitionRange range, IntakeCounts counts) {
		this.range = range;
		this.counts = counts;
	}

	public PartitionRange range() {
		return this.range;
	}

	public TopicPartition id() {
		return this.range.partition();
	}

	/**
	 * Whether the records count towards the limits and priorities of the queue's buffer.
	 * Records of side and schedule topics do not.
	 */
	public boolean usesQueueBuffer() {
		return this.range.role().buffer() == TopicRole.Buffer.COMMON;
	}

	public PartitionLedger<Delivery> ledger() {
		return this.range.ledger();
	}

	public boolean isPositioned() {
		return this.isPositioned;
	}

	/**
	 * Notes that the consumer's position is elsewhere, so nothing may be fetched before
	 * {@link #seekToNext}.
	 */
	public void requireSeek() {
		this.isPositioned = false;
	}

	/**
	 * Seeks to the next record of the range. The seek includes the leader epoch, so that
	 * the consumer notices if the log was truncated below that offset.
	 */
	public void seekToNext(Consumer<?, ?> consumer) {
		int epoch = leaderEpoch();
		consumer.seek(id(), new OffsetAndMetadata(next(), (epoch >= 0) ? Optional.of(epoch) : Optional.empty(), ""));
		this.reached = -1;
		this.isPositioned = true;
	}

	/** The highest leader epoch of the polled records, or -1. */
	public int leaderEpoch() {
		ConsumerRecord<byte[], byte[]> last = this.pending.last();
		return Math.max(this.range.leaderEpoch(), (last != null) ? last.leaderEpoch().orElse(-1) : -1);
	}

	/**
	 * Adds polled records as pending. Records beyond the end of the range are left out,
	 * because they belong to another range.
	 */
	void add(List<ConsumerRecord<byte[], byte[]>> records, TimeSource time) {
		if (ledger().next() < 0 && !records.isEmpty()) {
			// Sets the first watermark, so that it is committed even if the records wait
			// for a long time.
			ledger().skipTo(records.get(0).offset());
		}
		long end = this.range.end();
		boolean isInside = records.isEmpty() || records.getLast().offset() < end;
		this.pending.add(isInside ? records : records.stream().filter((record) -> record.offset() < end).toList(),
				time);
	}

	/**
	 * The next record to enter the ledger, or null. It has no content if it was evicted
	 * from memory.
	 */
	public @Nullable ConsumerRecord<byte[], byte[]> nextPending() {
		return this.pending.next();
	}

	/** Time until the next record of a delayed topic may run, or 0. */
	public long nanosUntilDue(TimeSource time) {
		long nanos = this.pending.nanosUntilDue(this.range.role().delay(), time);
		// A second wait would make the records behind it late. So the copy moves on to
		// the partition that fits its remaining time.
		if (nanos > 0 && this.range.role().isSchedule() && this.pending.hasUnknownWait()) {
			return 0;
		}
		// If an operator has acted on a copy, no earlier one waits here. Scheduled
		// records would hold it up, so they are written to the schedule topic again.
		return (nanos > 0 && this.range.ranges().isHurried(Objects.requireNonNull(nextPending()))) ? 0 : nanos;
	}

	public PendingRecords pending() {
		return this.pending;
	}

	/** Whether the next record has to wait for memory, the window or the backlogs. */
	public boolean lacksRoom() {
		return this.range.window().isFull() || isOverBytes() || !this.range.backlogs().admitsRecords();
	}

	/** Whether the next record has to wait for memory. */
	boolean isOverBytes() {
		ConsumerRecord<byte[], byte[]> next = this.pending.next();
		return this.range.memory().isOverBytes() || (next != null && this.range.memory().isOverReserve(next));
	}

	/**
	 * Drops a pending record and all after it. Call it after the consumer has been moved
	 * back to that record.
	 */
	void dropFrom(ConsumerRecord<byte[], byte[]> record) {
		this.pending.dropFrom(record);
		this.reached = record.offset();
	}

	/** Lowest offset of the next poll, unless the log went back. */
	public long next() {
		ConsumerRecord<byte[], byte[]> last = this.pending.last();
		return (last != null) ? last.offset() + 1 : ledger().next();
	}

	/** Expected position of the next poll, or -1 if unknown. */
	public long expectedPosition() {
		return Math.max(next(), this.reached);
	}

	/** Whether all records of a gap were polled. */
	public boolean isAtEnd() {
		return expectedPosition() >= this.range.end();
	}

	void reached(long position) {
		if (this.isPositioned) {
			this.reached = Math.min(position, this.range.end());
			this.pending.reached(position);
		}
	}

	public boolean hasPending() {
		return !this.pending.isEmpty();
	}

	/**
	 * Whether the range is not paused and holds no records, so that flow control can
	 * ignore it until its next poll.
	 */
	boolean isIdle() {
		return !this.paused && this.pending.isEmpty() && ledger().tracked() == 0 && this.range.backlogs().isEmpty();
	}

	boolean isPaused() {
		return this.paused;
	}

	void setPaused(boolean paused) {
		this.paused = paused;
	}

	/** Whether it has just taken records, so that a limit will hold it only briefly. */
	boolean isFlowing(long nowNanos) {
		return this.admittedNanos != null && nowNanos - this.admittedNanos < FLOWING_NANOS;
	}

	boolean readsAhead() {
		return this.readsAhead;
	}

	void setReadsAhead(boolean isAhead) {
		this.readsAhead = isAhead;
	}

	/** Whether the range's own limits let it be fetched. */
	boolean wantsRecords() {
		return !this.paused || this.readsAhead;
	}

	public boolean isHeld() {
		return this.isHeld;
	}

	public void hold(boolean held) {
		this.isHeld = held;
	}

	void allow(long records) {
		this.allowed = records;
	}

	/**
	 * Whether the search for a record that crashes the process keeps the pending records
	 * out of the ledger.
	 */
	public boolean isHeldByCrashSearch() {
		return this.allowed <= 0;
	}

	/** Advances the watermark over settled records and offsets without records. */
	void advance() {
		ledger().advance();
		this.range.backlogs().advance();
		if (this.pending.isEmpty()) {
			ledger().skipTo(this.reached);
		}
	}

	/**
	 * Moves pending records to the ledger.
	 * @return the records to dispatch, without those that wait, move or are settled
	 */
	List<Delivery> admit(int maxRecords, LaneSorter lanes, TimeSource time) {
		long nowNanos = time.nanoTime();
		BacklogStrategy backlogs = this.range.backlogs();
		int before = this.pending.size();
		Admitted admitted = new Admitted(Math.min(maxRecords, before), lanes);
		while (admitted.toDispatch.size() < Math.min(maxRecords, this.allowed) && !this.isHeld
				&& !this.pending.isEmpty() && !lacksRoom() && nanosUntilDue(time) == 0) {
			Delivery delivery = backlogs.admit(this.range, this.pending.first(), admitted, nowNanos);
			if (delivery != null) {
				admitted.add(delivery);
			}
			this.pending.removeFirst();
		}
		if (this.pending.size() < before) {
			this.admittedNanos = nowNanos;
		}
		// Skips restored records, so that the first unsettled record is the head and its
		// settlement is signalled.
		ledger().advance();
		return admitted.finish();
	}

	/** Admits a record that was read again, and returns it if it must be dispatched. */
	List<Delivery> admitAgain(Delivery delivery, LaneSorter lanes) {
		Admitted admitted = new Admitted(1, lanes);
		admitted.add(delivery);
		return admitted.finish();
	}

	/**
	 * Whether an earlier owner has already called a handler with the record. If that call
	 * still continues after a handover, the record is counted later, and only if it runs
	 * here, too.
	 */
	private boolean isRedelivered(Delivery delivery) {
		if (delivery.isInBacklog()) {
			return this.range.backlogs().isInherited(delivery.offset());
		}
		if (!this.range.isBegunBefore(delivery.offset())) {
			return false;
		}
		AwaitedCalls awaited = this.range.ranges().awaitedCalls();
		if (awaited == null || !awaited.covers(delivery)) {
			return true;
		}
		awaited.beforeRepeat(delivery, () -> this.counts.admitted(1, 0));
		return false;
	}

	/** Reads the context of new records, applies the admission rules, and counts them. */
	private final class Admitted implements Function<ConsumerRecord<byte[], byte[]>, RecordContext> {

		private final List<Delivery> toDispatch;

		private final LaneSorter lanes;

		private int redelivered;

		private int otherZone;

		Admitted(int expected, LaneSorter lanes) {
			this.toDispatch = new ArrayList<>(expected);
			this.lanes = lanes;
		}

		@Override
		public RecordContext apply(ConsumerRecord<byte[], byte[]> record) {
			return this.lanes.contextOf(record, RangeReader.this.range.role());
		}

		void add(Delivery delivery) {
			if (this.lanes.admits(delivery)) {
				this.toDispatch.add(delivery);
			}
			if (delivery.state() != DeliveryState.SETTLED) {
				this.redelivered += isRedelivered(delivery) ? 1 : 0;
				this.otherZone += delivery.context().remote() ? 1 : 0;
			}
		}

		List<Delivery> finish() {
			RangeReader.this.allowed -= this.toDispatch.size();
			RangeReader.this.counts.admitted(this.redelivered, this.otherZone);
			return this.toDispatch;
		}

	}

}
