package io.queuestarter.delivery;

import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The place of a record in its partition, and its content. While the record waits for its
 * first attempt, the content can be dropped and fetched again. <em>Thread-safe.</em>
 */
/*
 * The byte budgets include the record exactly while its content is set. Whoever sets or
 * clears that field changes the budgets.
 */
public abstract class PolledRecord {

	@SuppressWarnings("rawtypes")
	private static final AtomicReferenceFieldUpdater<PolledRecord, @Nullable ConsumerRecord> RECORD = AtomicReferenceFieldUpdater
		.newUpdater(PolledRecord.class, ConsumerRecord.class, "record");

	private final Assignment assignment;

	private final TopicPartition source;

	private final long offset;

	private final long timestamp;

	private final int size;

	/** Volatile; null once the record has ended, and while it is dropped. */
	private volatile @Nullable ConsumerRecord<byte[], byte[]> record;

	@GuardedBy("this")
	private @Nullable Runnable onRestore;

	PolledRecord(Assignment assignment, ConsumerRecord<byte[], byte[]> record, int size) {
		this.assignment = assignment;
		this.source = assignment.stage().isOwn()
				? new TopicPartition(assignment.stage().source(), Origin.written(record).partition())
				: assignment.partition();
		this.offset = record.offset();
		this.timestamp = record.timestamp();
		this.size = size;
		this.record = record;
	}

	/**
	 * Whether the record has reached a final state.
	 * @return {@code true} if it is settled or released
	 */
	public abstract boolean isEnded();

	/** Whether the record waits, and has not had an attempt in this assignment. */
	abstract boolean isUntouched();

	/**
	 * Drops the content. Consumer thread only.
	 * @return {@code false} if it is needed, or was dropped before
	 */
	public synchronized boolean drop() {
		ConsumerRecord<byte[], byte[]> content = this.record;
		if (content == null || !isUntouched()) {
			return false;
		}
		clear();
		if (isUntouched()) {
			return true;
		}
		// An attempt has started meanwhile.
		restore(content);
		return false;
	}

	final void clear() {
		if (RECORD.getAndSet(this, null) != null) {
			this.assignment.release(this.size);
		}
	}

	/**
	 * Sets the content again, unless the record has it or has ended.
	 * @param content the record as it was polled
	 */
	public void restore(ConsumerRecord<byte[], byte[]> content) {
		this.assignment.take(this.size);
		if (!RECORD.compareAndSet(this, null, content)) {
			this.assignment.release(this.size);
		}
		else if (isEnded()) {
			clear();
		}
		Runnable action;
		synchronized (this) {
			action = this.onRestore;
			this.onRestore = null;
		}
		if (action != null) {
			action.run();
		}
	}

	/** Sets what happens when the content is back. Returns false if it is not dropped. */
	final synchronized boolean onRestore(Runnable action) {
		boolean isDropped = isDropped();
		if (isDropped) {
			this.onRestore = action;
		}
		return isDropped;
	}

	/**
	 * Whether the content must be fetched before the record can run.
	 * @return {@code false} also if the record has ended
	 */
	public boolean isDropped() {
		return this.record == null && !isEnded();
	}

	/**
	 * The record as polled.
	 * @return the record, or {@code null} if it is dropped, settled or released
	 */
	public @Nullable ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	/**
	 * The partition assignment that the record belongs to.
	 * @return the assignment
	 */
	public Assignment assignment() {
		return this.assignment;
	}

	/**
	 * The partition whose order and pause apply, wherever the record waits.
	 * @return the partition that the record was sent to
	 */
	public TopicPartition source() {
		return this.source;
	}

	/**
	 * Offset of the record.
	 * @return the offset
	 */
	public long offset() {
		return this.offset;
	}

	/**
	 * Timestamp of the record.
	 * @return milliseconds since 1970
	 */
	public long timestamp() {
		return this.timestamp;
	}

	/**
	 * Size of the record.
	 * @return the size in bytes
	 */
	public int size() {
		return this.size;
	}

	@Override
	public String toString() {
		return this.assignment.partition() + "@" + this.offset;
	}

}
