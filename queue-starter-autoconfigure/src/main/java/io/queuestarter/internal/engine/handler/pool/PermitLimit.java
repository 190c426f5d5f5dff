package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;

/**
 * Computes how many permits a pool has. That is the
 * {@linkplain ConnectionPool#handlerShareOf share of handlers}. Lanes whose limit the
 * application has set to at most the pool's size get more. With ten connections, lanes of
 * 4 and 5 calls get 9 permits, and so do two lanes of 9. <em>Guarded by the lock of
 * {@link PoolPermits}.</em>
 */
final class PermitLimit {

	/** Whether a call has ever had two transactions in this pool at once. */
	private boolean needsSecondConnections;

	/** The permits of all the lanes that use the pool now. */
	int total(int size, Collection<PoolUser> lanes) {
		int sum = 0;
		int most = size - 1;
		for (PoolUser lane : lanes) {
			int calls = lane.fittingCalls(size);
			sum += calls;
			most = this.needsSecondConnections ? most : Math.max(most, calls);
		}
		return Math.max(ConnectionPool.handlerShareOf(size), Math.min(sum, most));
	}

	/** A lane gets a further permit while all lanes together hold fewer than this. */
	int forLane(PoolUser lane, int heldByLane, int size, int total) {
		if (heldByLane == 0) {
			// The pool must still have room for an inner transaction.
			return Math.max(total, Math.min(ConnectionPool.handlerShareOf(size) + 1, size - 1));
		}
		return (lane.fittingCalls(size) > 0) ? total : ConnectionPool.handlerShareOf(size);
	}

	/** The last connection stays free, and another for an inner transaction. */
	int connectionsToLeave() {
		return this.needsSecondConnections ? 2 : 1;
	}

	/** From now on, not even a configured limit gets the whole pool. */
	void secondConnectionRequested() {
		this.needsSecondConnections = true;
	}

}
