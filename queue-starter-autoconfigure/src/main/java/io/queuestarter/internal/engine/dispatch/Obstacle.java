package io.queuestarter.internal.engine.dispatch;

/**
 * What keeps a submitted task from starting.
 */
public enum Obstacle {

	/** Its queue or the dispatcher is paused. */
	PAUSE,

	/** An earlier task with its key is not finished. */
	KEY,

	/** Its tenant has as many slots as one may have. */
	TENANT,

	/** The limit per second is used up. */
	RATE,

	/** All slots are in use, or other tasks go first. */
	SLOT

}
