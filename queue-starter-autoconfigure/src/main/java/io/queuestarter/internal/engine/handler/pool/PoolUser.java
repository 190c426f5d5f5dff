package io.queuestarter.internal.engine.handler.pool;

/**
 * A lane whose handler may take permits. Lanes take turns, and are compared by identity.
 * <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface PoolUser {

	/**
	 * The number of parallel calls that the application or an operator has set for the
	 * lane, or 0 if it has the default. Never blocks.
	 */
	int configuredCalls();

}
