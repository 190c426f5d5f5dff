package io.queuestarter.internal.engine.dispatch.limit;

/**
 * The likely cause of a timeout, judged by the outcomes of other tasks. It decides
 * whether the limit of tasks in flight falls.
 */
public enum TimeoutCause {

	/** The task itself is the cause, because other calls succeed. The limit stays. */
	TASK,

	/** Other tasks succeed, but so quickly that they may have called no service. */
	UNKNOWN,

	/** The service is slow or hangs. */
	SERVICE,

	/** The service became slower and slower, and now all calls time out. */
	OVERLOAD

}
