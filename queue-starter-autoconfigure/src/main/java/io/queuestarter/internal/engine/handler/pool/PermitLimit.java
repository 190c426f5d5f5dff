package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;

/**
 * Computes how many permits a pool has. That is the
 * {@linkplain ConnectionPool#handlerShareOf share of handlers}, with two exceptions:
 * <ul>
 * <li>Lanes whose limit the application has set to at most the pool's size get more. With
 * ten connections, lanes of 4 and 5 calls get 9 permits, and so do two lanes of 9.</li>
 * <li>Some transactions take their connection only for their first statement, and may
 * call another service before that. Permits are added while the pool shows that.</li>
 * </ul>
 * While calls need second connections, the permits stay below the size of the pool,
 * because calls that hold all connections would wait for each other. <em>Guarded by the
 * lock of {@link PoolPermits}.</em>
 */
final class PermitLimit {

	/** The need for a second connection is remembered for this many transactions. */
	private static final int REMEMBERED_TRANSACTIONS = 100;

	/** Permits that were added for transactions without a connection. */
	private int added;

	/** Counts down from the last request for a second connection. */
	private int secondConnectionMemory;

	/** The permits of all the lanes that use the pool now. */
	int total(int size, Collection<PoolUser> lanes) {
		int sum = 0;
		int most = size - 1;
		for (PoolUser lane : lanes) {
			int calls = fittingCalls(lane, size);
			sum += calls;
			most = (this.secondConnectionMemory > 0) ? most : Math.max(most, calls);
		}
		return Math.max(ConnectionPool.handlerShareOf(size), Math.min(sum, most)) + this.added;
	}

	/** A lane gets a further permit while all lanes together hold fewer than this. */
	int forLane(PoolUser lane, int heldByLane, int size, int total) {
		if (heldByLane == 0) {
			// The pool must still have room for an inner transaction.
			return Math.max(total, Math.min(ConnectionPool.handlerShareOf(size) + 1, size - 1) + this.added);
		}
		return (fittingCalls(lane, size) > 0) ? total : ConnectionPool.handlerShareOf(size) + this.added;
	}

	private static int fittingCalls(PoolUser lane, int size) {
		int calls = lane.configuredCalls();
		return (calls <= size) ? calls : 0;
	}

	void secondConnectionRequested() {
		this.secondConnectionMemory = REMEMBERED_TRANSACTIONS;
		this.added = 0;
	}

	/**
	 * Adds or removes a permit at the end of a transaction, before its connection is
	 * returned.
	 * @param writing number of open transactions, including that one. Those that only
	 * read do not count, because they may have a connection of a replica's pool
	 */
	void transactionEnds(ConnectionPool pool, long writing, boolean hasWaiters) {
		this.secondConnectionMemory = Math.max(0, this.secondConnectionMemory - 1);
		int active = (hasWaiters && writing > 1 && this.secondConnectionMemory == 0) ? pool.active().getAsInt() : -1;
		int share = ConnectionPool.handlerShareOf(pool.size());
		if (active < 0 || active > share) {
			this.added = Math.max(0, this.added - 1);
		}
		else if (2L * active <= Math.min(writing, share + 1)) {
			this.added++;
		}
	}

}
