package io.queuestarter.internal.engine.queue;

/**
 * State of a queue on this instance.
 */
public enum QueueState {

	/** Started, before the first poll. The queue may wait for the application. */
	STARTING,

	/** Polls and processes records. */
	RUNNING,

	/**
	 * Paused by an operator, by the application, or by a circuit breaker during an
	 * outage.
	 */
	PAUSED,

	/** Stopping: waits for records in flight. */
	DRAINING,

	/** Stopped, or not started. */
	STOPPED,

	/** Stopped after an error, or cannot join its group; an operator must act. */
	FAILED

}
