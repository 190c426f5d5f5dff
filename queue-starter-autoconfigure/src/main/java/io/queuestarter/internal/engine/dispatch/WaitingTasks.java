package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The tasks of a {@link Dispatcher} that have no slot. This class counts them, and a
 * subclass decides which goes next. The dispatcher's lock guards all state.
 * <p>
 * A <em>regular</em> task queue holds first attempts. A <em>secondary</em> queue, such as
 * that of the retries, has only a quota of the slots while regular tasks wait. A queue
 * that <em>yields</em> holds the backlog of {@code fresh-first}, and lets new records go
 * first. When the number of waiting tasks falls to a <em>low mark</em>, the consumer
 * should add more.
 */
abstract sealed class WaitingTasks<T> permits QueuesInTurn, TenantsInTurn {

	private final int lowMark;

	private final BacklogShare backlogShare;

	/** Whether queues of a higher rank go first. */
	private boolean ranked;

	/** Number of tasks that wait for a slot, in all queues. */
	private int waiting;

	/** Waiting tasks in regular queues. Written under the lock, read without it. */
	private volatile int regular;

	/**
	 * Waiting tasks that count towards the common record buffer. Written under the lock,
	 * read without it.
	 */
	private volatile int buffered;

	/**
	 * Waiting tasks that count towards the buffer of the backlog. Written under the lock,
	 * read without it.
	 */
	private volatile int backlog;

	/** Number of waiting tasks in queues that yield. */
	private int yielding;

	WaitingTasks(int lowMark, BacklogShare backlogShare) {
		this.backlogShare = backlogShare;
		this.lowMark = lowMark;
	}

	void add(TaskQueue<T> queue, Collection<? extends T> tasks) {
		tasks.forEach((task) -> add(queue, task));
	}

	abstract void add(TaskQueue<T> queue, T task);

	/** Drops one task, if it waits in this queue. */
	abstract void remove(TaskQueue<T> queue, T task);

	/** Drops matching tasks of a queue. */
	abstract void drop(TaskQueue<T> queue, Predicate<? super T> shouldDrop);

	/**
	 * Adds the tasks of a queue to the rotation and the counts, or removes them. The
	 * queue must not be marked as paused.
	 */
	abstract void include(TaskQueue<T> queue, boolean isIncluded);

	/** Number of the tasks of a queue. */
	abstract int size(TaskQueue<T> queue);

	/** Number of the tasks of a queue, without the tasks of tenants at their limit. */
	int sizeBelowLimit(TaskQueue<T> queue) {
		return size(queue);
	}

	/** The task of a queue whose turn is next, or null. */
	abstract @Nullable T first(TaskQueue<T> queue);

	abstract void forEachNext(ObjIntConsumer<? super T> visitor);

	/**
	 * Next queue in turn, or null if there is none. While regular tasks wait, queues that
	 * have used up their quota are skipped. The caller must {@link #take} its task.
	 */
	abstract @Nullable TaskQueue<T> next();

	/**
	 * Next queue in turn among only the regular or only the secondary queues, or null.
	 * Quotas are not checked.
	 */
	abstract @Nullable TaskQueue<T> next(boolean ofRegular);

	/**
	 * Gives the queue whose task was just taken another turn, if its quota allows that.
	 */
	abstract boolean repeatTurn(TaskQueue<T> queue);

	/** Takes a task of the queue whose turn it is. */
	abstract T take(TaskQueue<T> queue);

	/** Number of regular or of secondary tasks that may take a free slot. */
	int startable(boolean ofRegular) {
		return ofRegular ? this.regular : this.waiting - this.regular;
	}

	/** Number of waiting tasks in regular queues. Needs no lock. */
	final int regular() {
		return this.regular;
	}

	/** Number of waiting tasks that count towards the common buffer. Needs no lock. */
	final int buffered() {
		return this.buffered;
	}

	/**
	 * Number of waiting tasks that count towards the buffer of the backlog. Needs no
	 * lock.
	 */
	final int backlog() {
		return this.backlog;
	}

	/**
	 * Number of tasks that may start if the queues that yield get only so many slots.
	 */
	final int startableWithin(int slotsOfYielding) {
		return (this.yielding == 0) ? Integer.MAX_VALUE
				: this.waiting - this.yielding + Math.max(0, slotsOfYielding - this.backlogShare.runningOfYielding());
	}

	final void yieldToOthers(TaskQueue<T> queue, boolean yields) {
		boolean wasPaused = queue.paused;
		if (!wasPaused) {
			include(queue, false);
		}
		this.backlogShare.setYielding(queue, yields);
		if (!wasPaused) {
			include(queue, true);
		}
	}

	final void pause(TaskQueue<T> queue, boolean isPaused) {
		if (isPaused && !queue.paused) {
			include(queue, false);
			queue.paused = true;
		}
		else if (!isPaused && queue.paused) {
			queue.paused = false;
			include(queue, true);
		}
	}

	final boolean hasFallenToLowMark(int before) {
		return before > this.lowMark && this.buffered <= this.lowMark;
	}

	/** Number of calls that may run beyond those that the {@link CallGate} allows. */
	int extraCalls() {
		return 0;
	}

	/** Whether the tasks just taken brought the queue or the total to its low mark. */
	boolean isAtLowMark(TaskQueue<T> queue, int taken) {
		return hasFallenTo(queue.lowMark, sizeBelowLimit(queue), taken) || hasFallenTo(this.lowMark,
				(queue.buffer == TaskQueue.Buffer.BACKLOG) ? this.backlog : this.buffered, taken);
	}

	private static boolean hasFallenTo(int mark, int left, int taken) {
		return left <= mark && left + taken > mark;
	}

	final void useRanks(boolean isRanked) {
		this.ranked = isRanked;
	}

	final boolean isRanked() {
		return this.ranked;
	}

	/**
	 * Whether its quota lets a queue start a task. A used-up quota is ignored while no
	 * regular task can start, because the slot would stay empty.
	 */
	final boolean hasQuotaLeft(TaskQueue<T> queue) {
		return !queue.quota.isUsedUp() || startable(true) == 0;
	}

	/** Whether some of the waiting queues go before others. */
	final boolean hasPrecedences() {
		return this.ranked || (this.yielding > 0 && this.yielding < this.waiting);
	}

	/**
	 * Whether a queue has precedence over another. The higher rank goes first. At equal
	 * rank, a yielding queue goes last, unless the backlog's share of the slots is due.
	 */
	final boolean goesBefore(TaskQueue<T> queue, TaskQueue<T> other) {
		if (this.ranked && queue.rank != other.rank) {
			return queue.rank > other.rank;
		}
		return queue.yields != other.yields && queue.yields == this.backlogShare.isDue();
	}

	/**
	 * Changes the number of tasks that wait for a slot. Tasks of a paused queue are not
	 * counted.
	 */
	final void count(TaskQueue<T> queue, int change) {
		if (queue.paused) {
			return;
		}
		this.waiting += change;
		if (queue.regular) {
			this.regular += change;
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
