package io.queuestarter.internal.engine.delivery.attempt;

import io.queuestarter.internal.engine.delivery.Delivery;

/** The last check before a handler is called. <em>Thread-safe.</em> */
public interface CallCondition {

	/** Allows each call. */
	CallCondition NONE = new CallCondition() {
	};

	/**
	 * Whether the handler may still be called for an open attempt, which may have been
	 * delayed since its start.
	 */
	default boolean mayCall(Delivery delivery) {
		return true;
	}

}
