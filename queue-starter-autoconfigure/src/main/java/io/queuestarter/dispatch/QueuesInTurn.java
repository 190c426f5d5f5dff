package io.queuestarter.dispatch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The queues of a {@link Dispatcher} that have waiting tasks, in round-robin order. The
 * dispatcher's lock guards all state; {@link #counted()} can be read without it.
 *
 * @param <T> type of the tasks
 */
final class QueuesInTurn<T> {

	private final ArrayDeque<TaskQueue<T>> turn = new ArrayDeque<>();

	private final int lowMark;

	/** Whether queues of a higher rank go first. */
	private boolean ranked;

	/** Number of waiting tasks in all queues. */
	private int waiting;

	/**
	 * Number of waiting tasks in counted queues. Written under the lock, read without it.
	 */
	private volatile int counted;

	/** Those of them that take room in the buffer. Written and read in the same way. */
	private volatile int buffered;

	/** The same for the buffer of the backlog. */
	private volatile int backlog;

	/** Number of waiting tasks in queues that yield. */
	private int yielding;

	private final BacklogShare share;

	/** Null unless the tasks of a queue take turns by group. */
	private @Nullable Function<? super T, Object> groupOf;

	/**
	 * Creates an empty ring.
	 * @param lowMark number of waiting tasks at which there is room for more
	 * @param share tells when the queues that yield go first
	 */
	QueuesInTurn(int lowMark, BacklogShare share) {
		this.share = share;
		this.lowMark = lowMark;
	}

	int waiting() {
		return this.waiting;
	}

	/** Number of waiting tasks in counted queues. Needs no lock. */
	int counted() {
		return this.counted;
	}

	/** Number of waiting tasks that take room in the buffer. Needs no lock. */
	int buffered() {
		return this.buffered;
	}

	/** The same for the buffer of the backlog. */
	int backlog() {
		return this.backlog;
	}

	void yieldToOthers(TaskQueue<T> queue, boolean yields) {
		count(queue, -queue.tasks.size());
		this.share.set(queue, yields);
		count(queue, queue.tasks.size());
	}

	/** Whether some of the waiting queues go before others. */
	private boolean isUneven() {
		return this.ranked || (this.yielding > 0 && this.yielding < this.waiting);
	}

	void groupBy(Function<? super T, Object> group) {
		this.groupOf = group;
	}

	java.util.Queue<T> newTasks() {
		return (this.groupOf != null) ? new FairQueue<>(this.groupOf) : new ArrayDeque<>();
	}

	void add(TaskQueue<T> queue, Collection<? extends T> tasks) {
		queue.tasks.addAll(tasks);
		added(queue, tasks.size());
	}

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

	/**
	 * Takes a queue out of the ring, or puts it back. Returns whether the low mark was
	 * reached.
	 */
	boolean pause(TaskQueue<T> queue, boolean isPaused) {
		int before = this.buffered;
		if (isPaused && !queue.paused) {
			count(queue, -queue.tasks.size());
			leave(queue);
			queue.paused = true;
		}
		else if (!isPaused && queue.paused) {
			queue.paused = false;
			if (!queue.tasks.isEmpty()) {
				added(queue, queue.tasks.size());
			}
		}
		return hasFallenToLowMark(before);
	}

	/** Drops all tasks of a queue. Returns whether the low mark was reached. */
	boolean clear(TaskQueue<T> queue) {
		int before = this.buffered;
		count(queue, -queue.tasks.size());
		queue.tasks.clear();
		leaveIfEmpty(queue);
		return hasFallenToLowMark(before);
	}

	private boolean hasFallenToLowMark(int before) {
		return before > this.lowMark && this.buffered <= this.lowMark;
	}

	/** Drops matching tasks of a queue. Returns their number. */
	int drop(TaskQueue<T> queue, Predicate<? super T> over) {
		int before = queue.tasks.size();
		queue.tasks.removeIf(over);
		int dropped = before - queue.tasks.size();
		count(queue, -dropped);
		leaveIfEmpty(queue);
		return dropped;
	}

	private void leaveIfEmpty(TaskQueue<T> queue) {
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

	/**
	 * Next queue in turn, or null if there is none. While counted tasks wait, queues that
	 * have used up their share are skipped.
	 */
	@Nullable TaskQueue<T> next() {
		if (isUneven()) {
			return first((queue) -> this.counted == 0 || !queue.share.isUsedUp());
		}
		TaskQueue<T> queue = this.turn.poll();
		while (queue != null && this.counted > 0 && queue.share.isUsedUp()) {
			this.turn.add(queue);
			queue = this.turn.poll();
		}
		return queue;
	}

	/**
	 * Next queue in turn. Counted queues are skipped if lingering batches have room for
	 * all their tasks.
	 */
	@Nullable TaskQueue<T> nextBeside(int left) {
		if (this.counted > left) {
			return next();
		}
		return (this.waiting > this.counted) ? next(false) : null;
	}

	/** Next counted queue in turn, or null if there is none. */
	@Nullable TaskQueue<T> nextCounted() {
		return (this.counted > 0) ? next(true) : null;
	}

	/** Next counted or uncounted queue in turn. There must be one. */
	private TaskQueue<T> next(boolean ofCounted) {
		if (isUneven()) {
			return Objects.requireNonNull(first((queue) -> queue.counted == ofCounted));
		}
		TaskQueue<T> queue = this.turn.remove();
		while (queue.counted != ofCounted) {
			this.turn.add(queue);
			queue = this.turn.remove();
		}
		return queue;
	}

	/** Removes the first queue that may go. Its rank decides, then whether it yields. */
	private @Nullable TaskQueue<T> first(Predicate<TaskQueue<T>> may) {
		boolean isBacklogDue = this.share.isDue();
		TaskQueue<T> first = null;
		for (TaskQueue<T> queue : this.turn) {
			if ((first == null || goesBefore(queue, first, isBacklogDue)) && may.test(queue)) {
				first = queue;
			}
		}
		if (first != null) {
			this.turn.remove(first);
		}
		return first;
	}

	private boolean goesBefore(TaskQueue<T> queue, TaskQueue<T> other, boolean isBacklogDue) {
		if (this.ranked && queue.rank != other.rank) {
			return queue.rank > other.rank;
		}
		return queue.yields != other.yields && queue.yields == isBacklogDue;
	}

	void rank(boolean isRanked) {
		this.ranked = isRanked;
	}

	void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.turn.forEach((queue) -> visitor.accept(queue.tasks.element(), queue.rank));
	}

	/**
	 * Gives the queue whose task was just taken another turn, if its share allows that.
	 */
	boolean again(TaskQueue<T> queue) {
		return (this.counted == 0 || !queue.share.isUsedUp()) && this.turn.removeLastOccurrence(queue);
	}

	/** Takes the first task of a queue and moves the queue to the end of the ring. */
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

	/** Whether the last task taken brought the queue or the total to its low mark. */
	boolean isRoom(TaskQueue<T> queue) {
		return queue.tasks.size() == queue.lowMark
				|| ((queue.buffer == TaskQueue.Buffer.BACKLOG) ? this.backlog : this.buffered) == this.lowMark;
	}

	private void count(TaskQueue<T> queue, int change) {
		if (queue.paused) {
			return;
		}
		this.waiting += change;
		if (queue.counted) {
			this.counted += change;
		}
		if (queue.buffer == TaskQueue.Buffer.COMMON) {
			this.buffered += change;
		}
		else if (queue.buffer == TaskQueue.Buffer.BACKLOG) {
			this.backlog += change;
		}
		this.yielding += queue.yields ? change : 0;
	}

}
