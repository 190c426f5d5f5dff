package io.queuestarter.internal.engine.handler.pool;

/**
 * A lane whose handler may take permits. Lanes take turns, and are compared by identity.
 * <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface PoolUser {

	/**
	 * The number of parallel calls that the application or an operator has set for the
	 * lane. It is 0 if the lane has the default, or more calls than the pool has
	 * connections. Never blocks.
	 */
	int fittingCalls(int poolSize);

	/** A call of the lane asks for a permit. */
	default void uses(ConnectionPool pool) {
	}

}
