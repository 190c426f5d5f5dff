package io.queuestarter.internal.engine.delivery;

import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.headers.BeforeWaiting;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The record of a {@link Delivery} as it was polled: its position, origin, scope and
 * content. The content is the {@code ConsumerRecord}. To save memory, it can be dropped
 * while the record waits, and is fetched from Kafka again before the record runs. All
 * other values stay available meanwhile. <em>Thread-safe.</em>
 */
/*
 * The record counts against the byte limits of its partition and queue exactly while the
 * field "record" is set. So the thread that sets or clears that field also updates the
 * byte counts.
 */
public final class PolledRecord {

	@SuppressWarnings("rawtypes")
	private static final AtomicReferenceFieldUpdater<PolledRecord, @Nullable ConsumerRecord> RECORD = AtomicReferenceFieldUpdater
		.newUpdater(PolledRecord.class, ConsumerRecord.class, "record");

	private final Delivery delivery;

	final PartitionRange range;

	final TopicPartition source;

	private final @Nullable Origin copiedFrom;

	final long offset;

	private final long timestamp;

	private final int size;

	final RecordContext context;

	private final long admittedNanos;

	private final HeaderHistory history;

	private final boolean goesBeforeWaiting;

	private final boolean isMovedAside;

	/** Computed on first use; threads that race compute equal values. */
	private @Nullable Object orderKey;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	Scope scope = Scope.LANE;

	/** Set once, before the delivery is dispatched. */
	private float cost;

	/** Set with the tenant. */
	private boolean waitsByTenant;

	/** Volatile; set before the content is dropped. */
	private volatile boolean hadSchedule;

	/** Volatile; null once the record has ended, and while it is dropped. */
	private volatile @Nullable ConsumerRecord<byte[], byte[]> record;

	@GuardedBy("this")
	private @Nullable Runnable onRestore;

	PolledRecord(Delivery delivery, PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context,
			int size, long admittedNanos) {
		this.delivery = delivery;
		this.range = range;
		this.copiedFrom = range.role().copiedFrom(record);
		this.source = (this.copiedFrom != null) ? new TopicPartition(range.role().source(), this.copiedFrom.partition())
				: range.partition();
		this.history = range.role().history(record);
		this.goesBeforeWaiting = this.history.merges() > 0 && BeforeWaiting.isOn(record);
		this.isMovedAside = range.role().holdsCopies() && !range.role().isMerge() && this.history.merges() == 0
				&& (this.history.attempts() > 0 || !Schedule.hasHeader(record));
		this.context = context;
		this.admittedNanos = admittedNanos;
		this.offset = record.offset();
		this.timestamp = record.timestamp();
		this.size = size;
		this.record = record;
	}

	/**
	 * Drops the content of a waiting record. Consumer thread only.
	 * @return {@code false} if the content is needed, or was dropped before
	 */
	public synchronized boolean drop() {
		ConsumerRecord<byte[], byte[]> content = this.record;
		if (content == null || !this.delivery.isWaitingWithoutAttempt()) {
			return false;
		}
		this.hadSchedule = Schedule.hasHeader(content);
		clear();
		if (this.delivery.isWaitingWithoutAttempt()) {
			return true;
		}
		// An attempt has started meanwhile.
		restore(content);
		return false;
	}

	/** Whether its content was dropped, and had a schedule header. */
	public boolean hadSchedule() {
		return this.hadSchedule;
	}

	/** Removes the content in any state, and frees its bytes. */
	public void clear() {
		if (RECORD.getAndSet(this, null) != null) {
			this.range.memory().release(this.size);
		}
	}

	/** Sets the content again, unless the record has it or has ended. */
	public void restore(ConsumerRecord<byte[], byte[]> content) {
		this.range.memory().take(this.size);
		if (!RECORD.compareAndSet(this, null, content)) {
			this.range.memory().release(this.size);
		}
		else if (this.delivery.isEnded()) {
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

	/**
	 * Sets the action that runs when the content is restored. Returns false, and sets
	 * nothing, if the content is not dropped.
	 */
	private synchronized boolean onRestore(Runnable action) {
		boolean isDropped = isDropped();
		if (isDropped) {
			this.onRestore = action;
		}
		return isDropped;
	}

	/**
	 * Fetches a dropped record for an action that needs its content.
	 * @param action runs when the content is back
	 * @return {@code false} if the record is not dropped; the action does not run then
	 */
	public boolean refetchThen(Runnable action) {
		return onRestore(action) && this.range.refetchRequests().add(this.delivery);
	}

	/** Whether an action waits for the content. A second action would replace it. */
	public synchronized boolean hasRestoreAction() {
		return this.onRestore != null;
	}

	/**
	 * Whether the content must be fetched before the record can run.
	 * @return {@code false} also if the record has ended
	 */
	public boolean isDropped() {
		return this.record == null && !this.delivery.isEnded();
	}

	@Nullable ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	/** The position of the original in the source topic, or null if this is no copy. */
	public @Nullable Origin copiedFrom() {
		return this.copiedFrom;
	}

	/** Timestamp of the record, in milliseconds since 1970. */
	public long timestamp() {
		return this.timestamp;
	}

	/** Offset of the record, or of its original, in the source partition. */
	public long sourceOffset() {
		return (this.copiedFrom != null) ? this.copiedFrom.offset() : this.offset;
	}

	/** Timestamp of the record, or of its original, in the source partition. */
	public long sourceTimestamp() {
		return (this.copiedFrom != null) ? this.copiedFrom.timestamp() : this.timestamp;
	}

	/** Bytes of memory that the content takes. */
	public int size() {
		return this.size;
	}

	/**
	 * The key by which records are ordered. Call it before the content is dropped.
	 * @return the key within its source partition, or {@code null} if the content has
	 * gone before the first call
	 */
	public @Nullable Object orderKey() {
		ConsumerRecord<byte[], byte[]> current = record();
		if (this.orderKey == null && current != null) {
			this.orderKey = DeliveryOrder.keyOf(this.source, current.key());
		}
		return this.orderKey;
	}

	/** Whether {@link #orderKey()} was asked for in time. */
	boolean hasOrderKey() {
		return this.orderKey != null;
	}

	/** Earlier attempts and merges of the record. */
	public HeaderHistory history() {
		return this.history;
	}

	/**
	 * Whether it is a merged dead letter that runs before the waiting records of its key.
	 */
	public boolean goesBeforeWaiting() {
		return this.goesBeforeWaiting;
	}

	/**
	 * Whether it has left its source as a retry or as part of a backlog. Only a queue
	 * without ordering does that, but one with ordering may inherit such copies.
	 */
	public boolean isMovedAside() {
		return this.isMovedAside;
	}

	/** When the record was polled, in {@link TimeSource#nanoTime()}. */
	public long admittedNanos() {
		return this.admittedNanos;
	}

	/**
	 * Sets the tenant. Must be called before the record is dispatched.
	 * @param waitsByTenant whether the records of each tenant are dropped and fetched
	 * again separately; otherwise tenants only share the slots
	 */
	public void tenant(String name, boolean waitsByTenant) {
		this.waitsByTenant = waitsByTenant;
		this.scope = new Scope(this.scope.key(), Digests.ifLong(name));
	}

	/** Sets the circuit key. Must be called before the record is dispatched. */
	public void circuitKey(@Nullable String key) {
		if (key != null) {
			this.scope = new Scope(key, this.scope.tenant());
		}
	}

	/**
	 * Tenant with whose records this one is dropped and fetched again.
	 * @return the tenant, or an empty text if tenants only share the slots
	 */
	public String waitingTenant() {
		return this.waitsByTenant ? this.scope.name() : "";
	}

	/**
	 * What each attempt counts towards {@code dispatch.rate.cost}; 0 without that limit.
	 */
	public float cost() {
		return this.cost;
	}

	public void setCost(float cost) {
		this.cost = cost;
	}

}
