package io.queuestarter.internal.engine.dispatch;

import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * A task from its submission until it gives up its slot. It points to its key and its
 * line, so that neither is looked up again. It waits first in the chain of its key, and
 * then in a {@link LinePart}. The {@link Dispatcher}'s lock guards all state.
 */
public final class Entry<T> extends Chain.Link<Entry<T>> {

	final T task;

	final TaskQueue<T> queue;

	/** Null if the task is not ordered, or has given up its key. */
	@Nullable KeyState<T> key;

	/** Null while the task waits for its key. */
	private @Nullable LineState<T> line;

	Entry(T task, TaskQueue<T> queue, @Nullable KeyState<T> key) {
		this.task = task;
		this.queue = queue;
		this.key = key;
	}

	public T task() {
		return this.task;
	}

	LineState<T> line() {
		return Objects.requireNonNull(this.line);
	}

	void enter(LineState<T> entered) {
		this.line = entered;
	}

	/** Null unless the task waits for a slot. */
	@Nullable LinePart<T> part() {
		return (this.chain instanceof LinePart.Tasks<T> tasks) ? tasks.part : null;
	}

}
