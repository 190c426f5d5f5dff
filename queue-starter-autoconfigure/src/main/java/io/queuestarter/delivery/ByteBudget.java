package io.queuestarter.delivery;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes held for unsettled records. The last record may exceed the limit, so
 * records larger than the limit are processed too. <em>Thread-safe.</em>
 */
public final class ByteBudget {

	/** For partitions without a record in memory, however many there are. */
	private static final long RESERVE = 32L * 1024 * 1024;

	private final long limit;

	private final Runnable roomListener;

	private final AtomicLong held = new AtomicLong();

	/**
	 * Creates a budget.
	 * @param limit maximum number of bytes
	 * @param roomListener called when the bytes held fall below the limit; runs on the
	 * releasing thread and must not block
	 */
	public ByteBudget(long limit, Runnable roomListener) {
		this.limit = limit;
		this.roomListener = roomListener;
	}

	/**
	 * Whether the limit is reached.
	 * @return {@code true} if no more records should be added
	 */
	public boolean isSpent() {
		return isSpent(1);
	}

	/** Whether a share of the limit is reached. */
	boolean isSpent(double share) {
		return this.held.get() >= this.limit * share;
	}

	/**
	 * Whether the limit is exceeded by so much that not even single records may be added.
	 * @return {@code true} if 32 MB more are held
	 */
	public boolean isReserveSpent() {
		return this.held.get() - this.limit >= RESERVE;
	}

	/**
	 * Bytes held.
	 * @return the number of bytes
	 */
	public long held() {
		return this.held.get();
	}

	void take(int bytes) {
		this.held.addAndGet(bytes);
	}

	void release(int bytes) {
		long now = this.held.addAndGet(-bytes);
		if (now < this.limit && now + bytes >= this.limit) {
			this.roomListener.run();
		}
	}

}
