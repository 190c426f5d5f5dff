package io.queuestarter.dispatch;

import java.util.Collection;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.lock.BriefLock;

/**
 * Runs tasks of several queues on worker threads, with a fixed maximum in flight. Queues
 * take turns, one task each, so a long queue does not delay the others.
 * <em>Thread-safe.</em>
 *
 * @param <T> type of the tasks
 */
/*
 * A slot is the right to run one task. A worker runs one task after the other and ends
 * when no task waits. New workers start when tasks wait and slots are free, so no idle
 * thread waits for work.
 *
 * Submitting a task, taking the next one and releasing a slot happen under one lock, so
 * no task is missed. The lock is held for a few instructions only. It is never held while
 * a task runs, a thread starts or a listener is called.
 */
public final class Dispatcher<T> {

	/**
	 * Retries use at most one in this many slots while first attempts wait.
	 */
	private static final int RETRY_SHARE = 8;

	final ReentrantLock lock = new BriefLock();

	final QueuesInTurn<T> queues;

	final Slots<T> slots;

	final Workers workers;

	private final Share retries;

	/** Guarded by the lock. */
	private boolean stopped;

	/** Guarded by the lock. */
	private boolean paused;

	private final Runnable roomListener;

	/** Guarded by the lock; null if tasks are not ordered. */
	private final @Nullable KeyTurns<T> turns;

	/** Null if every task runs alone. */
	private final @Nullable Batches<T> batches;

	/**
	 * Creates a dispatcher for unordered tasks without batches.
	 * @param maxInFlight number of slots
	 * @param lowMark number of waiting tasks at which the listener is called
	 * @param workers starts a worker
	 * @param runner runs a task
	 * @param roomListener called when the number of waiting tasks drops to a low mark
	 */
	public Dispatcher(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable roomListener) {
		this(maxInFlight, lowMark, workers, runner, roomListener, null, null);
	}

	/**
	 * Creates a dispatcher.
	 * @param maxInFlight number of slots; each task of a batch occupies one
	 * @param lowMark number of waiting tasks at which the listener is called
	 * @param workers starts a worker; at most {@code maxInFlight} workers are alive
	 * @param runner runs a task
	 * @param roomListener called when the number of waiting tasks drops to the common low
	 * mark or to that of a queue; runs on a worker or on the thread that closes a queue,
	 * and must be fast
	 * @param order which tasks must run one after the other, or {@code null}; tasks that
	 * wait for their key do not count as waiting for a slot, and tasks with the same key
	 * may share a batch
	 * @param batching batch settings, which replace {@code runner}; or {@code null} to
	 * run each task alone
	 */
	public Dispatcher(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable roomListener,
			@Nullable TaskOrder<T> order, @Nullable Batching<T> batching) {
		if (maxInFlight < 1) {
			throw new IllegalArgumentException("'maxInFlight' must be at least 1: " + maxInFlight);
		}
		this.slots = new Slots<>(maxInFlight);
		this.retries = new Share(Math.max(1, maxInFlight / RETRY_SHARE));
		this.queues = new QueuesInTurn<>(lowMark);
		this.roomListener = roomListener;
		this.turns = (order != null) ? new KeyTurns<>(order, this.queues) : null;
		this.batches = (batching != null) ? new Batches<>(this, batching, this.lock.newCondition()) : null;
		this.workers = new Workers(this.lock, workers,
				(this.batches != null) ? this.batches::work : new Singles<>(this, runner));
	}

	/**
	 * Opens a queue.
	 * @param queueLowMark number of its waiting tasks at which the listener is called
	 * @return the queue, for this dispatcher only
	 */
	public TaskQueue<T> open(int queueLowMark) {
		return open(queueLowMark, 0);
	}

	/**
	 * Opens a queue with a priority.
	 * @param queueLowMark number of its waiting tasks at which the listener is called
	 * @param rank its priority; its tasks run when no queue of a higher rank has one
	 * @return the queue, for this dispatcher only
	 */
	public TaskQueue<T> open(int queueLowMark, int rank) {
		return new TaskQueue<>(this, queueLowMark, true, true, new Share(Integer.MAX_VALUE), rank);
	}

	/**
	 * Opens a queue whose tasks are not included in {@link #buffered()}.
	 * @param rank its priority
	 * @return the queue
	 */
	public TaskQueue<T> openUnbuffered(int rank) {
		return new TaskQueue<>(this, -1, true, false, new Share(Integer.MAX_VALUE), rank);
	}

	/**
	 * Whether queues take turns by their priority.
	 * @param isRanked {@code false} to let all queues take turns
	 */
	public void rank(boolean isRanked) {
		change(() -> this.queues.rank(isRanked));
	}

	/**
	 * Lets the tasks of each queue take turns by group. Call it before a queue is opened.
	 * @param groupOf the group of a task; called under the lock
	 */
	public void groupBy(Function<? super T, Object> groupOf) {
		change(() -> this.queues.groupBy(groupOf));
	}

	/**
	 * Returns the rate that a task has used, because it did not start after all.
	 * @param task a task that has a slot
	 */
	public void refund(T task) {
		this.slots.refund(task);
	}

	/**
	 * Opens an uncounted queue: its tasks are not included in {@link #waiting()}. While
	 * counted tasks wait, it uses a limited number of slots.
	 * @param share maximum number of slots while counted tasks wait; with 0, its tasks
	 * run only if no counted task waits
	 * @return the queue
	 */
	public TaskQueue<T> openAside(int share) {
		return new TaskQueue<>(this, -1, false, false, new Share(share), 0);
	}

	/**
	 * Opens an uncounted queue for retries. All these queues share one limit of slots.
	 * @return the queue
	 */
	public TaskQueue<T> openForRetries() {
		return new TaskQueue<>(this, -1, false, false, this.retries, 0);
	}

	/** Drops the waiting tasks of a queue; running tasks continue. */
	void close(TaskQueue<T> queue) {
		boolean room;
		this.lock.lock();
		try {
			if (this.turns != null) {
				this.turns.closed(queue);
			}
			queue.closed = true;
			room = this.queues.clear(queue);
		}
		finally {
			this.lock.unlock();
		}
		if (room) {
			this.roomListener.run();
		}
	}

	/** Adds tasks. Called under the lock. */
	void add(TaskQueue<T> queue, Collection<? extends T> tasks) {
		if (this.turns == null) {
			this.queues.add(queue, tasks);
		}
		else {
			this.turns.enter(queue, tasks);
			signalFollowers();
		}
	}

	/**
	 * Wakes lingering workers, which may now find a task with the same key or a free
	 * slot.
	 */
	private void signalFollowers() {
		if (this.batches != null && this.turns != null) {
			this.batches.signal();
		}
	}

	void ended(T task) {
		KeyTurns<T> order = this.turns;
		if (order == null) {
			return;
		}
		int start;
		this.lock.lock();
		try {
			order.ended(task);
			start = reserve();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(start);
	}

	/**
	 * Releases the slot of a task that finished asynchronously. If no worker can be
	 * started, {@link #catchUp()} tries again.
	 * @param slot the slot of a run that returned {@code false}; release it only once
	 */
	public void release(int slot) {
		int start;
		this.lock.lock();
		try {
			free(slot);
			signalFollowers();
			start = reserve();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(start);
	}

	/**
	 * Resumes after {@link #stop()}.
	 */
	public void start() {
		this.lock.lock();
		try {
			this.stopped = false;
		}
		finally {
			this.lock.unlock();
		}
		catchUp();
	}

	/**
	 * Starts workers that could not be started before. Call it regularly:
	 * {@link #release(int)} hides such failures, because it may run on a thread of the
	 * handler.
	 */
	public void catchUp() {
		int start;
		this.lock.lock();
		try {
			start = reserve();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.start(start);
	}

	/**
	 * Stops taking tasks. Running tasks continue and waiting tasks are kept.
	 */
	public void stop() {
		this.lock.lock();
		try {
			this.stopped = true;
			if (this.batches != null) {
				this.batches.signal();
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Pauses or continues, independently of {@link #stop()}. Running tasks continue and
	 * waiting tasks are kept.
	 * @param isPaused whether to take no tasks
	 */
	public void pause(boolean isPaused) {
		change(() -> {
			this.paused = isPaused;
			if (this.batches != null) {
				this.batches.signal();
			}
		});
	}

	/**
	 * Whether the dispatcher is paused.
	 * @return {@code true} after {@link #pause(boolean)} with {@code true}
	 */
	public boolean isPaused() {
		return locked(() -> this.paused ? 1 : 0) == 1;
	}

	/**
	 * Number of tasks in counted queues that wait for a slot.
	 * @return the number; may be slightly outdated
	 */
	public int waiting() {
		return this.queues.counted();
	}

	/**
	 * Number of waiting tasks that take room in the common buffer.
	 * @return the number; may be slightly outdated
	 */
	public int buffered() {
		return this.queues.buffered();
	}

	/** What a task of a running queue waits for. Called under the lock. */
	Obstacle obstacle(T task) {
		if (this.paused) {
			return Obstacle.PAUSE;
		}
		if (this.turns != null && this.turns.isFollower(task)) {
			return Obstacle.KEY;
		}
		return this.slots.isThrottled() ? Obstacle.RATE : Obstacle.SLOT;
	}

	/** Reads a number under the lock. */
	int locked(IntSupplier number) {
		this.lock.lock();
		try {
			return number.getAsInt();
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Number of tasks that wait for another task with the same key.
	 * @return the number, 0 if tasks are not ordered
	 */
	public int waitingForTurn() {
		KeyTurns<T> order = this.turns;
		return (order != null) ? locked(order::waiting) : 0;
	}

	/** Number of keys with an unfinished task. */
	int keysInTurn() {
		KeyTurns<T> order = this.turns;
		return (order != null) ? locked(order::keys) : 0;
	}

	/**
	 * Number of occupied slots.
	 * @return the number of tasks in flight
	 */
	public int inFlight() {
		return locked(this.slots::occupied);
	}

	/**
	 * Number of slots, which is the highest possible limit.
	 * @return the number; never changes
	 */
	public int size() {
		return this.slots.size();
	}

	/**
	 * Current maximum number of tasks in flight.
	 * @return the number
	 */
	public int limit() {
		return locked(this.slots::limit);
	}

	/**
	 * Changes the maximum number of tasks in flight. Running tasks continue.
	 * @param limit from 1 to the number of slots
	 */
	public void limit(int limit) {
		change(() -> this.slots.limit(limit));
	}

	/** Changes state under the lock, then starts workers for tasks that may run now. */
	void change(Runnable change) {
		int start;
		this.lock.lock();
		try {
			change.run();
			start = reserve();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(start);
	}

	/**
	 * Visits the tasks in flight. Tasks that start or end meanwhile may be missed.
	 * @param visitor called for each task
	 */
	public void forEachInFlight(Consumer<? super T> visitor) {
		this.slots.forEach(visitor);
	}

	/** Whether it takes no tasks. */
	boolean isStopped() {
		return this.stopped || this.paused;
	}

	boolean mayTake() {
		return !isStopped() && this.slots.available() > 0;
	}

	/** Releases the slot of a finished task, if any. Its worker is new or continues. */
	void ended(int slot, int reservations) {
		this.workers.arrived(reservations);
		if (slot != Slots.NONE) {
			free(slot);
		}
	}

	/** Releases the slots of several finished tasks. */
	void ended(Collection<Taken<T>> runs, int reservations) {
		this.workers.arrived(reservations);
		runs.forEach((run) -> free(run.slot()));
	}

	/**
	 * Calls the listener and starts workers, as decided under the lock. Called without
	 * it.
	 */
	void tell(boolean room, int start) {
		if (room) {
			this.roomListener.run();
		}
		this.workers.tryStart(start);
	}

	/**
	 * Takes the next task with the same key, if it may join the batch of the given task.
	 */
	int takeBehind(T task) {
		KeyTurns.Follower<T> next = (this.turns != null) ? this.turns.join(task) : null;
		return (next != null) ? occupy(next.queue(), next.task()) : Slots.NONE;
	}

	/** Takes the next task of a queue and occupies a slot. */
	int take(TaskQueue<T> queue) {
		return occupy(queue, this.queues.take(queue));
	}

	private int occupy(TaskQueue<T> queue, T task) {
		int slot = this.slots.occupy(queue, task);
		if (this.turns != null) {
			this.turns.taken(task);
		}
		return slot;
	}

	private void free(int slot) {
		T task = this.slots.free(slot);
		if (this.turns != null) {
			this.turns.freed(task);
		}
	}

	/** Reserves workers for waiting tasks, as far as slots are free. */
	int reserve() {
		return isStopped() ? 0 : this.workers.reserve(workersWanted());
	}

	private int workersWanted() {
		int free = this.slots.available();
		Batches<T> together = this.batches;
		if (together == null) {
			return Math.min(this.queues.waiting(), free);
		}
		int counted = this.queues.counted();
		if (counted > 0 && free > 0) {
			together.signal();
		}
		return together.workers(this.queues.waiting() - counted, counted, free);
	}

}
