package io.queuestarter.internal.engine.handler.pool;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

import org.jspecify.annotations.Nullable;

/**
 * The right of one transaction to take a connection, from the moment it is asked for.
 * <em>Guarded by the lock of {@link PoolPermits}.</em>
 */
final class Permit {

	private static final long ENDING_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	final CallPermits call;

	final ConnectionPool pool;

	final Demand demand;

	/** Whether the call holds a permit already, in any pool. */
	final boolean isInner;

	final Condition granted;

	final long requestedNanos;

	/** For how long its call had run when it asked. */
	final long ranNanos;

	/** The last time at which its wait has seen the pool make progress. */
	long progressNanos;

	/** The number of transactions that had begun by then. */
	long seenBegun;

	boolean isGranted;

	/** Since when only its session needs it, or null during a transaction. */
	@Nullable Long idleSinceNanos;

	/** Whether the transaction has begun. Usually it then has its connection. */
	boolean hasBegun;

	Permit(CallPermits call, ConnectionPool pool, Demand demand, Condition granted) {
		this.call = call;
		this.pool = pool;
		this.demand = demand;
		this.isInner = call.holdsAny();
		this.granted = granted;
		this.requestedNanos = call.nanoTime();
		this.ranNanos = this.requestedNanos - call.startedNanos();
		this.progressNanos = this.requestedNanos;
	}

	/** Whether its session may just have been closed, at the end of its call. */
	boolean mayBeEnding(long nowNanos) {
		return this.idleSinceNanos != null && nowNanos - this.idleSinceNanos < ENDING_NANOS;
	}

	/**
	 * What is known about the transaction.
	 *
	 * @param isReadOnly whether it only reads, perhaps from the pool of a replica
	 * @param hasSession whether it uses a session that outlives it, and that may have a
	 * connection already
	 */
	record Demand(boolean isReadOnly, boolean hasSession) {
	}

}
