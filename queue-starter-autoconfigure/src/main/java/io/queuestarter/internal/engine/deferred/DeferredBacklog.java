package io.queuestarter.internal.engine.deferred;

import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;

/**
 * The unfinished records of one {@link DeferredKey deferred key}. The oldest are in
 * memory, and the others wait in the log, from the <em>cursor</em> to the last offset at
 * which the partition's reader has <em>passed</em> one. <em>Consumer thread only</em>,
 * except where a method says otherwise.
 */
public final class DeferredBacklog implements BacklogStrategy.Backlog {

	/** Heap that a record takes besides its content. */
	private static final int RECORD_BYTES = 300;

	private final PartitionRange range;

	private final long digest;

	/** The records in memory, by offset. Other threads may read them. */
	private final Deque<Delivery> inMemory = new ConcurrentLinkedDeque<>();

	private final AwaitedBacklog awaited = new AwaitedBacklog();

	/** Each record of the key before this offset is finished or in memory. */
	private long cursor;

	private long last;

	/** Roughly the number of records in the log. */
	private long inLog;

	/** Volatile; that number at the last advance, for other threads. */
	private volatile long shownInLog;

	/** Volatile; number of records that have finished since the key was deferred. */
	private volatile long finished;

	private long bytes;

	/** Volatile; no unfinished record lies before this offset. */
	private volatile long from;

	/** The offset at which a former owner has left the key, or -1. */
	private final long inheritedFrom;

	/** The former owner's count covers the offsets before this one. */
	private final long inheritedEnd;

	/** Up to so many of the records in the log may have been deleted. */
	private long inDoubt;

	/** Waits for the end of that doubt. */
	private @Nullable LostRecords losses;

	private boolean isUntried;

	/** The value of the table's counter when the key last had its turn to be read. */
	long turn;

	/** Creates the backlog of a key whose records have all been read so far. */
	DeferredBacklog(PartitionRange range, long digest, List<Delivery> unfinished) {
		this.range = range;
		this.digest = digest;
		this.cursor = range.ledger().next();
		this.last = -1;
		this.inheritedFrom = -1;
		this.inheritedEnd = -1;
		unfinished.forEach(this::add);
		this.from = unfinished.get(0).offset();
	}

	/**
	 * Continues the backlog of a former owner, which may reach up to the start of the
	 * range.
	 */
	DeferredBacklog(PartitionRange range, DeferredKey stored) {
		this.range = range;
		this.digest = stored.digest();
		this.cursor = stored.from();
		this.last = range.ledger().next() - 1;
		this.inLog = stored.records();
		this.from = stored.from();
		this.inheritedFrom = stored.from();
		this.inheritedEnd = range.ledger().knownEnd();
		this.isUntried = true;
		this.awaited.awaitUpTo(this.last);
	}

	@Override
	public long digest() {
		return this.digest;
	}

	@Override
	public long from() {
		return this.from;
	}

	/** The offset from which the log must be read for it. */
	public long cursor() {
		return this.cursor;
	}

	/** Whether records may wait in the log. */
	public boolean hasRecordsInLog() {
		return this.cursor <= this.last;
	}

	/** Roughly the number of records that wait in the log. */
	public long recordsInLog() {
		return this.inLog;
	}

	/**
	 * Whether its records in memory take less than so many bytes. One record always fits.
	 */
	public boolean isBelow(long maxBytes) {
		return (this.bytes == 0 || this.bytes < maxBytes) && !this.range.memory().queueBytes().isReserveSpent();
	}

	@Override
	public @Nullable Delivery first() {
		return this.inMemory.peekFirst();
	}

	/**
	 * Whether a former owner may have run a record, and failed or crashed on it.
	 * Thread-safe.
	 */
	boolean isInherited(long offset) {
		return offset == this.inheritedFrom;
	}

	/**
	 * Whether it comes from a former owner, and its first record here is still to be
	 * tried.
	 */
	boolean isUntried() {
		return this.isUntried;
	}

	/**
	 * Notes a record that the partition's reader has met.
	 * @param isNew whether no former owner has counted it
	 * @return whether it is the next record of the key, and no held record goes first
	 */
	boolean pass(long offset, boolean isNew) {
		boolean isNext = !hasRecordsInLog();
		this.cursor = isNext ? offset : this.cursor;
		this.last = offset;
		this.inLog += isNew ? 1 : 0;
		this.awaited.awaitUpTo(offset);
		return isNext && this.awaited.isEmpty();
	}

	/** Notes that the log has no further record of the key before an offset. */
	public void skipTo(long offset) {
		this.cursor = Math.max(this.cursor, Math.min(offset, this.range.ledger().next()));
	}

	/**
	 * Notes that retention has deleted offsets. Each deleted offset may have held one of
	 * the key's records, and so may each that is left. So the loss is known exactly only
	 * when the key has caught up, from the number of records that are still missing.
	 * @return the change of the count
	 */
	LostRecords.Count lose(long from, long logStart, LostRecords losses) {
		long end = Math.max(this.last + 1, this.inheritedEnd);
		long deleted = Math.min(logStart, end) - Math.max(from, this.cursor);
		if (deleted <= 0) {
			return LostRecords.Count.NONE;
		}
		long before = this.inDoubt;
		long most = Math.min(this.inLog, before + deleted);
		long sure = Math.max(0, Math.min(most, this.inLog - (end - this.cursor - deleted)));
		this.inLog -= sure;
		this.inDoubt = most - sure;
		this.losses = losses;
		skipTo((from <= this.cursor) ? logStart : this.cursor);
		return new LostRecords.Count(sure, this.inDoubt - before);
	}

	/** Adds the next record of the key, which has just been read. */
	void addNext(Delivery delivery) {
		this.awaited.dispatchBefore(delivery.offset());
		add(delivery);
		this.cursor = delivery.offset() + 1;
		this.inLog = Math.max(0, this.inLog - 1);
	}

	private void add(Delivery delivery) {
		this.inMemory.addLast(delivery);
		this.bytes += bytesOf(delivery);
	}

	private static long bytesOf(Delivery delivery) {
		return (long) delivery.size() + RECORD_BYTES;
	}

	/**
	 * Forgets the newest records in memory, as far as they only wait for their key. They
	 * leave the dispatcher first, because ending a record there could start a later one.
	 */
	public void returnFollowersToLog() {
		List<Delivery> records = List.copyOf(this.inMemory);
		int count = records.isEmpty() ? 0 : this.awaited.withdrawFollowers(records);
		for (int left = count; left > 0; left--) {
			Delivery follower = this.inMemory.removeLast();
			this.bytes -= bytesOf(follower);
			this.cursor = follower.offset();
			this.last = Math.max(this.last, follower.offset());
			follower.release();
		}
		this.inLog += count;
	}

	/** Covers all records from an offset on that the reader has not reached yet. */
	void lowerTo(long offset) {
		this.cursor = Math.min(this.cursor, offset);
		this.from = Math.min(this.from, offset);
	}

	/**
	 * Moves {@link #from()} past the settled records. A released record stays unfinished.
	 */
	void advance() {
		Delivery first = first();
		int ended = 0;
		while (first != null && first.isEnded() && first.state() != DeliveryState.RELEASED) {
			this.bytes -= bytesOf(this.inMemory.removeFirst());
			this.isUntried = false;
			ended++;
			first = first();
		}
		this.isUntried &= (first == null) || !(first.hasFailed() || first.state() == DeliveryState.WAITING);
		if (!hasRecordsInLog() && this.range.ledger().restoredRangesAhead() == 0) {
			if (this.losses != null && this.inDoubt > 0) {
				this.losses.recounted(this.range.partition(), Math.min(this.inLog, this.inDoubt), this.inDoubt);
				this.inDoubt = 0;
			}
			// Compaction may have deleted records that were counted.
			this.inLog = 0;
			this.awaited.dispatchAll();
		}
		this.from = (first != null) ? first.offset() : this.cursor;
		this.shownInLog = this.inLog;
		this.finished = finished() + ended;
	}

	@Override
	public long shownInLog() {
		return this.shownInLog;
	}

	@Override
	public long finished() {
		return this.finished;
	}

	/** Whether all records that the reader has passed are finished. */
	boolean isEmpty() {
		return this.inMemory.isEmpty() && !hasRecordsInLog();
	}

	DeferredKey stored() {
		return new DeferredKey(this.digest, this.from, recordsInLog() + this.inMemory.size());
	}

	/** Visits the records in memory that are not settled. Thread-safe. */
	void forEachOutstanding(Consumer<? super Delivery> visitor) {
		for (Delivery delivery : this.inMemory) {
			if (!delivery.isEnded() || delivery.state() == DeliveryState.RELEASED) {
				visitor.accept(delivery);
			}
		}
	}

	/** The scheduled and merged records that wait for this backlog. Thread-safe. */
	AwaitedBacklog awaited() {
		return this.awaited;
	}

}
