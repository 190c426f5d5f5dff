package io.queuestarter.internal.engine.handler.pool;

import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * How many transactions of a lane do not count as holding a connection. With a lazy data
 * source, a transaction takes its connection only for its first statement, and may call
 * another service before that. Or it takes one from the pool of a replica. The allowance
 * grows while the lane has many more open transactions than the pool has connections in
 * use. <em>Guarded by the lock of {@link PoolPermits}.</em>
 */
final class LazyAllowance {

	/** Each transaction that ends adds so many, so 7 become 250 within three calls. */
	private static final int STEP = 3;

	/** A pool may be busy for this long, because calls tend to reach it together. */
	private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/** The need for a second connection is remembered for this many transactions. */
	private static final int REMEMBERED_TRANSACTIONS = 100;

	private int transactions;

	/** Counts down from the last request for a second connection. */
	private int secondConnectionMemory;

	private @Nullable Long busySinceNanos;

	int transactions() {
		return this.transactions;
	}

	/**
	 * Ends the allowance, because calls that hold all connections would wait for each
	 * other.
	 */
	void secondConnectionRequested() {
		this.secondConnectionMemory = REMEMBERED_TRANSACTIONS;
		this.transactions = 0;
	}

	/**
	 * Follows the end of a transaction, before its connection is returned.
	 * @param open number of the open transactions that it is for, including that one
	 */
	void transactionEnds(ConnectionPool pool, int open, boolean hasWaiters, long nowNanos) {
		this.secondConnectionMemory = Math.max(0, this.secondConnectionMemory - 1);
		if (this.secondConnectionMemory > 0 || (this.transactions == 0 && !hasWaiters)) {
			return;
		}
		int active = pool.active().getAsInt();
		int share = ConnectionPool.handlerShareOf(pool.size());
		if (active < 0 || active > share) {
			long since = Objects.requireNonNullElse(this.busySinceNanos, nowNanos);
			this.busySinceNanos = since;
			if (nowNanos - since >= BURST_NANOS) {
				this.transactions = Math.max(0, Math.min(this.transactions, open) - 1);
			}
			return;
		}
		this.busySinceNanos = null;
		if (hasWaiters && open > 1 && 2 * active <= Math.min(open, share + 1)) {
			this.transactions += STEP;
		}
	}

}
