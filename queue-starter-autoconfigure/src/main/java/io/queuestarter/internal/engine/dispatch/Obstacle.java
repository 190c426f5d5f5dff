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

	/** Its tenant is paused, or has a rate of zero. */
	TENANT_PAUSE,

	/** Its tenant waits for the end of a delay that a busy service has asked for. */
	TENANT_DELAY,

	/** Its tenant has used up its rate. */
	TENANT_RATE,

	/** The limit per second is used up. */
	RATE,

	/** All slots are in use, or other tasks go first. */
	SLOT;

	/** Whether the tenant is held, which may last for hours while others run. */
	public boolean isHoldOfTenant() {
		return this == TENANT_PAUSE || this == TENANT_DELAY || this == TENANT_RATE;
	}

}
