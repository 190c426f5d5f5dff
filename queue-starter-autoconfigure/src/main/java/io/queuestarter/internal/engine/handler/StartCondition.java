package io.queuestarter.internal.engine.handler;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.CallCondition;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Decides whether a record that has got a slot may start. This is checked at the last
 * moment, because the record may have been revoked, dropped or ended while it was queued.
 * <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface StartCondition extends CallCondition {

	/**
	 * Lets a record start, or makes it wait. May call user code.
	 * @return the circuit breaker that counts the attempt's outcome, or {@code null} if
	 * the record must not start
	 */
	@Nullable Circuit admit(Delivery delivery);

	/**
	 * Whether a record must stay out of a batch in order to keep the order of its key or
	 * partition. That is never so in an unordered queue.
	 * @param leftOut records before it that did not start
	 */
	default boolean isHeldBack(Delivery delivery, List<Delivery> leftOut) {
		return false;
	}

	/** Returns a record of a batch to its queue without an attempt. */
	default void giveBack(Delivery delivery) {
		Objects.requireNonNull(delivery.queue()).resubmit(delivery);
	}

}
