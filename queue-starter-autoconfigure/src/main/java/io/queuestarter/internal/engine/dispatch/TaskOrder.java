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

	/**
	 * Whether a task goes before the tasks of its key that were submitted earlier, but
	 * have a later {@link #positionOf position} and do not run.
	 */
	default boolean mayOvertake(T task) {
		return false;
	}

	/** Where a task belongs among those of its key. */
	default long positionOf(T task) {
		return 0;
	}

	/**
	 * Whether a task has finished, but would be submitted again if the earlier tasks of
	 * its key were withdrawn.
	 */
	default boolean wouldRepeat(T task) {
		return isFinished(task);
	}

}
