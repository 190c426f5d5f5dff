package io.queuestarter.internal.engine.dispatch;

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
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.KeyState.Companion;
import io.queuestarter.internal.engine.gate.Gate;
import io.queuestarter.internal.engine.gate.Obstacle;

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
	private final Lines<T> lines;

	private final Gate<T> gate;

	private final Map<Object, KeyState<T>> keys = new HashMap<>();

	/** Number of tasks that wait for their key. */
	private int waiting;

	private @Nullable Superseding<T> superseding;

	KeyOrdering(TaskOrder<T> order, Lines<T> lines, Gate<T> gate) {
		this.order = order;
		this.lines = lines;
		this.gate = gate;
	}

	void supersedeBy(Superseding<T> rule) {
		this.superseding = rule;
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
			KeyState<T> key = isSupersedable(task) ? keyOf(task) : null;
			Entry<T> last = (key != null) ? key.last : null;
			// The last follower stands for all that were submitted with it.
			if (key != null && last != null
					&& (last.task == task || key.owner == task || key.companion(task) != null)) {
				claimSuperseded(key, rule, claimed);
			}
		}
		return claimed;
	}

	private void claimSuperseded(KeyState<T> key, Superseding<T> rule, List<T> claimed) {
		Map<Object, T> newest = new HashMap<>(2);
		for (Entry<T> follower = key.last; follower != null; follower = follower.previous) {
			if (!claim(follower.task, false, newest, claimed) && rule.maySupersede(follower.task)) {
				newest.putIfAbsent(rule.scopeOf(follower.task), follower.task);
			}
		}
		if (key.companions != null) {
			key.companions.forEach((companion) -> claim(companion.task, false, newest, claimed));
		}
		if (claim(key.owner, key.slots > 0 && key.retryQueue == null, newest, claimed)
				&& !rule.keepsPlace(Objects.requireNonNull(newest.get(rule.scopeOf(key.owner))))) {
			withdrawOwner(key);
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

	/** Adds tasks. Tasks that need not wait for their key go to their line. */
	void enter(TaskQueue<T> queue, Collection<? extends T> tasks) {
		for (T task : tasks) {
			Object id = this.order.keyOf(task);
			KeyState<T> key = (id != null) ? this.keys.get(id) : null;
			if (id != null && key == null) {
				key = new KeyState<>(id, task);
				this.keys.put(id, key);
			}
			// A retried task still owns its key. It waits only until its last call, and
			// those
			// of its companions, have returned.
			if (key == null || (key.owner == task && key.slots == 0)) {
				queue(new Entry<>(task, queue, key), null);
			}
			else {
				await(key, queue, task);
			}
		}
	}

	/**
	 * Lets a task wait for a slot. A key has at most one entry in the lines.
	 * @param place the entry whose place it takes, or null
	 */
	private void queue(Entry<T> submitted, @Nullable Entry<T> place) {
		TaskQueue<T> inherited = (this.superseding != null) ? this.superseding.inheritedQueue(submitted.task) : null;
		Entry<T> entry = (inherited != null && !inherited.closed)
				? new Entry<>(submitted.task, inherited, submitted.key) : submitted;
		this.lines.add(entry, place);
		if (entry.key != null) {
			withdrawOwner(entry.key);
			entry.key.queued = entry;
		}
	}

	private void await(KeyState<T> key, TaskQueue<T> queue, T task) {
		Companion<T> companion = key.companion(task);
		if (key.owner == task) {
			// An operator may submit it a second time.
			endWaitForRetry(key, key.retryQueue, task);
			key.retryQueue = queue;
		}
		else if (companion != null) {
			companion.queue = queue;
		}
		else if (this.order.mayOvertake(task)) {
			if (key.overtakers == null) {
				key.overtakers = new PriorityQueue<>(
						Comparator.comparingLong((each) -> this.order.positionOf(each.task)));
			}
			key.overtakers.add(new Entry<>(task, queue, key));
		}
		else {
			key.add(new Entry<>(task, queue, key));
		}
		countWaiting(queue);
		if (key.overtakers != null) {
			queueNext(key);
		}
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
	 * @param member a task that has a slot and does not run yet
	 * @return the task that joined, or null if none may
	 */
	@Nullable Entry<T> join(Entry<T> member, Predicate<T> mayStart) {
		KeyState<T> key = member.key;
		if (key == null || key.slots - key.companionSlots != 1 || firstOvertaker(key) != null
				|| isSupersedable(member.task)) {
			return null;
		}
		Companion<T> companion = firstWithoutSlot(key);
		if (companion != null) {
			TaskQueue<T> queue = companion.queue;
			if (queue == null || !queue.regular || !queue.isServed() || !mayStart.test(companion.task)) {
				return null;
			}
			companion.queue = null;
			return endWaitForRetry(key, queue, companion.task);
		}
		Entry<T> next = firstFollower(key);
		if (next == null || !next.queue.regular || next.queue.paused || !mayStart.test(next.task)) {
			return null;
		}
		remove(key, next);
		key.companions().add(new Companion<>(next.task));
		return next;
	}

	/**
	 * The first unfinished companion without a slot. Forgets the finished ones before it.
	 */
	private @Nullable Companion<T> firstWithoutSlot(KeyState<T> key) {
		if (key.companions == null || key.companions.size() == key.companionSlots) {
			return null;
		}
		for (Iterator<Companion<T>> all = key.companions.iterator(); all.hasNext();) {
			Companion<T> companion = all.next();
			if (!companion.hasSlot) {
				if (!this.order.isFinished(companion.task)) {
					return companion;
				}
				all.remove();
				endWaitForRetry(key, companion.queue, companion.task);
			}
		}
		return null;
	}

	/** The slot of a task no longer holds its key. A further call has no effect. */
	void freed(Entry<T> entry) {
		KeyState<T> key = entry.key;
		if (key != null) {
			entry.key = null;
			key.countSlot(entry.task, -1);
			queueNext(key);
		}
	}

	/**
	 * Makes the first follower the owner, because it gets the slot of a finished task.
	 */
	void passOn(Entry<T> finished, Entry<T> follower) {
		KeyState<T> key = Objects.requireNonNull(finished.key);
		finished.key = null;
		key.countSlot(finished.task, -1);
		remove(key, follower);
		key.owner = follower.task;
		this.gate.queued(follower.task);
	}

	/** Passes the key on if the task is its owner and is finished. */
	void ended(T task) {
		KeyState<T> key = keyOf(task);
		// Companions wait for the owner, not the other way round.
		if (key != null && key.owner == task) {
			queueNext(key);
		}
		else if (key != null && isSupersedable(task) && this.order.isFinished(task)) {
			// Superseded tasks end from the newest on, so the search is short.
			Entry<T> follower = key.last;
			while (follower != null && follower.task != task) {
				follower = follower.previous;
			}
			if (follower != null) {
				remove(key, follower);
			}
		}
	}

	/** Queues the task of a key that may run now, unless it is queued already. */
	private void queueNext(KeyState<T> key) {
		if (key.slots > 0) {
			return;
		}
		boolean isFinished = this.order.isFinished(key.owner);
		if (isFinished && (this.superseding == null || !key.isPlain() || firstFollower(key) == null)) {
			withdrawOwner(key);
		}
		Entry<T> next = passKeyOn(key, isFinished);
		Entry<T> overtaker = firstOvertaker(key);
		if (overtaker != null && this.order.positionOf(overtaker.task) < this.order.positionOf(key.owner)) {
			makeOwnerCompanion(key, (next != null) ? next.queue : withdrawOwner(key));
			next = pollOvertaker(key);
			key.owner = overtaker.task;
		}
		if (next != null) {
			// If a superseded task is still in its line, its successor takes its place.
			queue(next, key.queued);
		}
	}

	/**
	 * Takes the owner out of its line, and returns its task queue. Returns null if the
	 * owner waits elsewhere, for example for its retry.
	 */
	private @Nullable TaskQueue<T> withdrawOwner(KeyState<T> key) {
		Entry<T> queued = key.queued;
		key.queued = null;
		if (queued == null || queued.part() == null) {
			return null;
		}
		this.lines.remove(queued);
		return queued.queue;
	}

	private void makeOwnerCompanion(KeyState<T> key, @Nullable TaskQueue<T> submittedTo) {
		Companion<T> former = new Companion<>(key.owner);
		former.queue = submittedTo;
		if (submittedTo != null) {
			countWaiting(submittedTo);
		}
		key.companions().addFirst(former);
	}

	/**
	 * Passes a key without slots on if its owner is finished: to the next unfinished
	 * companion, or else to the next follower or overtaker. Tasks of closed queues are
	 * skipped.
	 * @return the task to queue now, which may be the owner for its retry; or null
	 */
	private @Nullable Entry<T> passKeyOn(KeyState<T> key, boolean isOwnerFinished) {
		boolean isFinished = isOwnerFinished;
		Companion<T> companion = isFinished ? key.nextCompanion() : null;
		while (companion != null) {
			endWaitForRetry(key, key.retryQueue, key.owner);
			key.owner = companion.task;
			key.retryQueue = companion.queue;
			isFinished = this.order.isFinished(companion.task);
			companion = isFinished ? key.nextCompanion() : null;
		}
		// An unfinished owner is queued only if it was submitted again.
		Entry<T> retry = endWaitForRetry(key, key.retryQueue, key.owner);
		key.retryQueue = null;
		if (!isFinished) {
			return retry;
		}
		Entry<T> next = firstFollower(key);
		if (next != null) {
			remove(key, next);
		}
		else {
			next = pollOvertaker(key);
		}
		if (next == null) {
			this.keys.remove(key.key);
			return null;
		}
		key.owner = next.task;
		return next;
	}

	/**
	 * Ends the wait of a task that must run again. Returns null if it did not wait or its
	 * queue is closed.
	 */
	private @Nullable Entry<T> endWaitForRetry(KeyState<T> key, @Nullable TaskQueue<T> queue, T task) {
		if (queue == null) {
			return null;
		}
		uncountWaiting(queue);
		return queue.closed ? null : new Entry<>(task, queue, key);
	}

	/** The first follower whose queue is not closed, or null. Forgets those before it. */
	private @Nullable Entry<T> firstFollower(KeyState<T> key) {
		while (key.first != null && key.first.queue.closed) {
			key.remove(key.first);
		}
		return key.first;
	}

	private void remove(KeyState<T> key, Entry<T> follower) {
		key.remove(follower);
		uncountWaiting(follower.queue);
	}

	/**
	 * The first overtaker whose queue is not closed, or null. Forgets those before it.
	 */
	private @Nullable Entry<T> firstOvertaker(KeyState<T> key) {
		Queue<Entry<T>> overtakers = key.overtakers;
		while (overtakers != null && !overtakers.isEmpty() && overtakers.element().queue.closed) {
			overtakers.remove();
		}
		return (overtakers != null) ? overtakers.peek() : null;
	}

	private @Nullable Entry<T> pollOvertaker(KeyState<T> key) {
		Entry<T> next = firstOvertaker(key);
		if (next != null) {
			uncountWaiting(Objects.requireNonNull(key.overtakers).remove().queue);
		}
		return next;
	}

	/**
	 * Removes the newest tasks of a key, as long as they wait and can be claimed. It
	 * stops at a finished follower, so that no finished task lies between them. Other
	 * followers among them are removed, too, if they can be claimed.
	 * @param tasks tasks of one key, in order of arrival
	 * @return the number of tasks that were removed from the end of that list
	 */
	int withdrawNewest(List<T> tasks, Predicate<T> claim) {
		int left = tasks.size();
		KeyState<T> key = keyOf(tasks.getLast());
		if (key == null || !(key.owner == tasks.getLast() || isInChain(key, tasks.getLast()))) {
			return 0;
		}
		for (Entry<T> follower = key.last; follower != null && left > 0;) {
			Entry<T> earlier = follower.previous;
			boolean isNext = follower.task == tasks.get(left - 1);
			if (claim.test(follower.task)) {
				remove(key, follower);
				left -= isNext ? 1 : 0;
			}
			else if (isNext || this.order.wouldRepeat(follower.task) || !this.order.isFinished(follower.task)) {
				return tasks.size() - left;
			}
			follower = earlier;
		}
		if (left > 0 && key.owner == tasks.get(left - 1) && key.slots == 0 && key.isPlain() && claim.test(key.owner)) {
			withdrawOwner(key);
			left--;
		}
		return tasks.size() - left;
	}

	private boolean isInChain(KeyState<T> key, T task) {
		Entry<T> follower = key.last;
		while (follower != null && follower.task != task) {
			follower = follower.previous;
		}
		return follower != null;
	}

	/**
	 * Whether a task with this one's key has finished before its turn, or may be
	 * superseded at any time.
	 */
	boolean hasFinishedFollower(T task) {
		KeyState<T> key = keyOf(task);
		return isSupersedable(task)
				|| (key != null && key.toList().stream().anyMatch((follower) -> this.order.wouldRepeat(follower.task)));
	}

	private @Nullable KeyState<T> keyOf(T task) {
		return this.keys.get(this.order.keyOf(task));
	}

	/** Removes the tasks of a closed queue from the count. */
	void closed(TaskQueue<T> queue) {
		this.waiting -= queue.waitingForKey;
		queue.waitingForKey = 0;
	}

	/** Number of keys with an unfinished task. */
	int keys() {
		return this.keys.size();
	}

	/** Whether another task owns the key of a task. */
	boolean isFollower(T task) {
		return obstacle(task) == Obstacle.KEY;
	}

	/**
	 * Whether a task waits for its key, or for the slots of its key to be free; or null.
	 */
	@Nullable Obstacle obstacle(T task) {
		KeyState<T> key = keyOf(task);
		if (key == null) {
			return null;
		}
		return (key.owner != task) ? Obstacle.KEY : (key.retryQueue != null) ? Obstacle.CALL : null;
	}

	int waiting() {
		return this.waiting;
	}

}
