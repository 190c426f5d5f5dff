package io.queuestarter.internal.engine.delivery.range;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/**
 * Counts the bytes of the records that a range (a span of a partition's offsets, usually
 * the whole partition) holds in memory. They count against two budgets, that of the range
 * and that of the whole queue. While either is spent, further polled records must wait.
 * <em>Thread-safe.</em>
 */
public final class RangeMemory {

	/** Size of a record that each partition may always hold. */
	private static final int SMALL_BYTES = 16 * 1024;

	/**
	 * Heap that a header takes in addition to its key and value: objects and references.
	 */
	private static final int HEADER_BYTES = 120;

	private final ByteBudget queueBudget;

	private final ByteBudget rangeBudget;

	private final PartitionRange range;

	RangeMemory(PartitionRange range, ByteBudget queueBudget, ByteBudget rangeBudget) {
		this.range = range;
		this.queueBudget = queueBudget;
		this.rangeBudget = rangeBudget;
	}

	public void take(int bytes) {
		this.queueBudget.take(bytes);
		this.rangeBudget.take(bytes);
	}

	public void release(int bytes) {
		this.rangeBudget.release(bytes);
		this.queueBudget.release(bytes);
	}

	/**
	 * Lets held bytes count against the reserves instead of the limits, so that they keep
	 * no other record from being read. A negative number takes that back.
	 */
	public void moveToReserve(long bytes) {
		this.queueBudget.moveToReserve(bytes);
		this.rangeBudget.moveToReserve(bytes);
	}

	/** The budget of this range alone. */
	public ByteBudget bytes() {
		return this.rangeBudget;
	}

	/**
	 * Whether the byte limit of this range or of the queue is reached. A range without
	 * unsettled records always returns {@code false}, so that it can process a record
	 * larger than the limit.
	 */
	public boolean isOverBytes() {
		return isSpent() && this.range.outstanding() > 0;
	}

	/**
	 * Whether a record must wait even if its range holds no other record. Once the
	 * queue's limit is reached, large records must fit into a reserve that all partitions
	 * share. Paused partitions may not use the reserve.
	 */
	public boolean isOverReserve(ConsumerRecord<byte[], byte[]> record) {
		return this.queueBudget.isSpent() && (this.queueBudget.isReserveSpent() || this.range.queues().isPaused())
				&& sizeOf(record) > SMALL_BYTES;
	}

	/** The budget that this range shares with the others. */
	public ByteBudget queueBytes() {
		return this.queueBudget;
	}

	/** Notes in each spent budget that it keeps this range from being read. */
	public void noteBlocked() {
		if (this.queueBudget.isSpent()) {
			this.queueBudget.noteBlocked();
		}
		if (this.rangeBudget.isSpent()) {
			this.rangeBudget.noteBlocked();
		}
	}

	/** Whether further bytes would leave both budgets below their limits. */
	public boolean hasRoomFor(int bytes) {
		return this.rangeBudget.held() + bytes < this.rangeBudget.limit()
				&& this.queueBudget.held() + bytes < this.queueBudget.limit();
	}

	boolean isSpent() {
		return this.rangeBudget.isSpent() || this.queueBudget.isSpent();
	}

	/**
	 * Whether a byte limit is nearly reached.
	 */
	public boolean isNearlySpent() {
		return isSpent(RangeWindow.NEARLY_FULL);
	}

	boolean isSpent(double share) {
		return this.rangeBudget.isSpent(share) || this.queueBudget.isSpent(share);
	}

	/**
	 * Bytes of memory that a record takes.
	 */
	public static int sizeOf(ConsumerRecord<byte[], byte[]> record) {
		return (int) Math.min(bytesOf(record, HEADER_BYTES), Integer.MAX_VALUE);
	}

	/** Bytes of a record's key, value and headers, with an overhead for each header. */
	public static long bytesOf(ConsumerRecord<byte[], byte[]> record, int headerOverhead) {
		long size = Math.max(record.serializedKeySize(), 0) + (long) Math.max(record.serializedValueSize(), 0);
		// toArray() is cheap for records without headers.
		for (Header header : record.headers().toArray()) {
			size += headerOverhead + header.key().length();
			size += (header.value() != null) ? header.value().length : 0;
		}
		return size;
	}

}
