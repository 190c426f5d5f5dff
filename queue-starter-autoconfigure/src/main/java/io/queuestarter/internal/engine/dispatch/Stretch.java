package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

/**
 * Quick tasks that a worker has claimed in one step of a {@link Run}, to run them one
 * after the other in its slot. That spares it a step for each, and keeps neighbours on
 * one processor. They count as waiting, so other workers close the run rather than end,
 * which takes back those that have not begun. A slow task therefore stops no other.
 * <em>Thread-safe.</em>
 */
final class Stretch<T> {

	private final List<Entry<T>> tasks;

	private final AtomicInteger begun = new AtomicInteger();

	Stretch(List<Entry<T>> tasks) {
		this.tasks = tasks;
	}

	int size() {
		return this.tasks.size();
	}

	/** Claims the next task for the worker. Returns null if none is left. */
	@Nullable Entry<T> next() {
		int index = this.begun.getAndIncrement();
		return (index < this.tasks.size()) ? this.tasks.get(index) : null;
	}

	/** Lets no further task begin, and returns those that have. */
	List<Entry<T>> close() {
		return this.tasks.subList(0, Math.min(this.begun.getAndSet(size()), size()));
	}

}
