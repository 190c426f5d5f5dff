package io.queuestarter.internal.engine.dispatch;

import java.util.Queue;

/**
 * The waiting tasks of one tenant in one queue. The {@link Dispatcher}'s lock guards all
 * state.
 */
final class TenantTasks<T> {

	final String tenant;

	final TaskQueue<T> queue;

	final Queue<T> tasks;

	/** Whether the tenant was held while any of these tasks waited. */
	boolean wasHeld;

	TenantTasks(String tenant, TaskQueue<T> queue) {
		this.tenant = tenant;
		this.queue = queue;
		this.tasks = queue.newLine();
	}

}
