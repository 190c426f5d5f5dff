package io.queuestarter.internal.engine.dispatch;

import java.util.function.Function;
import java.util.function.LongSupplier;

import io.queuestarter.internal.engine.gate.Scope;

/**
 * How a {@link Dispatcher} finds the scopes of its tasks.
 *
 * @param scopeOf the narrowest scope of a task, which never changes
 * @param sharesSlots whether {@linkplain Scope#share() scopes} share the slots fairly.
 * Otherwise the task queues take turns
 * @param nanoTime measures for how long the scopes use their slots
 */
public record Scoping<T>(Function<? super T, Scope> scopeOf, boolean sharesSlots, LongSupplier nanoTime) {

	/** All tasks have the scope of the lane. */
	public static <T> Scoping<T> none() {
		return new Scoping<>((task) -> Scope.LANE, false, () -> 0);
	}

	/** The time of a start or an end. It is read only if it is needed. */
	long now() {
		return this.sharesSlots ? this.nanoTime.getAsLong() : 0;
	}

}
