package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * Tells a {@link Dispatcher} which waiting tasks a later task of their key makes
 * needless, and ends them. All methods but {@link #end} are called under the dispatcher's
 * lock, so they must be fast and must not call the dispatcher.
 */
public interface Superseding<T> {

	/**
	 * Tasks of one key supersede each other only if their scopes are equal.
	 * @return the scope, or {@code null} if no task of this key is ever superseded
	 */
	@Nullable Object scopeOf(T task);

	/** Whether a task that waits for its key will run, and replaces earlier ones. */
	boolean maySupersede(T task);

	/**
	 * Claims a task if it waits, so that it cannot start any more.
	 * @param hasSlot whether it has a slot, and so may be about to run
	 * @return {@code true} if the caller must {@link #end} it
	 */
	boolean claim(T older, T newer, boolean hasSlot);

	/**
	 * Whether a task takes the place of the one that it has superseded, instead of
	 * waiting for a slot behind all others.
	 */
	boolean keepsPlace(T newer);

	/**
	 * The queue in which a task waits for a slot, because it continues what it has
	 * superseded; or {@code null} for its own.
	 */
	default @Nullable TaskQueue<T> inheritedQueue(T newer) {
		return null;
	}

	/** Finishes a claimed task, and reports that to {@link TaskQueue#ended}. */
	void end(T older);

}
