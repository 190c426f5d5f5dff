package io.queuestarter.internal.engine.deferred;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;

/**
 * A backlog that has left the window. Its oldest records are in memory. The others wait
 * in the log, from the <em>cursor</em> to the last offset at which the partition's reader
 * has <em>passed</em> one. This class keeps those positions. <em>Consumer thread
 * only</em>, except where a method says otherwise.
 */
public abstract sealed class BacklogInLog implements BacklogStrategy.Backlog permits DeferredBacklog, PartyBacklog {

	/** Heap that a record takes besides its content. */
	static final int RECORD_BYTES = 300;

	final PartitionRange range;

	private final long digest;

	/** Each of its records before this offset is finished or in memory. */
	private long cursor;

	private long last;

	/** Roughly the number of records in the log. */
	private long inLog;

	/** Volatile; that number and those that are read ahead, for other threads. */
	private volatile long shownInLog;

	/** Volatile; the offset after its records at the last advance. */
	private volatile long shownEnd;

	/** Volatile; number of records that have finished since it left the window. */
	private volatile long finished;

	/** Volatile; no unfinished record lies before this offset. */
	private volatile long from;

	/** Volatile; see {@link #firstInLog()}. */
	private volatile long firstInLog;

	/** The former owner's count covers the offsets before this one. */
	private final long inheritedEnd;

	/** Up to so many of the records in the log may have been deleted. */
	private long inDoubt;

	/** Waits for the end of that doubt. */
	private @Nullable LostRecords losses;

	/** The value of the table's counter when it last had its turn to be read. */
	long turn;

	/** Creates a backlog whose records have all been read so far. */
	BacklogInLog(PartitionRange range, long digest, long from) {
		this.range = range;
		this.digest = digest;
		this.cursor = range.ledger().next();
		this.last = -1;
		this.inheritedEnd = -1;
		this.from = from;
	}

	/**
	 * Continues the backlog of a former owner, which may reach up to the start of the
	 * range.
	 * @param end it has no record from this offset on
	 */
	BacklogInLog(PartitionRange range, DeferredKey stored, long end) {
		this.range = range;
		this.digest = stored.digest();
		this.cursor = stored.from();
		this.last = Math.min(range.ledger().next(), end) - 1;
		this.inLog = stored.records();
		this.shownInLog = stored.records();
		this.from = stored.from();
		this.inheritedEnd = Math.min(range.ledger().knownEnd(), end);
	}

	@Override
	public long digest() {
		return this.digest;
	}

	@Override
	public long from() {
		return this.from;
	}

	@Override
	public long shownInLog() {
		return this.shownInLog;
	}

	@Override
	public long shownEnd() {
		return this.shownEnd;
	}

	@Override
	public long finished() {
		return this.finished;
	}

	/** The offset from which the log must be read for it. */
	public long cursor() {
		return this.cursor;
	}

	/** The last offset at which it may have a record in the log. */
	long last() {
		return this.last;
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
	 * Notes a record that the partition's reader has met, and settles it in the ledger.
	 * @return whether it is the next record of the backlog
	 */
	boolean pass(long offset) {
		boolean isNext = !hasRecordsInLog();
		// A former owner has counted the records that it knew.
		this.inLog += (offset >= this.range.ledger().knownEnd()) ? 1 : 0;
		this.range.ledger().appendSettled(offset);
		this.cursor = isNext ? offset : this.cursor;
		this.last = offset;
		show();
		return isNext;
	}

	/** Notes that its next record has come into memory. */
	void taken(long offset) {
		this.cursor = offset + 1;
		this.inLog = Math.max(0, this.inLog - 1);
		show();
	}

	/** Notes that a record beyond the cursor has come into memory. */
	void takenOutOfTurn() {
		this.inLog = Math.max(0, this.inLog - 1);
	}

	/** Notes that a record has left the memory unfinished, and must be read again. */
	void returned(long offset) {
		this.inLog++;
		expect(offset, offset);
	}

	/** Notes that the log may have its records from one offset to another. */
	void expect(long first, long last) {
		this.cursor = hasRecordsInLog() ? Math.min(this.cursor, first) : first;
		this.last = Math.max(this.last, last);
		show();
	}

	/** Counts a record in the log that a party has passed on. */
	void passedOn() {
		this.inLog++;
		show();
	}

	/** Whether a party has yet to pass on its next record. */
	boolean awaitsParty() {
		return false;
	}

	/** Whether its records are known to run, and not only as trials or retries. */
	boolean isRunning() {
		return false;
	}

	/** Number of records that were read again, and are not dispatched yet. */
	int readAhead() {
		return 0;
	}

	/** Publishes the count after each change, because a snapshot may come at any time. */
	void show() {
		this.shownInLog = this.inLog + readAhead();
		this.firstInLog = (readAhead() > 0 || hasRecordsInLog()) ? firstUndispatched()
				: isReadToEnd() ? Long.MAX_VALUE : this.range.ledger().next();
	}

	/** The offset of the next record that it will dispatch, or a lower one. */
	long firstUndispatched() {
		return this.cursor;
	}

	/** That offset, or a very high one if it knows of no such record. Thread-safe. */
	long firstInLog() {
		return this.firstInLog;
	}

	/** Notes that the log has no further record of it before an offset. */
	public void skipTo(long offset) {
		this.cursor = Math.max(this.cursor, Math.min(offset, this.range.ledger().next()));
		show();
	}

	/**
	 * Notes that retention has deleted offsets. Each deleted offset may have held one of
	 * its records, and so may each that is left. So the loss is known exactly only when
	 * it has caught up, from the number of records that are still missing.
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

	/** Covers all records from an offset on that the reader has not reached yet. */
	void lowerTo(long offset) {
		this.cursor = Math.min(this.cursor, offset);
		this.from = Math.min(this.from, offset);
	}

	/**
	 * Whether the log has none of its records, also not where a former owner has read.
	 */
	boolean isReadToEnd() {
		return !hasRecordsInLog() && this.range.ledger().restoredRangesAhead() == 0;
	}

	/**
	 * Ends an advance.
	 * @param lowestInMemory the lowest unfinished offset in memory, or a very high one
	 * @param ended number of records that have finished since the last call
	 */
	void advanced(long lowestInMemory, int ended) {
		if (isReadToEnd()) {
			if (this.losses != null && this.inDoubt > 0) {
				this.losses.recounted(this.range.partition(), Math.min(this.inLog, this.inDoubt), this.inDoubt);
				this.inDoubt = 0;
			}
			// Compaction may have deleted records that were counted.
			this.inLog = 0;
		}
		this.from = Math.min(lowestInMemory, this.cursor);
		show();
		this.shownEnd = Math.max(this.range.ledger().next(), this.inheritedEnd);
		this.finished = finished() + ended;
	}

	/**
	 * Moves {@link #from()} past the settled records. A released record stays unfinished.
	 */
	abstract void advance();

	/**
	 * Whether it has a record at an offset that waits for no earlier one. Thread-safe.
	 */
	abstract boolean hasTurn(long offset);

	/** Whether it may have an unfinished record at an offset that could start now. */
	abstract boolean mayHold(long offset);

	/** Whether all records that the reader has passed are finished. */
	abstract boolean isEmpty();

	/** Its entry in the commit. */
	abstract DeferredKey stored();

	/**
	 * Whether a former owner may have run a record, and failed or crashed on it.
	 * Thread-safe.
	 */
	abstract boolean isInherited(long offset);

	/**
	 * Whether it comes from a former owner, and its first record here is still to be
	 * tried.
	 */
	abstract boolean isUntried();

	/** The records in memory, by offset. Thread-safe. */
	abstract Iterable<Delivery> inMemory();

}
