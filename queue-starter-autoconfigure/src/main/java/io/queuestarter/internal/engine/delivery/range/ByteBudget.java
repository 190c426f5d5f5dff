package io.queuestarter.internal.engine.delivery.range;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the bytes held for unsettled records. The last record may exceed the limit, so
 * records larger than the limit are processed too. <em>Thread-safe.</em>
 */
public final class ByteBudget {

	/**
	 * The number of bytes by which the limit may be exceeded, so that each partition
	 * without unsettled records can still take one record. Records that are stuck in one
	 * partition then do not stop another. The reserve does not grow with the number of
	 * partitions.
	 */
	private static final long RESERVE = 32L * 1024 * 1024;

	/**
	 * Small records must free this much before the listener hears of it. Otherwise each
	 * would wake the consumer, which would add a single record.
	 */
	private static final long STEP = 256 * 1024;

	private final long limit;

	/** This budget's share of the heap: a second limit, which may change. */
	private final LongSupplier heapShare;

	private final Runnable belowLimitListener;

	private final AtomicLong held = new AtomicLong();

	/** The held bytes that count against the reserve instead of the limit. */
	private final AtomicLong inReserve = new AtomicLong();

	private final AtomicLong blocks = new AtomicLong();

	/**
	 * Creates a budget.
	 * @param belowLimitListener called when the bytes held fall below the limit; runs on
	 * the releasing thread and must not block
	 */
	public ByteBudget(long limit, Runnable belowLimitListener) {
		this(limit, () -> Long.MAX_VALUE, belowLimitListener);
	}

	/**
	 * Creates a budget that is also limited to a share of the heap. The lower limit
	 * applies.
	 */
	public ByteBudget(long limit, LongSupplier heapShare, Runnable belowLimitListener) {
		this.limit = limit;
		this.heapShare = heapShare;
		this.belowLimitListener = belowLimitListener;
	}

	void noteBlocked() {
		this.blocks.incrementAndGet();
	}

	/** A number that grows while this budget keeps a partition from being read. */
	public long blocks() {
		return this.blocks.get();
	}

	/** The current limit in bytes. */
	public long limit() {
		return Math.min(this.limit, this.heapShare.getAsLong());
	}

	/** Whether the limit is reached, so that no more records should be added. */
	public boolean isSpent() {
		return isSpent(1);
	}

	/** Whether a fraction of the limit, such as 0.9, is reached. */
	boolean isSpent(double fraction) {
		return counted(this.held.get()) >= limit() * fraction;
	}

	/**
	 * The part of the held bytes that counts against the limit. Those that were moved to
	 * the reserve may take only half of it, because large records need the rest.
	 */
	private long counted(long bytes) {
		long exempt = this.inReserve.get();
		return (exempt > 0) ? bytes - Math.min(exempt, reserve() / 2) : bytes;
	}

	/** Whether more bytes were moved to the reserve than it takes. */
	public boolean overflowsReserve() {
		return this.inReserve.get() > reserve() / 2;
	}

	private long reserve() {
		return Math.min(RESERVE, this.heapShare.getAsLong() / 2);
	}

	/** Changes the held bytes that count against the reserve instead of the limit. */
	void moveToReserve(long bytes) {
		this.inReserve.addAndGet(bytes);
	}

	/**
	 * Whether the limit is exceeded by 32 MB, or by half of the heap share if that is
	 * less. Even a partition without unsettled records may then add only a small record.
	 */
	public boolean isReserveSpent() {
		return this.held.get() - limit() >= reserve();
	}

	/** The bytes that are held. */
	public long held() {
		return this.held.get();
	}

	void take(int bytes) {
		this.held.addAndGet(bytes);
	}

	void release(int bytes) {
		long remaining = counted(this.held.addAndGet(-bytes));
		long currentLimit = limit();
		long step = Math.min(STEP, currentLimit / 16);
		if (hasFallenBelow(currentLimit - step, remaining, bytes)
				|| (bytes >= step / 16 && hasFallenBelow(currentLimit, remaining, bytes))) {
			this.belowLimitListener.run();
		}
	}

	private static boolean hasFallenBelow(long mark, long remaining, int released) {
		return remaining < mark && remaining + released >= mark;
	}

}
