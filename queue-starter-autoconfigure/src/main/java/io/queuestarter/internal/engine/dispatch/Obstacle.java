package io.queuestarter.internal.engine.dispatch;

/**
 * The reason why a task that was submitted to the {@link Dispatcher} has not started yet.
 * Operators see it as the wait reason of a record.
 */
public enum Obstacle {

	/** Its queue or the dispatcher is paused. */
	PAUSE,

	/** An earlier task with its key is not finished. */
	KEY,

	/** Its last call has not returned. */
	CALL,

	/** Its tenant has reached its limit of slots. */
	TENANT,

	/** The limit per second is used up. */
	RATE,

	/** All slots are in use, or other tasks go first. */
	SLOT

}
