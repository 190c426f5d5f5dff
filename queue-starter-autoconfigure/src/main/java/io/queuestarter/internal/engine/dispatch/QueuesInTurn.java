package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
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
 */
final class QueuesInTurn<T> extends WaitingTasks<T> {

	/**
	 * The queues that have waiting tasks and are not paused; the next queue comes first.
	 */
	private final ArrayDeque<TaskQueue<T>> ring = new ArrayDeque<>();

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
		int before = queue.tasks.size();
		queue.tasks.add(task);
		added(queue, queue.tasks.size() - before);
	}

	private void added(TaskQueue<T> queue, int tasks) {
		count(queue, tasks);
		if (!queue.inRing && !queue.paused) {
			queue.inRing = true;
			this.ring.add(queue);
		}
	}

	@Override
	void include(TaskQueue<T> queue, boolean isIncluded) {
		if (!isIncluded) {
			count(queue, -queue.tasks.size());
			leaveRing(queue);
		}
		else if (!queue.tasks.isEmpty()) {
			added(queue, queue.tasks.size());
		}
	}

	@Override
	void drop(TaskQueue<T> queue, Predicate<? super T> shouldDrop) {
		int before = queue.tasks.size();
		queue.tasks.removeIf(shouldDrop);
		removed(queue, before - queue.tasks.size());
	}

	@Override
	void remove(TaskQueue<T> queue, T task) {
		removed(queue, queue.tasks.remove(task) ? 1 : 0);
	}

	private void removed(TaskQueue<T> queue, int tasks) {
		count(queue, -tasks);
		if (queue.tasks.isEmpty()) {
			leaveRing(queue);
		}
	}

	private void leaveRing(TaskQueue<T> queue) {
		if (queue.inRing) {
			this.ring.remove(queue);
			queue.inRing = false;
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
		if (hasPrecedences()) {
			return removeFirst(this::hasQuotaLeft);
		}
		TaskQueue<T> queue = this.ring.poll();
		while (queue != null && !hasQuotaLeft(queue)) {
			this.ring.add(queue);
			queue = this.ring.poll();
		}
		return queue;
	}

	@Override
	@Nullable TaskQueue<T> next(boolean ofRegular) {
		if (startable(ofRegular) == 0) {
			return null;
		}
		if (hasPrecedences()) {
			return removeFirst((queue) -> queue.regular == ofRegular);
		}
		TaskQueue<T> queue = this.ring.remove();
		while (queue.regular != ofRegular) {
			this.ring.add(queue);
			queue = this.ring.remove();
		}
		return queue;
	}

	/** Removes the eligible queue with the highest precedence from the ring. */
	private @Nullable TaskQueue<T> removeFirst(Predicate<TaskQueue<T>> isEligible) {
		TaskQueue<T> first = null;
		for (TaskQueue<T> queue : this.ring) {
			if ((first == null || goesBefore(queue, first)) && isEligible.test(queue)) {
				first = queue;
			}
		}
		if (first != null) {
			this.ring.remove(first);
		}
		return first;
	}

	@Override
	void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.ring.forEach((queue) -> visitor.accept(queue.tasks.element(), queue.rank));
	}

	@Override
	boolean repeatTurn(TaskQueue<T> queue) {
		return hasQuotaLeft(queue) && this.ring.removeLastOccurrence(queue);
	}

	/** Takes the first task of a queue and moves the queue to the end of the ring. */
	@Override
	T take(TaskQueue<T> queue) {
		T task = queue.tasks.remove();
		if (queue.tasks.isEmpty()) {
			queue.inRing = false;
		}
		else {
			this.ring.add(queue);
		}
		count(queue, -1);
		return task;
	}

	/** Takes further tasks of the queue whose task was just taken. It must have them. */
	void takeMore(TaskQueue<T> queue, int number, List<? super T> taken) {
		for (int left = number; left > 0; left--) {
			taken.add(queue.tasks.remove());
		}
		count(queue, -number);
		if (queue.tasks.isEmpty()) {
			queue.inRing = false;
			this.ring.removeLast();
		}
	}

	/** Returns tasks of {@link #takeMore} to the head of their queue. */
	void putBack(TaskQueue<T> queue, List<T> tasks) {
		tasks.reversed().forEach(((Deque<T>) queue.tasks)::addFirst);
		added(queue, tasks.size());
	}

}
