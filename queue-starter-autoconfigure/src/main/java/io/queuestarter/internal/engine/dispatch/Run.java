package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

/**
 * The tasks of one queue that a worker runs one after the other, in one slot. The first
 * is in that slot. Each later one goes either to the worker or back to its queue,
 * whichever claims it first. <em>Thread-safe.</em>
 */
final class Run<T> {

	/** Set once, under the dispatcher's lock. */
	private @Nullable TaskQueue<T> queue;

	/** Set with the queue. */
	int slot;

	final long startNanos;

	/** The tasks after the first. The thread that claims one removes it. */
	private final List<@Nullable T> later;

	private final AtomicInteger claimed = new AtomicInteger();

	/** Worker thread only; the number of tasks that have succeeded. */
	int succeeded;

	Run(List<@Nullable T> later, long startNanos) {
		this.later = later;
		this.startNanos = startNanos;
	}

	void begin(TaskQueue<T> source, int occupied) {
		this.queue = source;
		this.slot = occupied;
	}

	TaskQueue<T> queue() {
		return Objects.requireNonNull(this.queue);
	}

	/** Number of the tasks after the first, claimed or not. */
	int laterTasks() {
		return this.later.size();
	}

	/** Claims the next task for the worker. Returns null if none is left. */
	@Nullable T next() {
		int index = this.later.isEmpty() ? 0 : this.claimed.getAndIncrement();
		return (index < this.later.size()) ? this.later.set(index, null) : null;
	}

	/** Claims all tasks that have not begun. */
	List<T> takeRest() {
		List<T> rest = new ArrayList<>();
		for (int index = this.claimed.getAndSet(this.later.size()); index < this.later.size(); index++) {
			rest.add(Objects.requireNonNull(this.later.set(index, null)));
		}
		return rest;
	}

}
