package io.queuestarter.internal.engine.dispatch;

import java.util.BitSet;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.ObjIntConsumer;
import java.util.function.ToIntFunction;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;

/**
 * Gives the slots of a {@link Dispatcher} to its waiting tasks, and starts workers for
 * them. Unless a method takes the lock or says otherwise, the caller must hold it.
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
final class SlotAllocator<T> {

	final ReentrantLock lock = new BriefLock();

	final WaitingTasks<T> waitingTasks;

	/** Refers to {@code waitingTasks} if tasks have tenants, otherwise null. */
	private final @Nullable TenantsInTurn<T> tenants;

	final Slots<T> slots;

	final Workers workers;

	/** Guarded by the lock. */
	private boolean stopped;

	/** Guarded by the lock. */
	private boolean paused;

	/** Is called when so few tasks wait that the consumer should add more. */
	private final Runnable lowMarkListener;

	/** Guarded by the lock; null if tasks are not ordered. */
	private final @Nullable KeyOrdering<T> keyOrdering;

	/** Guarded by the lock; the occupied slots that do not hold the key of their task. */
	private final BitSet slotsWithoutKey = new BitSet();

	/** Null if every task runs alone. */
	private final @Nullable BatchWorkers<T> batches;

	SlotAllocator(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable lowMarkListener,
			@Nullable TaskOrder<T> order, @Nullable Batching<T> batching, @Nullable Tenancy<T> tenancy) {
		BacklogShare backlog = new BacklogShare();
		this.slots = new Slots<>(maxInFlight, backlog);
		this.tenants = (tenancy != null) ? new TenantsInTurn<>(lowMark, backlog, this.slots, tenancy) : null;
		this.waitingTasks = (this.tenants != null) ? this.tenants : new QueuesInTurn<>(lowMark, backlog);
		this.lowMarkListener = lowMarkListener;
		this.keyOrdering = (order != null) ? new KeyOrdering<>(order, this.waitingTasks) : null;
		this.batches = (batching != null) ? new BatchWorkers<>(this, batching, this.lock.newCondition()) : null;
		this.workers = new Workers(this.lock, workers,
				(this.batches != null) ? this.batches::work : new SingleTaskWorkers<>(this, runner));
	}

	void stop(boolean isStopped) {
		this.stopped = isStopped;
		signalLingering();
	}

	void pause(boolean isPaused) {
		this.paused = isPaused;
		signalLingering();
	}

	boolean isPaused() {
		return this.paused;
	}

	/** Needs no lock. */
	int batchSize() {
		return (this.batches != null) ? this.batches.size() : 1;
	}

	void maxConcurrentBatches(int count) {
		if (this.batches != null) {
			this.batches.maxConcurrentBatches(count);
		}
	}

	private void signalLingering() {
		if (this.batches != null) {
			this.batches.signal();
		}
	}

	/** Releases a slot. Takes the lock. */
	void release(int slot) {
		int workersToStart;
		this.lock.lock();
		try {
			free(slot);
			signalFollowers();
			workersToStart = reserveWorkers();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(workersToStart);
	}

	/**
	 * Reads a number from the key ordering, or 0 if tasks are not ordered. Takes the
	 * lock.
	 */
	int readKeyOrdering(ToIntFunction<KeyOrdering<T>> number) {
		KeyOrdering<T> order = this.keyOrdering;
		return (order != null) ? locked(() -> number.applyAsInt(order)) : 0;
	}

	boolean isOrdered() {
		return this.keyOrdering != null;
	}

	/** Takes the lock. */
	void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.lock.lock();
		try {
			if (!isStoppedOrPaused()) {
				this.waitingTasks.forEachNext(visitor);
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Drops the waiting tasks of a queue; running tasks continue. Takes the lock. */
	void close(TaskQueue<T> queue) {
		boolean lowMarkReached;
		int workersToStart;
		this.lock.lock();
		try {
			if (this.keyOrdering != null) {
				this.keyOrdering.closed(queue);
			}
			queue.closed = true;
			lowMarkReached = this.waitingTasks.clear(queue);
			// Tasks of the closed queue may have kept tasks of a lower priority out of
			// the slots that are reserved for small tenants.
			workersToStart = (this.tenants != null) ? reserveWorkers() : 0;
		}
		finally {
			this.lock.unlock();
		}
		notifyAndStartWorkers(lowMarkReached, workersToStart);
	}

	void add(TaskQueue<T> queue, Collection<? extends T> tasks) {
		if (this.keyOrdering == null) {
			this.waitingTasks.add(queue, tasks);
		}
		else {
			this.keyOrdering.enter(queue, tasks);
			signalFollowers();
		}
	}

	/**
	 * Wakes the workers that linger to fill a batch, because they may now find a task
	 * with the same key or a free slot.
	 */
	private void signalFollowers() {
		if (this.keyOrdering != null) {
			signalLingering();
		}
	}

	/** Lets the next task with the same key run. Takes the lock. */
	void ended(T task) {
		KeyOrdering<T> order = this.keyOrdering;
		if (order != null) {
			change(() -> order.ended(task));
		}
	}

	/** Lets the key of an occupied slot pass on, as if the slot were free. */
	void releaseKey(int slot) {
		if (this.keyOrdering != null && !this.slotsWithoutKey.get(slot)) {
			this.slotsWithoutKey.set(slot);
			this.keyOrdering.freed(this.slots.task(slot));
			signalFollowers();
		}
	}

	/** What a task waits for, given that its task queue is not paused. */
	Obstacle obstacle(T task) {
		if (this.paused) {
			return Obstacle.PAUSE;
		}
		if (this.keyOrdering != null && this.keyOrdering.isFollower(task)) {
			return Obstacle.KEY;
		}
		if (this.keyOrdering != null && this.keyOrdering.awaitsLastCall(task)) {
			return Obstacle.CALL;
		}
		if (this.tenants != null && this.tenants.isAtLimit(this.tenants.tenantOf(task))) {
			return Obstacle.TENANT;
		}
		return (this.slots.isThrottled() && mayStart(task)) ? Obstacle.RATE : Obstacle.SLOT;
	}

	private boolean mayStart(T task) {
		return this.tenants == null || this.tenants.mayStart(task);
	}

	/** Whether a slot is free, but not for the tenant of a task. */
	boolean isWithheldFrom(T task) {
		return this.slots.unused() > 0 && !mayStart(task);
	}

	/**
	 * Reads a value from the tenants, or returns {@code otherwise} without tenants. Takes
	 * the lock.
	 */
	<R> R readTenants(Function<TenantsInTurn<T>, R> reader, R otherwise) {
		if (this.tenants == null) {
			return otherwise;
		}
		this.lock.lock();
		try {
			return reader.apply(this.tenants);
		}
		finally {
			this.lock.unlock();
		}
	}

	void limit(String tenant, @Nullable Integer limit) {
		Objects.requireNonNull(this.tenants).limit(tenant, limit);
	}

	/**
	 * Takes a start back from the rate limit and the tenant's usage, because the task got
	 * a slot but does not run after all. Takes the lock.
	 */
	void refund(T task) {
		this.slots.refund(task);
		TenantsInTurn<T> all = this.tenants;
		if (all != null) {
			locked(() -> all.tenantSlots().change(all.tenantOf(task), 0, -1));
		}
	}

	/**
	 * Recalculates the slots that are reserved for small tenants.
	 * @return the number of workers that the caller must start
	 */
	int refreshReserve() {
		if (this.tenants != null) {
			this.tenants.tenantSlots().updateReserve();
		}
		return reserveWorkers();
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

	/** Changes state under the lock, then starts workers for tasks that may run now. */
	void change(Runnable change) {
		int workersToStart;
		this.lock.lock();
		try {
			change.run();
			workersToStart = reserveWorkers();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(workersToStart);
	}

	boolean isStoppedOrPaused() {
		return this.stopped || this.paused;
	}

	/** Whether a worker may take a task, or the first task of a batch. */
	boolean mayCall() {
		return mayTake() && this.workers.mayCall(this.waitingTasks.extraCalls());
	}

	/** A call has thrown, which ends its worker. Takes the lock. */
	void callFailed() {
		this.lock.lock();
		try {
			this.workers.callEnded();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Starts workers for the tasks that may run now, unless the lock is taken. */
	boolean tryStartWorkers() {
		if (!this.lock.tryLock()) {
			return false;
		}
		int workersToStart;
		try {
			workersToStart = reserveWorkers();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(workersToStart);
		return true;
	}

	boolean mayTake() {
		return !isStoppedOrPaused() && this.slots.available() > 0;
	}

	/**
	 * Releases the slot of a finished task, if any, before a worker takes its next task.
	 * @param reservations 1 if the worker has just started, otherwise 0
	 */
	void ended(int slot, int reservations) {
		this.workers.removeReservations(reservations);
		if (reservations == 0) {
			this.workers.callEnded();
		}
		if (slot != Slots.NONE) {
			free(slot);
		}
	}

	/** Releases the slots of several finished tasks. */
	void ended(Collection<TaskInSlot<T>> runs, int reservations) {
		ended(Slots.NONE, reservations);
		runs.forEach((run) -> free(run.slot()));
	}

	/**
	 * Calls the listener and starts workers, as decided under the lock. The caller must
	 * not hold the lock.
	 */
	void notifyAndStartWorkers(boolean lowMarkReached, int workersToStart) {
		if (lowMarkReached) {
			this.lowMarkListener.run();
		}
		this.workers.tryStart(workersToStart);
	}

	/**
	 * Takes the next task with the same key, if it may join the batch of the given task.
	 * @return its slot, or {@link Slots#NONE}
	 */
	int takeFollower(T task) {
		KeyOrdering.Follower<T> next = (this.keyOrdering != null) ? this.keyOrdering.join(task, this::mayStart) : null;
		return (next != null) ? occupy(next.queue(), next.task()) : Slots.NONE;
	}

	/** Takes the next task of a queue and occupies a slot. */
	int take(TaskQueue<T> queue) {
		return occupy(queue, this.waitingTasks.take(queue));
	}

	private int occupy(TaskQueue<T> queue, T task) {
		int slot = this.slots.occupy(queue, task);
		if (this.tenants != null) {
			this.tenants.occupied(task, 1);
		}
		if (this.keyOrdering != null) {
			this.keyOrdering.taken(task);
		}
		return slot;
	}

	private void free(int slot) {
		T task = this.slots.free(slot);
		if (this.tenants != null) {
			this.tenants.occupied(task, -1);
		}
		if (this.slotsWithoutKey.get(slot)) {
			this.slotsWithoutKey.clear(slot);
		}
		else if (this.keyOrdering != null) {
			this.keyOrdering.freed(task);
		}
	}

	/**
	 * Reserves workers for waiting tasks, as far as slots are free.
	 * @return the number of workers that the caller must start after it has released the
	 * lock
	 */
	int reserveWorkers() {
		return isStoppedOrPaused() ? 0 : this.workers.reserve(workersWanted(), this.waitingTasks.extraCalls());
	}

	/**
	 * Number of workers that could take a task now. First attempts are <em>regular</em>
	 * tasks, which can share a batch. Each <em>secondary</em> task, such as a retry, is
	 * assumed to need its own worker. Also wakes the workers that linger to fill a batch.
	 */
	private int workersWanted() {
		int free = this.slots.available();
		if (free == 0) {
			return 0;
		}
		int regular = this.waitingTasks.startable(true);
		int secondary = this.waitingTasks.startable(false);
		BatchWorkers<T> batchWorkers = this.batches;
		if (batchWorkers == null) {
			return Math.min(regular + secondary, free);
		}
		if (regular > 0) {
			batchWorkers.signal();
		}
		return batchWorkers.workersNeeded(secondary, regular, free);
	}

}
