package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Why the limit of tasks in flight is not higher. Operators see it beside the limit.
 */
public enum LimitReason {

	/** The configured maximum. */
	MAX_IN_FLIGHT,

	/** The queue has just started or resumed, and the limit rises with each success. */
	SLOW_START,

	/** A higher limit is not expected to process more. */
	THROUGHPUT,

	/** Calls wait for their share of the database connections. */
	CONNECTION_POOL,

	/** Many tasks timed out. */
	TIMEOUTS,

	/** A service was too busy for a task. */
	REFUSALS,

	/** The process has crashed repeatedly, and more calls would fill its heap. */
	HEAP;

	/** Whether failures have lowered the limit. */
	public boolean followsFailures() {
		return this == TIMEOUTS || this == REFUSALS || this == HEAP;
	}

}
