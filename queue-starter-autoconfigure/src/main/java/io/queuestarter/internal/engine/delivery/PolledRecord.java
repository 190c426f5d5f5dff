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
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The part of a {@link Delivery} that describes the polled record: its partition and
 * offset, origin, lane, tenant and content. The content is the {@code ConsumerRecord}. To
 * save memory, it can be dropped while the record waits, and is fetched from Kafka again
 * before the record runs. All other values stay available meanwhile.
 * <em>Thread-safe.</em>
 */
/*
 * The record counts against the byte limits of its partition and queue exactly while the
 * field "record" is set. So the thread that sets or clears that field also updates the
 * byte counts.
 */
public abstract class PolledRecord {

	@SuppressWarnings("rawtypes")
	private static final AtomicReferenceFieldUpdater<PolledRecord, @Nullable ConsumerRecord> RECORD = AtomicReferenceFieldUpdater
		.newUpdater(PolledRecord.class, ConsumerRecord.class, "record");

	private final PartitionRange range;

	private final TopicPartition source;

	private final @Nullable Origin copiedFrom;

	private final long offset;

	private final long timestamp;

	private final int size;

	private final RecordContext context;

	private final long admittedNanos;

	private final HeaderHistory history;

	private final boolean goesBeforeWaiting;

	private final boolean isMovedAside;

	/** Computed on first use; threads that race compute equal values. */
	private @Nullable Object orderKey;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	private Scope scope = Scope.LANE;

	/** Set once, before the delivery is dispatched. */
	private float cost;

	/** Consumer thread only. */
	private boolean isDeferrable;

	/** Set with the tenant. */
	private boolean waitsByTenant;

	/** Set before the first attempt starts. */
	private long startNumber;

	/** Set before the first attempt starts. */
	private long firstStartNanos;

	/** Volatile; set before the content is dropped. */
	private volatile boolean hadSchedule;

	/** Volatile; null once the record has ended, and while it is dropped. */
	private volatile @Nullable ConsumerRecord<byte[], byte[]> record;

	@GuardedBy("this")
	private @Nullable Runnable onRestore;

	PolledRecord(PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long admittedNanos) {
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

	/** Whether the record is settled, or was released unsettled. */
	public abstract boolean isEnded();

	/** Whether the record waits, and keeps no attempt that refers to its content. */
	abstract boolean isWaitingWithoutAttempt();

	/**
	 * Drops the content of a waiting record. Consumer thread only.
	 * @return {@code false} if the content is needed, or was dropped before
	 */
	public synchronized boolean drop() {
		ConsumerRecord<byte[], byte[]> content = this.record;
		if (content == null || !isWaitingWithoutAttempt()) {
			return false;
		}
		this.hadSchedule = Schedule.hasHeader(content);
		clear();
		if (isWaitingWithoutAttempt()) {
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
	public final void clear() {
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

	/**
	 * Sets the action that runs when the content is restored. Returns false, and sets
	 * nothing, if the content is not dropped.
	 */
	final synchronized boolean onRestore(Runnable action) {
		boolean isDropped = isDropped();
		if (isDropped) {
			this.onRestore = action;
		}
		return isDropped;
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
	 * The span of offsets that tracks the record, in the partition from which it was
	 * polled.
	 */
	public PartitionRange range() {
		return this.range;
	}

	/**
	 * The source partition that the record was sent to. Its order and pause apply even if
	 * the record waits in another topic.
	 */
	public TopicPartition source() {
		return this.source;
	}

	/** The position of the original in the source topic, or null if this is no copy. */
	public @Nullable Origin copiedFrom() {
		return this.copiedFrom;
	}

	/** Offset in the partition from which the record was polled. */
	public long offset() {
		return this.offset;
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
	 * What each attempt counts towards {@code dispatch.rate.cost}; 0 without that limit.
	 */
	public float cost() {
		return this.cost;
	}

	public void setCost(float cost) {
		this.cost = cost;
	}

	/**
	 * The key by which records are ordered. Call it before the content is dropped.
	 * @return the key within its source partition, or {@code null} if the content has
	 * gone before the first call
	 */
	public @Nullable Object orderKey() {
		ConsumerRecord<byte[], byte[]> current = record();
		if (this.orderKey == null && current != null) {
			this.orderKey = DeliveryOrder.keyOf(source(), current.key());
		}
		return this.orderKey;
	}

	/** Whether {@link #orderKey()} was asked for in time. */
	final boolean hasOrderKey() {
		return this.orderKey != null;
	}

	/**
	 * Queue in which the record waits for a slot.
	 * @return the queue, or {@code null} if this instance does not serve its lane
	 */
	public @Nullable TaskQueue<Delivery> queue() {
		return range().queues().of(this.context, this.history.attempts() > 0);
	}

	/** Lane and zone of the record. */
	public RecordContext context() {
		return this.context;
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

	/** Whether deferring its key would cover the record. Consumer thread only. */
	public boolean isDeferrable() {
		return this.isDeferrable;
	}

	public void setDeferrable(boolean isCovered) {
		this.isDeferrable = isCovered;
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

	/** Its narrowest scope. */
	public Scope scope() {
		return this.scope;
	}

	/**
	 * Tenant of the record.
	 * @return its name; empty if it has none
	 */
	public String tenant() {
		return this.scope.name();
	}

	/** Tenant of the record, or null if its lane has no header that names tenants. */
	public @Nullable String tenantOrNull() {
		return this.scope.tenant();
	}

	/**
	 * Tenant with whose records this one is dropped and fetched again.
	 * @return the tenant, or an empty text if tenants only share the slots
	 */
	public String waitingTenant() {
		return this.waitsByTenant ? tenant() : "";
	}

	final void startedFirst(long number, long nowNanos) {
		this.firstStartNanos = nowNanos;
		this.startNumber = number;
	}

	/**
	 * Orders the first starts in an ordered queue; 0 until an attempt has started.
	 */
	public long startNumber() {
		return this.startNumber;
	}

	/** When its first attempt began here. It is valid once an attempt has started. */
	public long firstStartNanos() {
		return this.firstStartNanos;
	}

	@Override
	public String toString() {
		return this.range.partition() + "@" + this.offset;
	}

}
