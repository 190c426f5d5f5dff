package io.queuestarter.internal.engine.handler;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Decides whether a record that has a slot may start. <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface Gate {

	/**
	 * Lets a record start, or makes it wait. May call user code.
	 * @param delivery the record
	 * @return the circuit that counts its attempt, or {@code null} if it must not start
	 */
	@Nullable Circuit pass(Delivery delivery);

	/**
	 * Whether a record of a batch must wait for one that was left out of it.
	 * @param delivery the record
	 * @param leftOut records before it that did not start
	 * @return {@code false} if the queue is unordered
	 */
	default boolean isHeldBack(Delivery delivery, List<Delivery> leftOut) {
		return false;
	}

	/**
	 * Returns a record of a batch to its queue without an attempt.
	 * @param delivery the record
	 */
	default void giveBack(Delivery delivery) {
		Objects.requireNonNull(delivery.queue()).giveBack(delivery);
	}

}
