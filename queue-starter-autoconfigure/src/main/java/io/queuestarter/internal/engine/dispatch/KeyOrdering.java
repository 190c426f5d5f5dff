package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Runs tasks with the same key one after the other. The first task <em>owns</em> the key
 * until it is finished, including its retries, and its slots are free. Later tasks are
 * <em>followers</em>: they wait here in order of arrival, and enter their task queue when
 * they become the owner.
 * <p>
 * With batches, followers may join the owner's batch as <em>companions</em>. For example,
 * tasks 1, 2 and 3 of a key run in one batch while task 4 waits. If the batch fails, 1, 2
 * and 3 run again one after the other, and only then does 4 start.
 * <p>
 * A key is stored only while one of its tasks is unfinished. The {@link Dispatcher}'s
 * lock guards all state.
 *
 * @param <T> type of the tasks
 */
final class KeyOrdering<T> {

	private final TaskOrder<T> order;

	/** Receives the tasks that may run. */
	private final WaitingTasks<T> queues;

	private final Map<Object, Turn<T>> turns = new HashMap<>();

	/** Number of tasks that wait for their key. */
	private int waiting;

	KeyOrdering(TaskOrder<T> order, WaitingTasks<T> queues) {
		this.order = order;
		this.queues = queues;
	}

	/** Adds tasks. Tasks that need not wait for their key go to their queue. */
	void enter(TaskQueue<T> queue, Collection<? extends T> tasks) {
		for (T task : tasks) {
			if (enters(queue, task)) {
				this.queues.add(queue, task);
			}
		}
	}

	/** Returns whether a task may be queued now. Otherwise it waits for its key. */
	private boolean enters(TaskQueue<T> queue, T task) {
		Object key = this.order.keyOf(task);
		if (key == null) {
			return true;
		}
		Turn<T> turn = this.turns.get(key);
		if (turn == null) {
			this.turns.put(key, new Turn<>(task));
			return true;
		}
		// A retried task still owns its key.
		if (turn.task == task && turn.companionSlots == 0) {
			return true;
		}
		Companion<T> companion = turn.companion(task);
		if (turn.task == task) {
			turn.queue = queue;
		}
		else if (companion != null) {
			companion.queue = queue;
		}
		else {
			turn.followers().add(new Follower<>(queue, task));
		}
		waits(queue);
		return false;
	}

	private void waits(TaskQueue<T> queue) {
		queue.following++;
		this.waiting++;
	}

	private void waitsNoLonger(TaskQueue<T> queue) {
		if (!queue.closed) {
			queue.following--;
			this.waiting--;
		}
	}

	/**
	 * Lets the next follower of a key join the batch of the given task. This is possible
	 * only if the owner and all its companions have a slot and do not run yet.
	 * @param task a task that has a slot and does not run yet
	 * @return the task that joined, or null if none may
	 */
	@Nullable Follower<T> join(T task, Predicate<T> mayStart) {
		Turn<T> turn = turnOf(task);
		if (turn == null || turn.followers == null || !turn.isAboutToRun()) {
			return null;
		}
		Follower<T> next = turn.followers.peek();
		while (next != null && next.queue().closed) {
			turn.followers.remove();
			next = turn.followers.peek();
		}
		if (next == null || !next.queue().counted || next.queue().paused || !mayStart.test(next.task())) {
			return null;
		}
		turn.followers.remove();
		waitsNoLonger(next.queue());
		turn.companions().add(new Companion<>(next.task()));
		return next;
	}

	/** A task got a slot. */
	void taken(T task) {
		Turn<T> turn = turnOf(task);
		if (turn != null) {
			turn.slots++;
			turn.companionSlots += (turn.task != task) ? 1 : 0;
		}
	}

	/** A task released its slot. */
	void freed(T task) {
		Turn<T> turn = turnOf(task);
		if (turn != null) {
			turn.slots--;
			turn.companionSlots -= (turn.task != task) ? 1 : 0;
			start(passOn(turn));
		}
	}

	/** Passes the key on if the task is its owner and is finished. */
	void ended(T task) {
		Turn<T> turn = turnOf(task);
		// Companions wait for the owner, not the other way round.
		if (turn != null && turn.task == task) {
			start(passOn(turn));
		}
	}

	private void start(@Nullable Follower<T> next) {
		if (next != null) {
			this.queues.add(next.queue(), next.task());
		}
	}

	/**
	 * The state of a task's key, or null unless the task is the owner or a companion.
	 */
	private @Nullable Turn<T> turnOf(T task) {
		Object key = this.order.keyOf(task);
		Turn<T> turn = (key != null) ? this.turns.get(key) : null;
		return (turn != null && (turn.task == task || turn.companion(task) != null)) ? turn : null;
	}

	/**
	 * Passes the key on if its owner is finished: to the next unfinished companion, or
	 * else to the next follower. Tasks of closed queues are skipped.
	 * @return the task to queue now, which may be the owner for its retry; or null
	 */
	private @Nullable Follower<T> passOn(Turn<T> turn) {
		boolean over = this.order.isOver(turn.task);
		// A finished owner keeps the key until all slots are free. An unfinished owner
		// is queued only if it was submitted again and no companion still runs.
		if (over ? turn.slots > 0 : turn.queue == null || turn.companionSlots > 0) {
			return null;
		}
		Companion<T> companion = over ? turn.nextCompanion() : null;
		while (companion != null && over) {
			again(turn.queue, turn.task);
			turn.task = companion.task;
			turn.queue = companion.queue;
			over = this.order.isOver(companion.task);
			companion = over ? turn.nextCompanion() : null;
		}
		TaskQueue<T> queue = turn.queue;
		turn.queue = null;
		Follower<T> again = again(queue, turn.task);
		if (!over) {
			return again;
		}
		Follower<T> next = poll(turn);
		while (next != null && next.queue().closed) {
			next = poll(turn);
		}
		if (next == null) {
			this.turns.remove(this.order.keyOf(turn.task));
			return null;
		}
		turn.task = next.task();
		return next;
	}

	/**
	 * Ends the wait of a task that must run again. Returns null if it did not wait or its
	 * queue is closed.
	 */
	private @Nullable Follower<T> again(@Nullable TaskQueue<T> queue, T task) {
		if (queue == null) {
			return null;
		}
		waitsNoLonger(queue);
		return queue.closed ? null : new Follower<>(queue, task);
	}

	private @Nullable Follower<T> poll(Turn<T> turn) {
		Follower<T> next = (turn.followers != null) ? turn.followers.poll() : null;
		if (next != null) {
			waitsNoLonger(next.queue());
		}
		return next;
	}

	/** Removes the tasks of a closed queue from the count. */
	void closed(TaskQueue<T> queue) {
		this.waiting -= queue.following;
		queue.following = 0;
	}

	/** Number of keys with an unfinished task. */
	int keys() {
		return this.turns.size();
	}

	/** Whether another task owns the key of a task. */
	boolean isFollower(T task) {
		Object key = this.order.keyOf(task);
		Turn<T> turn = (key != null) ? this.turns.get(key) : null;
		return turn != null && turn.task != task;
	}

	int waiting() {
		return this.waiting;
	}

	/**
	 * A task that waits for its key.
	 *
	 * @param queue where the task goes when it may run
	 * @param task the task
	 * @param <T> type of the task
	 */
	record Follower<T>(TaskQueue<T> queue, T task) {

	}

	/** A task that joined the owner of its key. */
	private static final class Companion<T> {

		private final T task;

		/** Queue for its next run, while it waits for the tasks before it. */
		private @Nullable TaskQueue<T> queue;

		Companion(T task) {
			this.task = task;
		}

	}

	/** State of one key. */
	private static final class Turn<T> {

		/** The task that owns the key. */
		private T task;

		/** Queue for the owner's next run, while companions still have slots. */
		private @Nullable TaskQueue<T> queue;

		/**
		 * Number of occupied slots. A timed-out attempt may still occupy one besides the
		 * retry.
		 */
		private int slots;

		/** Slots occupied by companions. */
		private int companionSlots;

		/** Companions in order of arrival. */
		private @Nullable ArrayDeque<Companion<T>> companions;

		private @Nullable ArrayDeque<Follower<T>> followers;

		Turn(T task) {
			this.task = task;
		}

		/**
		 * Whether the owner and all companions have exactly one slot each. That is not so
		 * while the owner has a second slot from a timed-out attempt.
		 */
		boolean isAboutToRun() {
			int waiting = (this.companions != null) ? this.companions.size() - this.companionSlots : 0;
			return waiting == 0 && this.slots - this.companionSlots == 1;
		}

		ArrayDeque<Companion<T>> companions() {
			ArrayDeque<Companion<T>> present = this.companions;
			if (present == null) {
				present = new ArrayDeque<>();
				this.companions = present;
			}
			return present;
		}

		@Nullable Companion<T> nextCompanion() {
			return (this.companions != null) ? this.companions.poll() : null;
		}

		@Nullable Companion<T> companion(T task) {
			if (this.companions != null) {
				for (Companion<T> companion : this.companions) {
					if (companion.task == task) {
						return companion;
					}
				}
			}
			return null;
		}

		ArrayDeque<Follower<T>> followers() {
			ArrayDeque<Follower<T>> present = this.followers;
			if (present == null) {
				present = new ArrayDeque<>(2);
				this.followers = present;
			}
			return present;
		}

	}

}
