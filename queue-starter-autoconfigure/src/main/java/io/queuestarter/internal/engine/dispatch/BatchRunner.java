package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.List;

/**
 * Runs several tasks together on a worker thread.
 */
@FunctionalInterface
public interface BatchRunner<T> {

	/**
	 * Runs tasks. Must not throw.
	 * @param batch the tasks, at least one; tasks with the same key are in order of
	 * arrival
	 * @return the finished tasks, whose slots are released; the others continue
	 * asynchronously and keep their slots until {@link Dispatcher#release(int)}
	 */
	Collection<TaskInSlot<T>> run(List<TaskInSlot<T>> batch);

}
