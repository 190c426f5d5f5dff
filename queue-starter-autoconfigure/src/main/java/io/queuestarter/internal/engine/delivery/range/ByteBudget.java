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
	private final LongSupplier share;

	private final Runnable roomListener;

	private final AtomicLong held = new AtomicLong();

	/**
	 * Creates a budget.
	 * @param limit maximum number of bytes
	 * @param roomListener called when the bytes held fall below the limit; runs on the
	 * releasing thread and must not block
	 */
	public ByteBudget(long limit, Runnable roomListener) {
		this(limit, () -> Long.MAX_VALUE, roomListener);
	}

	/**
	 * Creates a budget with a second limit.
	 * @param limit maximum number of bytes
	 * @param share returns this budget's share of the heap; the lower limit applies
	 * @param roomListener called when the bytes held fall below the limit
	 */
	public ByteBudget(long limit, LongSupplier share, Runnable roomListener) {
		this.limit = limit;
		this.share = share;
		this.roomListener = roomListener;
	}

	/** The current limit in bytes. */
	public long limit() {
		return Math.min(this.limit, this.share.getAsLong());
	}

	/**
	 * Whether the limit is reached.
	 * @return {@code true} if no more records should be added
	 */
	public boolean isSpent() {
		return isSpent(1);
	}

	/** Whether a fraction of the limit, such as 0.9, is reached. */
	boolean isSpent(double part) {
		return this.held.get() >= limit() * part;
	}

	/**
	 * Whether the limit is exceeded by 32 MB, or by half of the heap share if that is
	 * less. Not even single records may be added then.
	 */
	public boolean isReserveSpent() {
		return this.held.get() - limit() >= Math.min(RESERVE, this.share.getAsLong() / 2);
	}

	/** The bytes that are held. */
	public long held() {
		return this.held.get();
	}

	void take(int bytes) {
		this.held.addAndGet(bytes);
	}

	void release(int bytes) {
		long now = this.held.addAndGet(-bytes);
		long most = limit();
		if (now < most && now + bytes >= most) {
			this.roomListener.run();
		}
	}

}
