package io.queuestarter.internal.engine.delivery;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.PartialOutage;

/**
 * What is known of a record once it is polled: place, origin, lane and content. While the
 * record waits for its first attempt, the content can be dropped and fetched again.
 * <em>Thread-safe.</em>
 */
/*
 * The byte budgets include the record exactly while its content is set. Whoever sets or
 * clears that field changes the budgets.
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

	/** Computed on first use; threads that race compute equal values. */
	private @Nullable Object orderKey;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	private @Nullable String tenant;

	/** Set with the tenant. */
	private boolean isTenantApart;

	/** Set before the first attempt starts. */
	private long startNumber;

	/** Set at the same time. */
	private long tenantStartNumber;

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
		this.context = context;
		this.admittedNanos = admittedNanos;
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

	public final void clear() {
		if (RECORD.getAndSet(this, null) != null) {
			this.range.memory().release(this.size);
		}
	}

	/**
	 * Sets the content again, unless the record has it or has ended.
	 * @param content the record as it was polled
	 */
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

	/** Sets what happens when the content is back. Returns false if it is not dropped. */
	final synchronized boolean onRestore(Runnable action) {
		boolean isDropped = isDropped();
		if (isDropped) {
			this.onRestore = action;
		}
		return isDropped;
	}

	/**
	 * Whether an action waits for the content.
	 * @return {@code true} if a further one would replace it
	 */
	public synchronized boolean isAwaited() {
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
	 * The partition assignment that the record belongs to.
	 * @return the assignment
	 */
	public PartitionRange range() {
		return this.range;
	}

	/**
	 * The partition whose order and pause apply, wherever the record waits.
	 * @return the partition that the record was sent to
	 */
	public TopicPartition source() {
		return this.source;
	}

	/** Its place in the source topic, if it is a copy. */
	public @Nullable Origin copiedFrom() {
		return this.copiedFrom;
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

	/**
	 * The key by which records are ordered. Call it before the content is dropped.
	 * @return the key within its source partition, or {@code null} if the record has none
	 */
	public @Nullable Object orderKey() {
		ConsumerRecord<byte[], byte[]> current = record();
		if (this.orderKey == null && current != null) {
			this.orderKey = DeliveryOrder.keyOf(source(), current.key());
		}
		return this.orderKey;
	}

	/**
	 * Queue in which the record waits for a slot.
	 * @return the queue, or {@code null} if this instance does not serve its lane
	 */
	public @Nullable TaskQueue<Delivery> queue() {
		return range().queues().of(this.context, this.history.attempts() > 0);
	}

	/**
	 * Lane and zone of the record.
	 * @return the context
	 */
	public RecordContext context() {
		return this.context;
	}

	/**
	 * Earlier attempts and merges of the record.
	 * @return its history
	 */
	public HeaderHistory history() {
		return this.history;
	}

	/**
	 * When the record was polled, in {@link TimeSource#nanoTime()}.
	 * @return the nanoseconds
	 */
	public long admittedNanos() {
		return this.admittedNanos;
	}

	/**
	 * Sets the tenant. Must be called before the record is dispatched.
	 * @param name its name
	 * @param isApart whether the tenant also decides where the record waits
	 */
	public void tenant(String name, boolean isApart) {
		this.isTenantApart = isApart;
		this.tenant = Digests.ifLong(name);
	}

	/**
	 * Tenant of the record.
	 * @return its name; empty if it has none
	 */
	public String tenant() {
		return Objects.requireNonNullElse(this.tenant, "");
	}

	/**
	 * The same if its lane has tenants.
	 * @return the tenant, or {@code null} if the lane has no such header
	 */
	public @Nullable String tenantOrNull() {
		return this.tenant;
	}

	/**
	 * Tenant with whose records this one is dropped and fetched again.
	 * @return the tenant, or an empty text if tenants only share the slots
	 */
	public String waitingTenant() {
		return this.isTenantApart ? tenant() : "";
	}

	final void numberStart(PartialOutage outage) {
		this.startNumber = outage.ofAll().started();
		this.tenantStartNumber = (this.tenant != null) ? outage.of(this.tenant).started() : 0;
	}

	/**
	 * Place of the first attempt among those of its circuit breaker.
	 * @return the number; valid once an attempt has started
	 */
	public long startNumber() {
		return this.startNumber;
	}

	/**
	 * The same among those of its tenant.
	 * @return the number, or 0 without tenants
	 */
	public long tenantStartNumber() {
		return this.tenantStartNumber;
	}

	@Override
	public String toString() {
		return this.range.partition() + "@" + this.offset;
	}

}
