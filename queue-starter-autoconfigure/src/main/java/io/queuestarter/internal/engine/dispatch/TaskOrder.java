package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * Tells a {@link Dispatcher} which tasks must run one after the other. It is called under
 * the dispatcher's lock, so it must be fast and must not call the dispatcher.
 */
public interface TaskOrder<T> {

	/**
	 * Key of a task. Tasks with equal keys run one after the other.
	 * @return an immutable key, or {@code null} if the task is not ordered
	 */
	@Nullable Object keyOf(T task);

	/**
	 * Whether a task is finished and will not be submitted again. The next task with its
	 * key may then run.
	 */
	boolean isFinished(T task);

}
