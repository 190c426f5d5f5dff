package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The tasks of a {@link Dispatcher} that have no slot. This class counts them, and a
 * subclass decides which goes next. The dispatcher's lock guards all state.
 *
 * @param <T> type of the tasks
 */
abstract sealed class WaitingTasks<T> permits QueuesInTurn, TenantsInTurn {

	private final int lowMark;

	private final BacklogShare share;

	/** Whether queues of a higher rank go first. */
	private boolean ranked;

	/** Number of tasks that wait for a slot, in all queues. */
	private int waiting;

	/** Those of them in counted queues. Written under the lock, read without it. */
	private volatile int counted;

	/** Those of them that take room in the buffer. Written and read in the same way. */
	private volatile int buffered;

	/** The same for the buffer of the backlog. */
	private volatile int backlog;

	/** Number of waiting tasks in queues that yield. */
	private int yielding;

	/**
	 * Starts without tasks.
	 * @param lowMark number of waiting tasks at which there is room for more
	 * @param share tells when the queues that yield go first
	 */
	WaitingTasks(int lowMark, BacklogShare share) {
		this.share = share;
		this.lowMark = lowMark;
	}

	abstract void add(TaskQueue<T> queue, Collection<? extends T> tasks);

	abstract void add(TaskQueue<T> queue, T task);

	/** Drops matching tasks of a queue. */
	abstract void drop(TaskQueue<T> queue, Predicate<? super T> over);

	/** Lets the tasks of a queue that is not paused take turns, or ends that. */
	abstract void include(TaskQueue<T> queue, boolean isIncluded);

	/** Number of the tasks of a queue. */
	abstract int size(TaskQueue<T> queue);

	/** The same without those of tenants at their limit. */
	int sizeBelowLimit(TaskQueue<T> queue) {
		return size(queue);
	}

	/** The task of a queue whose turn is next, or null. */
	abstract @Nullable T first(TaskQueue<T> queue);

	abstract void forEachNext(ObjIntConsumer<? super T> visitor);

	/**
	 * Next queue in turn, or null if there is none. While counted tasks wait, queues that
	 * have used up their share are skipped. The caller must {@link #take} its task.
	 */
	abstract @Nullable TaskQueue<T> next();

	/** The same among the counted or the uncounted queues. */
	abstract @Nullable TaskQueue<T> next(boolean ofCounted);

	/**
	 * Gives the queue whose task was just taken another turn, if its share allows that.
	 */
	abstract boolean again(TaskQueue<T> queue);

	/** Takes a task of the queue whose turn it is. */
	abstract T take(TaskQueue<T> queue);

	/**
	 * Next queue in turn. Counted queues are skipped if lingering batches have room for
	 * all their tasks.
	 */
	final @Nullable TaskQueue<T> nextBeside(int left) {
		return (startable(true) > left) ? next() : next(false);
	}

	/** Number of counted or uncounted tasks that may have a free slot. */
	int startable(boolean ofCounted) {
		return ofCounted ? this.counted : this.waiting - this.counted;
	}

	/** Number of waiting tasks in counted queues. Needs no lock. */
	final int counted() {
		return this.counted;
	}

	/** Number of waiting tasks that take room in the buffer. Needs no lock. */
	final int buffered() {
		return this.buffered;
	}

	/** The same for the buffer of the backlog. */
	final int backlog() {
		return this.backlog;
	}

	final void yieldToOthers(TaskQueue<T> queue, boolean yields) {
		boolean wasPaused = queue.paused;
		if (!wasPaused) {
			include(queue, false);
		}
		this.share.set(queue, yields);
		if (!wasPaused) {
			include(queue, true);
		}
	}

	/** Pauses or continues a queue. Returns whether the low mark was reached. */
	final boolean pause(TaskQueue<T> queue, boolean isPaused) {
		int before = this.buffered;
		if (isPaused && !queue.paused) {
			include(queue, false);
			queue.paused = true;
		}
		else if (!isPaused && queue.paused) {
			queue.paused = false;
			include(queue, true);
		}
		return hasFallenToLowMark(before);
	}

	/** Drops all tasks of a queue. Returns whether the low mark was reached. */
	final boolean clear(TaskQueue<T> queue) {
		int before = this.buffered;
		drop(queue, (task) -> true);
		return hasFallenToLowMark(before);
	}

	private boolean hasFallenToLowMark(int before) {
		return before > this.lowMark && this.buffered <= this.lowMark;
	}

	/** Whether the last task taken brought the queue or the total to its low mark. */
	boolean isRoom(TaskQueue<T> queue) {
		return sizeBelowLimit(queue) == queue.lowMark
				|| ((queue.buffer == TaskQueue.Buffer.BACKLOG) ? this.backlog : this.buffered) == this.lowMark;
	}

	final void rank(boolean isRanked) {
		this.ranked = isRanked;
	}

	final boolean isRanked() {
		return this.ranked;
	}

	final boolean hasShareLeft(TaskQueue<T> queue) {
		return !queue.share.isUsedUp() || startable(true) == 0;
	}

	/** Whether some of the waiting queues go before others. */
	final boolean isUneven() {
		return this.ranked || (this.yielding > 0 && this.yielding < this.waiting);
	}

	/** The rank decides, then whether a queue yields. */
	final boolean goesBefore(TaskQueue<T> queue, TaskQueue<T> other) {
		if (this.ranked && queue.rank != other.rank) {
			return queue.rank > other.rank;
		}
		return queue.yields != other.yields && queue.yields == this.share.isDue();
	}

	/**
	 * Changes the number of tasks that wait for a slot. Those of a paused queue do not.
	 */
	final void count(TaskQueue<T> queue, int change) {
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
