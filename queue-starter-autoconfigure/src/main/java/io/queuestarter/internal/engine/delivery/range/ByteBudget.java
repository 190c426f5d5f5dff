package io.queuestarter.internal.engine.delivery.range;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the bytes held for unsettled records. The last record may exceed the limit, so
 * records larger than the limit are processed too. <em>Thread-safe.</em>
 */
public final class ByteBudget {

	/**
	 * Bytes above the limit from which partitions without a record in memory may take one
	 * record each. The reserve does not grow with the number of partitions.
	 */
	private static final long RESERVE = 32L * 1024 * 1024;

	private final long limit;

	/** This budget's share of the heap: a second limit, which may change. */
	private final LongSupplier heapShare;

	private final Runnable belowLimitListener;

	private final AtomicLong held = new AtomicLong();

	/**
	 * Creates a budget.
	 * @param limit maximum number of bytes
	 * @param belowLimitListener called when the bytes held fall below the limit; runs on
	 * the releasing thread and must not block
	 */
	public ByteBudget(long limit, Runnable belowLimitListener) {
		this(limit, () -> Long.MAX_VALUE, belowLimitListener);
	}

	/**
	 * Creates a budget with a second limit.
	 * @param limit maximum number of bytes
	 * @param heapShare returns this budget's share of the heap; the lower limit applies
	 * @param belowLimitListener called when the bytes held fall below the limit
	 */
	public ByteBudget(long limit, LongSupplier heapShare, Runnable belowLimitListener) {
		this.limit = limit;
		this.heapShare = heapShare;
		this.belowLimitListener = belowLimitListener;
	}

	/** The current limit in bytes. */
	public long limit() {
		return Math.min(this.limit, this.heapShare.getAsLong());
	}

	/**
	 * Whether the limit is reached.
	 * @return {@code true} if no more records should be added
	 */
	public boolean isSpent() {
		return isSpent(1);
	}

	/** Whether a fraction of the limit, such as 0.9, is reached. */
	boolean isSpent(double fraction) {
		return this.held.get() >= limit() * fraction;
	}

	/**
	 * Whether the limit is exceeded by 32 MB, or by half of the heap share if that is
	 * less. Not even single records may be added then.
	 */
	public boolean isReserveSpent() {
		return this.held.get() - limit() >= Math.min(RESERVE, this.heapShare.getAsLong() / 2);
	}

	/** The bytes that are held. */
	public long held() {
		return this.held.get();
	}

	void take(int bytes) {
		this.held.addAndGet(bytes);
	}

	void release(int bytes) {
		long remaining = this.held.addAndGet(-bytes);
		long currentLimit = limit();
		if (remaining < currentLimit && remaining + bytes >= currentLimit) {
			this.belowLimitListener.run();
		}
	}

}
