package io.queuestarter.internal.engine.dispatch.limit;

/**
 * The likely cause of a timeout, judged by the outcomes of other tasks. It decides
 * whether the limit of tasks in flight falls.
 */
public enum TimeoutCause {

	/** The task itself is the cause, because other calls succeed. The limit stays. */
	TASK,

	/**
	 * Other tasks succeed, but so quickly that they may have called no service. The limit
	 * falls only if other instances share the partitions, because they may have
	 * overloaded the service.
	 */
	UNKNOWN,

	/** The service is slow or hangs. The limit falls by one. */
	SERVICE,

	/**
	 * A recent success took over half of the timeout, and now at least ten calls in a row
	 * have timed out. The limit falls below the number of tasks in flight.
	 */
	OVERLOAD

}
