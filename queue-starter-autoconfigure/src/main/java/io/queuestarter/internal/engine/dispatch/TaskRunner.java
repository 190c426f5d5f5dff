package io.queuestarter.internal.engine.dispatch;

/**
 * Runs one task on a worker thread.
 */
@FunctionalInterface
public interface TaskRunner<T> {

	/**
	 * Runs a task. Must not throw.
	 * @return {@code true} if the task is finished and its slot can be released; {@code
	 * false} if it continues asynchronously and keeps its slot until
	 * {@link Dispatcher#release(int)}
	 */
	boolean run(T task, int slot);

}
