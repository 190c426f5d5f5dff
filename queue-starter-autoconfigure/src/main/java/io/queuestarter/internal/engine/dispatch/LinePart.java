package io.queuestarter.internal.engine.dispatch;

import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * The tasks of one line that wait in one {@link TaskQueue}, the next first. It exists
 * while it has tasks. The {@link Dispatcher}'s lock guards all state.
 */
final class LinePart<T> extends Chain.Link<LinePart<T>> {

	static final long NO_TURN = -1;

	final LineState<T> line;

	final TaskQueue<T> queue;

	final Tasks<T> tasks = new Tasks<>(this);

	/** Its place in the {@link Turns}; null while it is closed or paused. */
	Turns.@Nullable Waiter<T> waiter;

	/** Its tasks that the turns count. */
	int inTurns;

	/** The part with the lowest number has waited longest for a start. */
	long turn = NO_TURN;

	/** Whether its line was held while any of these tasks waited. */
	boolean wasHeld;

	LinePart(LineState<T> line, TaskQueue<T> queue) {
		this.line = line;
		this.queue = queue;
	}

	Entry<T> first() {
		return Objects.requireNonNull(this.tasks.first);
	}

	/** Lets an entry find its part. */
	static final class Tasks<T> extends Chain<Entry<T>> {

		final LinePart<T> part;

		Tasks(LinePart<T> part) {
			this.part = part;
		}

	}

}
