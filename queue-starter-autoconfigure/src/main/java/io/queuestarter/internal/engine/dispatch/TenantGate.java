package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * Lets a {@link Dispatcher} <em>hold</em> a tenant: none of its tasks gets a slot, as if
 * it had reached its limit. The dispatcher asks when a task is added or starts, and in
 * {@link Dispatcher#recheckTenants()}, which must follow when an answer has changed.
 * <p>
 * It must be thread-safe and fast. It must take no lock, because it is called under that
 * of the dispatcher.
 */
public interface TenantGate<T> {

	/** Why the tenant of a task is held, or null if the task may start. */
	@Nullable Obstacle obstacleOf(T task);

	/** A task begins to wait for a slot. */
	void queued(T task);

	/**
	 * A task has got a slot.
	 * @param wasHeld whether its tenant may have been held while it waited
	 */
	void started(T task, boolean wasHeld);

	/** A task that got a slot does not run after all. */
	void refund(T task);

}
