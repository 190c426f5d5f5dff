package io.queuestarter.internal.engine.dispatch;

import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Gives the free slots of a {@link Dispatcher} to waiting tasks, and tells lines, keys
 * and quotas of each start and end. The caller must hold the dispatcher's lock.
 */
final class Starts<T> {

	/**
	 * Queues that yield, because their tasks may soon be superseded, use one in this many
	 * slots.
	 */
	private static final int OUTDATED_SHARE = 32;

	private final Dispatcher<T> dispatcher;

	private final Slots<T> slots;

	private final Lines<T> lines;

	private final Turns<T> turns;

	private final @Nullable KeyOrdering<T> keyOrdering;

	Starts(Dispatcher<T> dispatcher) {
		this.dispatcher = dispatcher;
		this.slots = dispatcher.slots;
		this.lines = dispatcher.lines;
		this.turns = dispatcher.turns;
		this.keyOrdering = dispatcher.keyOrdering;
	}

	/** Whether a worker may take a task, or the first task of a batch. */
	boolean mayCall() {
		return available() > 0 && this.dispatcher.workers.mayCall(this.turns.extraCalls());
	}

	/** Number of tasks that may start now, whatever their line is. */
	int available() {
		int available = this.dispatcher.gate().grantLane();
		int yielding = this.dispatcher.counts.yielding();
		if (yielding == 0 || !this.dispatcher.supersedes()) {
			return available;
		}
		int ofYielding = Math.max(this.dispatcher.batchSize(), this.slots.limit() / OUTDATED_SHARE);
		return Math.min(available, this.dispatcher.counts.all() - yielding
				+ Math.max(0, ofYielding - this.dispatcher.backlogShare.runningOfYielding()));
	}

	/** Whether its line and the reserve for small scopes let a task have a free slot. */
	boolean mayStart(T task) {
		return isBelowBound(task) && this.dispatcher.closedBy(task) == null;
	}

	boolean isBelowBound(T task) {
		return this.lines.slotsOf(this.dispatcher.scoping.scopeOf().apply(task).share()) < this.turns.bound();
	}

	/** The task whose turn it is, or null. The caller must {@link #take} it. */
	@Nullable Entry<T> next() {
		return this.lines.next(this::hasQuotaLeft);
	}

	/**
	 * Whether its quota lets a queue start a task. A used-up quota is ignored while no
	 * regular task can start, because the slot would stay empty.
	 */
	boolean hasQuotaLeft(TaskQueue<T> queue) {
		return !queue.quota.isUsedUp() || this.turns.startable(true) == 0;
	}

	/** Gives a task a slot. */
	Slots.Slot<T> take(Entry<T> entry) {
		started(entry, this.dispatcher.scoping.now());
		Slots.Slot<T> slot = this.slots.occupy(entry);
		this.lines.askAfterStart(entry.line());
		return slot;
	}

	void free(Slots.Slot<T> slot) {
		Entry<T> entry = slot.occupant();
		this.slots.free(slot);
		ended(entry, this.dispatcher.scoping.now());
		this.lines.askAfterEnd(entry.line());
	}

	/** Counts a task that has got a slot. */
	void started(Entry<T> entry, long nowNanos) {
		this.lines.started(entry, nowNanos);
		entry.queue.quota.occupied();
		this.dispatcher.backlogShare.started(entry.queue);
		if (entry.key != null) {
			entry.key.countSlot(entry.task, 1);
		}
	}

	/** Counts a task that has given up its slot. */
	void ended(Entry<T> entry, long nowNanos) {
		entry.queue.quota.freed();
		this.dispatcher.backlogShare.ended(entry.queue);
		// The next task of the key goes first, so that its scope is known to wait.
		if (this.keyOrdering != null) {
			this.keyOrdering.freed(entry);
		}
		this.lines.ended(entry, nowNanos);
	}

	/** Counts a task that has given its slot and its key to its follower. */
	void passedOn(Entry<T> entry, Entry<T> follower, long nowNanos) {
		Objects.requireNonNull(this.keyOrdering).passOn(entry, follower);
		follower.enter(entry.line());
		started(follower, nowNanos);
		ended(entry, nowNanos);
	}

	/**
	 * Reserves workers for waiting tasks, as far as slots are free.
	 * @return the number of workers that the caller must start after it has released the
	 * lock
	 */
	int reserveWorkers() {
		return this.dispatcher.workers.reserve(workersWanted(), this.turns.extraCalls());
	}

	/**
	 * Number of workers that could take a task now. Regular tasks can share a batch. Each
	 * secondary task, such as a retry, is assumed to need its own worker. Also wakes the
	 * workers that linger to fill a batch.
	 */
	private int workersWanted() {
		int free = available();
		if (free == 0) {
			return 0;
		}
		int regular = this.turns.startable(true);
		int secondary = this.turns.startable(false);
		BatchWorkers<T> batches = this.dispatcher.batches;
		if (batches == null) {
			return Math.min(regular + secondary, free);
		}
		if (regular > 0) {
			batches.signal();
		}
		return batches.workersNeeded(secondary, regular, free);
	}

}
