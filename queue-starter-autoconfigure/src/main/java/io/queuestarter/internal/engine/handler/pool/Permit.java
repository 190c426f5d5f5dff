package io.queuestarter.internal.engine.handler.pool;

import java.util.concurrent.locks.Condition;

/**
 * The right of one transaction to take a connection, from the moment it is asked for.
 * <em>Guarded by the lock of {@link PoolPermits}.</em>
 */
final class Permit {

	final CallPermits call;

	final ConnectionPool pool;

	/** Whether the call has an open transaction already, in any pool. */
	final boolean isInner;

	final Condition granted;

	boolean isGranted;

	/** Whether the transaction has begun. Usually it then has its connection. */
	boolean hasBegun;

	/** Whether it is an outermost transaction that has begun, and is not read-only. */
	boolean isWriting;

	Permit(CallPermits call, ConnectionPool pool, boolean isInner, Condition granted) {
		this.call = call;
		this.pool = pool;
		this.isInner = isInner;
		this.granted = granted;
	}

}
