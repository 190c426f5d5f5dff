package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;

/**
 * Computes how many permits a pool has. That is the
 * {@linkplain ConnectionPool#handlerShareOf share of handlers}, with two exceptions:
 * <ul>
 * <li>Limits that the application has set apply if they fit the pool. With ten
 * connections, lanes of 4 and 5 calls get 9 permits, and so do two lanes of 9.</li>
 * <li>Some transactions take their connection only for their first statement, and may
 * call another service before that. Permits are added while the pool shows that.</li>
 * </ul>
 * <em>Guarded by the lock of {@link PoolPermits}.</em>
 */
final class PermitLimit {

	/** Permits that were added for transactions without a connection. */
	private int added;

	/** Whether a call has ever had two transactions in this pool at once. */
	private boolean needsSecondConnections;

	int of(int size, Collection<PoolUser> lanes) {
		return connections(size, lanes) + this.added;
	}

	private int connections(int size, Collection<PoolUser> lanes) {
		int sum = 0;
		int largest = 0;
		for (PoolUser lane : lanes) {
			int calls = lane.configuredCalls();
			if (calls <= size) {
				sum += calls;
				largest = Math.max(largest, calls);
			}
		}
		int configured = Math.min((sum <= size) ? sum : largest, this.needsSecondConnections ? size - 1 : size);
		return Math.max(ConnectionPool.handlerShareOf(size), configured);
	}

	/**
	 * From now on the permits never reach the size of the pool, because calls that hold
	 * all connections would wait for each other.
	 */
	void secondConnectionRequested() {
		this.needsSecondConnections = true;
		this.added = 0;
	}

	/**
	 * Adds or removes a permit at the end of a transaction, before its connection is
	 * returned.
	 * @param begun number of open transactions, including that one
	 */
	void transactionEnds(ConnectionPool pool, int begun, boolean hasWaiters) {
		int active = (hasWaiters && !this.needsSecondConnections) ? pool.active().getAsInt() : -1;
		int share = ConnectionPool.handlerShareOf(pool.size());
		if (active < 0 || active > share) {
			this.added = Math.max(0, this.added - 1);
		}
		else if (2 * active <= Math.min(begun, share + 1)) {
			this.added++;
		}
	}

}
