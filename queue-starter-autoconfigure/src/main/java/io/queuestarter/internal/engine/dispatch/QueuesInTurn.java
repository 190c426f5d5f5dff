package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Chooses the next task for a {@link Dispatcher} without tenants. The task queues,
 * usually one for each partition, take turns with one task each.
 * <p>
 * There are three exceptions. Queues of a higher rank go first. Queues that yield, which
 * hold the backlog of {@code fresh-first}, mostly go last. And while regular tasks (first
 * attempts) wait, a queue that has used up its quota of slots is skipped. The
 * dispatcher's lock guards all state.
 *
 * @param <T> type of the tasks
 */
final class QueuesInTurn<T> extends WaitingTasks<T> {

	/**
	 * The queues that have waiting tasks and are not paused; the next queue comes first.
	 */
	private final ArrayDeque<TaskQueue<T>> turn = new ArrayDeque<>();

	QueuesInTurn(int lowMark, BacklogShare share) {
		super(lowMark, share);
	}

	@Override
	void add(TaskQueue<T> queue, Collection<? extends T> tasks) {
		queue.tasks.addAll(tasks);
		added(queue, tasks.size());
	}

	@Override
	void add(TaskQueue<T> queue, T task) {
		queue.tasks.add(task);
		added(queue, 1);
	}

	private void added(TaskQueue<T> queue, int tasks) {
		count(queue, tasks);
		if (!queue.inTurn && !queue.paused) {
			queue.inTurn = true;
			this.turn.add(queue);
		}
	}

	@Override
	void include(TaskQueue<T> queue, boolean isIncluded) {
		if (!isIncluded) {
			count(queue, -queue.tasks.size());
			leave(queue);
		}
		else if (!queue.tasks.isEmpty()) {
			added(queue, queue.tasks.size());
		}
	}

	@Override
	void drop(TaskQueue<T> queue, Predicate<? super T> over) {
		int before = queue.tasks.size();
		queue.tasks.removeIf(over);
		count(queue, queue.tasks.size() - before);
		if (queue.tasks.isEmpty()) {
			leave(queue);
		}
	}

	private void leave(TaskQueue<T> queue) {
		if (queue.inTurn) {
			this.turn.remove(queue);
			queue.inTurn = false;
		}
	}

	@Override
	int size(TaskQueue<T> queue) {
		return queue.tasks.size();
	}

	@Override
	@Nullable T first(TaskQueue<T> queue) {
		return queue.tasks.peek();
	}

	@Override
	@Nullable TaskQueue<T> next() {
		if (isUneven()) {
			return removeFirst(this::hasShareLeft);
		}
		TaskQueue<T> queue = this.turn.poll();
		while (queue != null && !hasShareLeft(queue)) {
			this.turn.add(queue);
			queue = this.turn.poll();
		}
		return queue;
	}

	@Override
	@Nullable TaskQueue<T> next(boolean ofCounted) {
		if (startable(ofCounted) == 0) {
			return null;
		}
		if (isUneven()) {
			return removeFirst((queue) -> queue.counted == ofCounted);
		}
		TaskQueue<T> queue = this.turn.remove();
		while (queue.counted != ofCounted) {
			this.turn.add(queue);
			queue = this.turn.remove();
		}
		return queue;
	}

	/** Removes the eligible queue with the highest precedence from the ring. */
	private @Nullable TaskQueue<T> removeFirst(Predicate<TaskQueue<T>> may) {
		TaskQueue<T> first = null;
		for (TaskQueue<T> queue : this.turn) {
			if ((first == null || goesBefore(queue, first)) && may.test(queue)) {
				first = queue;
			}
		}
		if (first != null) {
			this.turn.remove(first);
		}
		return first;
	}

	@Override
	void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.turn.forEach((queue) -> visitor.accept(queue.tasks.element(), queue.rank));
	}

	@Override
	boolean again(TaskQueue<T> queue) {
		return hasShareLeft(queue) && this.turn.removeLastOccurrence(queue);
	}

	/** Takes the first task of a queue and moves the queue to the end of the ring. */
	@Override
	T take(TaskQueue<T> queue) {
		T task = queue.tasks.remove();
		if (queue.tasks.isEmpty()) {
			queue.inTurn = false;
		}
		else {
			this.turn.add(queue);
		}
		count(queue, -1);
		return task;
	}

}
