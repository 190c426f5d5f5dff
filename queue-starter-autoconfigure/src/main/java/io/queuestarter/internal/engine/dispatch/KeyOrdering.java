package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Runs tasks with the same key one after the other. The first task <em>owns</em> the key
 * until it is finished, including its retries, and its slots are free. Even its own retry
 * waits for that. Later tasks are <em>followers</em>: they wait here in order of arrival,
 * and enter their task queue when they become the owner.
 * <p>
 * With batches, followers may join the owner's batch as <em>companions</em>. For example,
 * tasks 1, 2 and 3 of a key run in one batch while task 4 waits. If the batch fails, 1, 2
 * and 3 run again, and only then does 4 start. They share a batch again as far as they
 * return to a regular queue, and otherwise run one after the other.
 * <p>
 * An <em>overtaker</em> takes the key from an owner with a later position, as soon as no
 * task of the key has a slot. That owner becomes its first companion, and so runs next.
 * <p>
 * With {@link Superseding}, a follower ends the tasks before it that wait. They pass the
 * key on as any finished task does.
 * <p>
 * A key is stored only while one of its tasks is unfinished. The {@link Dispatcher}'s
 * lock guards all state.
 */
final class KeyOrdering<T> {

	private final TaskOrder<T> order;

	/** Receives the tasks that may run. */
	private final WaitingTasks<T> waitingTasks;

	private final Map<Object, KeyState<T>> keyStates = new HashMap<>();

	/** Number of tasks that wait for their key. */
	private int waiting;

	private @Nullable Superseding<T> superseding;

	KeyOrdering(TaskOrder<T> order, WaitingTasks<T> waitingTasks) {
		this.order = order;
		this.waitingTasks = waitingTasks;
	}

	void supersedeBy(Superseding<T> rule) {
		this.superseding = rule;
	}

	/** Creates a collection for tasks that wait for a slot. */
	Queue<T> newLine() {
		return (this.superseding != null) ? new KeyedLine<>(this.order) : new ArrayDeque<>(2);
	}

	/**
	 * Claims the superseded tasks with the keys of these tasks.
	 * @return the tasks that the caller must end, the newest of each key first
	 */
	List<T> claimSuperseded(Collection<? extends T> tasks) {
		Superseding<T> rule = this.superseding;
		if (rule == null) {
			return List.of();
		}
		List<T> claimed = new ArrayList<>();
		for (T task : tasks) {
			KeyState<T> keyState = isSupersedable(task) ? this.keyStates.get(this.order.keyOf(task)) : null;
			Follower<T> last = (keyState != null && keyState.followers != null) ? keyState.followers.peekLast() : null;
			// The last follower stands for all that were submitted with it.
			if (keyState != null && last != null
					&& (last.task() == task || keyState.task == task || keyState.companion(task) != null)) {
				claimSuperseded(keyState, rule, claimed);
			}
		}
		return claimed;
	}

	private void claimSuperseded(KeyState<T> keyState, Superseding<T> rule, List<T> claimed) {
		Map<Object, T> newest = new HashMap<>(2);
		for (Follower<T> follower : keyState.followers().reversed()) {
			if (!claim(follower.task(), false, newest, claimed) && rule.maySupersede(follower.task())) {
				newest.putIfAbsent(rule.scopeOf(follower.task()), follower.task());
			}
		}
		if (keyState.companions != null) {
			keyState.companions.forEach((companion) -> claim(companion.task, false, newest, claimed));
		}
		T owner = keyState.task;
		if (claim(owner, keyState.slots > 0 && keyState.queue == null, newest, claimed)
				&& !rule.keepsPlace(Objects.requireNonNull(newest.get(rule.scopeOf(owner))))) {
			this.waitingTasks.remove(keyState.lastQueue, owner);
		}
	}

	/** Claims a task if the newest one of its scope supersedes it. */
	private boolean claim(T older, boolean hasSlot, Map<Object, T> newest, List<T> claimed) {
		Superseding<T> rule = Objects.requireNonNull(this.superseding);
		T newer = newest.get(rule.scopeOf(older));
		return newer != null && rule.claim(older, newer, hasSlot) && claimed.add(older);
	}

	private boolean isSupersedable(T task) {
		return this.superseding != null && this.superseding.scopeOf(task) != null;
	}

	/** Adds tasks. Tasks that need not wait for their key go to their queue. */
	void enter(TaskQueue<T> queue, Collection<? extends T> tasks) {
		for (T task : tasks) {
			if (tryAcquireKey(queue, task)) {
				this.waitingTasks.add(queue, task);
			}
		}
	}

	/** Returns whether a task may be queued now. Otherwise it waits for its key. */
	private boolean tryAcquireKey(TaskQueue<T> queue, T task) {
		Object key = this.order.keyOf(task);
		if (key == null) {
			return true;
		}
		KeyState<T> keyState = this.keyStates.get(key);
		if (keyState == null) {
			this.keyStates.put(key, new KeyState<>(task, queue));
			return true;
		}
		// A retried task still owns its key. It waits only until its last call, and those
		// of its companions, have returned.
		if (keyState.task == task && keyState.slots == 0) {
			keyState.lastQueue = queue;
			return true;
		}
		Companion<T> companion = keyState.companion(task);
		if (keyState.task == task) {
			// An operator may submit it a second time.
			endWaitForRetry(keyState.queue, task);
			keyState.queue = queue;
		}
		else if (companion != null) {
			companion.queue = queue;
		}
		else if (this.order.mayOvertake(task)) {
			keyState.overtakers(this.order).add(new Follower<>(queue, task));
		}
		else {
			keyState.followers().add(new Follower<>(queue, task));
		}
		countWaiting(queue);
		if (keyState.overtakers != null) {
			queueNext(keyState);
		}
		return false;
	}

	private void countWaiting(TaskQueue<T> queue) {
		queue.waitingForKey++;
		this.waiting++;
	}

	private void uncountWaiting(TaskQueue<T> queue) {
		if (!queue.closed) {
			queue.waitingForKey--;
			this.waiting--;
		}
	}

	/**
	 * Lets the next task of a key join the batch of the given task: a companion that must
	 * run again, or else a follower. This is possible only if all tasks before it have a
	 * slot and do not run yet.
	 * @param task a task that has a slot and does not run yet
	 * @return the task that joined, or null if none may
	 */
	@Nullable Follower<T> join(T task, Predicate<T> mayStart) {
		KeyState<T> keyState = stateOf(task);
		if (keyState == null || keyState.slots - keyState.companionSlots != 1 || peek(keyState.overtakers) != null
				|| isSupersedable(task)) {
			return null;
		}
		Companion<T> companion = firstWithoutSlot(keyState);
		if (companion != null) {
			TaskQueue<T> queue = companion.queue;
			if (queue == null || !queue.regular || !queue.isServed() || !mayStart.test(companion.task)) {
				return null;
			}
			companion.queue = null;
			return endWaitForRetry(queue, companion.task);
		}
		Follower<T> next = peek(keyState.followers);
		if (next == null || !next.queue().regular || next.queue().paused || !mayStart.test(next.task())) {
			return null;
		}
		poll(keyState.followers);
		keyState.companions().add(new Companion<>(next.task()));
		return next;
	}

	/**
	 * The first unfinished companion without a slot. Forgets the finished ones before it.
	 */
	private @Nullable Companion<T> firstWithoutSlot(KeyState<T> keyState) {
		if (keyState.companions == null || keyState.companions.size() == keyState.companionSlots) {
			return null;
		}
		for (Iterator<Companion<T>> all = keyState.companions.iterator(); all.hasNext();) {
			Companion<T> companion = all.next();
			if (!companion.hasSlot) {
				if (!this.order.isFinished(companion.task)) {
					return companion;
				}
				all.remove();
				endWaitForRetry(companion.queue, companion.task);
			}
		}
		return null;
	}

	/** A task got a slot. */
	void taken(T task) {
		KeyState<T> keyState = stateOf(task);
		if (keyState != null) {
			keyState.countSlot(task, 1);
		}
	}

	/** A task released its slot. */
	void freed(T task) {
		KeyState<T> keyState = stateOf(task);
		if (keyState != null) {
			keyState.countSlot(task, -1);
			queueNext(keyState);
		}
	}

	/** Passes the key on if the task is its owner and is finished. */
	void ended(T task) {
		KeyState<T> keyState = stateOf(task);
		// Companions wait for the owner, not the other way round.
		if (keyState != null && keyState.task == task) {
			queueNext(keyState);
		}
		else if (isSupersedable(task) && this.order.isFinished(task)) {
			forgetFollower(task);
		}
	}

	/** Superseded tasks end from the newest on, so the search is short. */
	private void forgetFollower(T task) {
		Iterator<Follower<T>> newestFirst = followersOf(task).descendingIterator();
		while (newestFirst.hasNext()) {
			Follower<T> follower = newestFirst.next();
			if (follower.task() == task) {
				newestFirst.remove();
				uncountWaiting(follower.queue());
				return;
			}
		}
	}

	/** Queues the task of a key that may run now, unless it is queued already. */
	private void queueNext(KeyState<T> keyState) {
		Follower<T> next = passKeyOn(keyState);
		Follower<T> overtaker = (keyState.slots == 0) ? peek(keyState.overtakers) : null;
		if (overtaker != null && this.order.positionOf(overtaker.task()) < this.order.positionOf(keyState.task)) {
			makeOwnerCompanion(keyState, (next != null) ? next.queue() : withdrawOwner(keyState));
			next = poll(keyState.overtakers);
			keyState.task = overtaker.task();
		}
		if (next != null) {
			keyState.lastQueue = next.queue();
			this.waitingTasks.add(next.queue(), next.task());
		}
	}

	/**
	 * Takes the owner out of its task queue, and returns that queue. Returns null if the
	 * owner waits elsewhere, for example for its retry.
	 */
	private @Nullable TaskQueue<T> withdrawOwner(KeyState<T> keyState) {
		AtomicBoolean isFound = new AtomicBoolean();
		this.waitingTasks.drop(keyState.lastQueue, (task) -> task == keyState.task && !isFound.getAndSet(true));
		return isFound.get() ? keyState.lastQueue : null;
	}

	private void makeOwnerCompanion(KeyState<T> keyState, @Nullable TaskQueue<T> submittedTo) {
		Companion<T> former = new Companion<>(keyState.task);
		former.queue = submittedTo;
		if (submittedTo != null) {
			countWaiting(submittedTo);
		}
		keyState.companions().addFirst(former);
	}

	/**
	 * The state of a task's key, or null unless the task is the owner or a companion.
	 */
	private @Nullable KeyState<T> stateOf(T task) {
		Object key = this.order.keyOf(task);
		KeyState<T> keyState = (key != null) ? this.keyStates.get(key) : null;
		return (keyState != null && (keyState.task == task || keyState.companion(task) != null)) ? keyState : null;
	}

	/**
	 * Passes the key on if its owner is finished: to the next unfinished companion, or
	 * else to the next follower or overtaker. Tasks of closed queues are skipped.
	 * @return the task to queue now, which may be the owner for its retry; or null
	 */
	private @Nullable Follower<T> passKeyOn(KeyState<T> keyState) {
		boolean isFinished = this.order.isFinished(keyState.task);
		// Nothing starts until all slots are free. An unfinished owner is queued only if
		// it was submitted again.
		if (keyState.slots > 0 || (!isFinished && keyState.queue == null)) {
			return null;
		}
		Companion<T> companion = isFinished ? keyState.nextCompanion() : null;
		while (companion != null && isFinished) {
			endWaitForRetry(keyState.queue, keyState.task);
			keyState.task = companion.task;
			keyState.queue = companion.queue;
			isFinished = this.order.isFinished(companion.task);
			companion = isFinished ? keyState.nextCompanion() : null;
		}
		TaskQueue<T> queue = keyState.queue;
		keyState.queue = null;
		Follower<T> retry = endWaitForRetry(queue, keyState.task);
		if (!isFinished) {
			return retry;
		}
		Follower<T> next = poll(keyState.followers);
		next = (next != null) ? next : poll(keyState.overtakers);
		if (next == null) {
			this.keyStates.remove(this.order.keyOf(keyState.task));
			return null;
		}
		keyState.task = next.task();
		return next;
	}

	/**
	 * Ends the wait of a task that must run again. Returns null if it did not wait or its
	 * queue is closed.
	 */
	private @Nullable Follower<T> endWaitForRetry(@Nullable TaskQueue<T> queue, T task) {
		if (queue == null) {
			return null;
		}
		uncountWaiting(queue);
		return queue.closed ? null : new Follower<>(queue, task);
	}

	/** The first task whose queue is not closed, or null. Forgets those before it. */
	private @Nullable Follower<T> peek(@Nullable Queue<Follower<T>> tasks) {
		while (tasks != null && !tasks.isEmpty() && tasks.element().queue().closed) {
			tasks.remove();
		}
		return (tasks != null) ? tasks.peek() : null;
	}

	/** Takes the task that {@link #peek} finds. */
	private @Nullable Follower<T> poll(@Nullable Queue<Follower<T>> tasks) {
		Follower<T> next = peek(tasks);
		if (tasks != null && next != null) {
			uncountWaiting(tasks.remove().queue());
		}
		return next;
	}

	/**
	 * Removes the newest tasks of a key, as long as they are followers and can be
	 * claimed. It stops at a finished follower, so that no finished task lies between
	 * them. Other followers among them are removed, too, if they can be claimed.
	 * @param tasks tasks of one key, in order of arrival
	 * @return the number of tasks that were removed from the end of that list
	 */
	int withdrawFollowers(List<T> tasks, Predicate<T> claim) {
		int left = tasks.size();
		Iterator<Follower<T>> newestFirst = followersOf(tasks.get(left - 1)).descendingIterator();
		while (left > 0 && newestFirst.hasNext()) {
			Follower<T> follower = newestFirst.next();
			boolean isNext = follower.task() == tasks.get(left - 1);
			if (claim.test(follower.task())) {
				newestFirst.remove();
				uncountWaiting(follower.queue());
				left -= isNext ? 1 : 0;
			}
			else if (isNext || this.order.wouldRepeat(follower.task())) {
				break;
			}
		}
		return tasks.size() - left;
	}

	/**
	 * Whether a task with this one's key has finished before its turn, or may be
	 * superseded at any time.
	 */
	boolean hasFinishedFollower(T task) {
		return isSupersedable(task)
				|| followersOf(task).stream().anyMatch((follower) -> this.order.wouldRepeat(follower.task()));
	}

	private ArrayDeque<Follower<T>> followersOf(T task) {
		KeyState<T> keyState = this.keyStates.get(this.order.keyOf(task));
		return (keyState != null && keyState.followers != null) ? keyState.followers : new ArrayDeque<>(0);
	}

	/** Removes the tasks of a closed queue from the count. */
	void closed(TaskQueue<T> queue) {
		this.waiting -= queue.waitingForKey;
		queue.waitingForKey = 0;
	}

	/** Number of keys with an unfinished task. */
	int keys() {
		return this.keyStates.size();
	}

	/** Whether another task owns the key of a task. */
	boolean isFollower(T task) {
		Object key = this.order.keyOf(task);
		KeyState<T> keyState = (key != null) ? this.keyStates.get(key) : null;
		return keyState != null && keyState.task != task;
	}

	/** Whether a task must run again, and waits until the slots of its key are free. */
	boolean awaitsLastCall(T task) {
		KeyState<T> keyState = stateOf(task);
		return keyState != null && keyState.task == task && keyState.queue != null;
	}

	int waiting() {
		return this.waiting;
	}

	/**
	 * A task that waits for its key.
	 *
	 * @param queue where the task goes when it may run
	 */
	record Follower<T>(TaskQueue<T> queue, T task) {

	}

	/** A task that joined the owner of its key. */
	private static final class Companion<T> {

		private final T task;

		/** Queue for its next run, while it waits for the tasks before it. */
		private @Nullable TaskQueue<T> queue;

		private boolean hasSlot;

		Companion(T task) {
			this.task = task;
		}

	}

	/** State of one key. */
	private static final class KeyState<T> {

		/** The task that owns the key. */
		private T task;

		/**
		 * Queue for the owner's next run, while it or its companions still have slots.
		 */
		private @Nullable TaskQueue<T> queue;

		/** Number of occupied slots. */
		private int slots;

		/** Slots occupied by companions. */
		private int companionSlots;

		/** Companions in order of arrival. */
		private @Nullable ArrayDeque<Companion<T>> companions;

		private @Nullable ArrayDeque<Follower<T>> followers;

		/** The overtakers, the earliest position first. */
		private @Nullable Queue<Follower<T>> overtakers;

		/** The task queue that the owner has entered last. */
		private TaskQueue<T> lastQueue;

		KeyState(T task, TaskQueue<T> queue) {
			this.task = task;
			this.lastQueue = queue;
		}

		Queue<Follower<T>> overtakers(TaskOrder<T> order) {
			if (this.overtakers == null) {
				this.overtakers = new PriorityQueue<>(
						Comparator.comparingLong((each) -> order.positionOf(each.task())));
			}
			return this.overtakers;
		}

		/** The owner or a companion has got a slot (1), or has released it (-1). */
		void countSlot(T member, int change) {
			this.slots += change;
			Companion<T> companion = (this.task != member) ? companion(member) : null;
			if (companion != null) {
				companion.hasSlot = change > 0;
				this.companionSlots += change;
			}
		}

		ArrayDeque<Companion<T>> companions() {
			if (this.companions == null) {
				this.companions = new ArrayDeque<>();
			}
			return this.companions;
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
			if (this.followers == null) {
				this.followers = new ArrayDeque<>(2);
			}
			return this.followers;
		}

	}

}
