package io.queuestarter.internal.engine.dispatch;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.ObjIntConsumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.dispatch.TaskQueue.Buffer;

/**
 * Runs tasks on worker threads, and limits how many are in flight. Each lane has one
 * dispatcher, whose tasks are the polled records. <em>Thread-safe.</em>
 * <p>
 * Tasks wait for a slot in a {@link TaskQueue}, usually one for each partition. These
 * queues take turns, with one task or one {@linkplain Runs run} of quick tasks each, so a
 * long queue does not delay the others. With a {@link Tenancy}, tenants share the slots
 * instead.
 * <p>
 * A <em>regular</em> queue holds first attempts and may use all slots. A
 * <em>secondary</em> queue, such as that of the retries, may use only a quota of the
 * slots while regular tasks wait. When the number of waiting tasks falls to a <em>low
 * mark</em>, a listener is called, so that the consumer can add more records.
 */
/*
 * A slot is the right to run one task. A worker runs one task after the other and ends
 * when no task waits. New workers start when tasks wait and slots are free, so no idle
 * thread waits for work.
 *
 * Submitting a task, taking the next one and releasing a slot happen under one lock, so
 * no task is missed. The lock is held for a few instructions only. It is never held while
 * a task runs, a thread starts or a listener is called.
 *
 * Public methods take the lock if they need it. The others expect the caller to hold it,
 * unless they say otherwise.
 */
public final class Dispatcher<T> {

	/**
	 * Retries use at most one in this many slots while first attempts wait.
	 */
	private static final int RETRY_SHARE = 8;

	/**
	 * Queues that yield, because their tasks may soon be superseded, use one in this many
	 * slots.
	 */
	private static final int OUTDATED_SHARE = 32;

	final BriefLock lock = new BriefLock();

	final WaitingTasks<T> waitingTasks;

	/** Refers to {@code waitingTasks} if tasks have tenants, otherwise null. */
	private final @Nullable TenantsInTurn<T> tenants;

	final Slots<T> slots;

	final Workers workers;

	final Runs<T> runs = new Runs<>(this);

	/** Guarded by the lock. */
	private boolean stopped;

	/** Written under the lock, read without it. */
	private volatile boolean paused;

	/** Is called when so few tasks wait that the consumer should add more. */
	private final Runnable lowMarkListener;

	/** Guarded by the lock; null if tasks are not ordered. */
	final @Nullable KeyOrdering<T> keyOrdering;

	/** Guarded by the lock; the occupied slots that do not hold the key of their task. */
	private final BitSet slotsWithoutKey = new BitSet();

	/** Null if every task runs alone. */
	private final @Nullable BatchWorkers<T> batches;

	private final @Nullable TaskOrder<T> order;

	/** Set once, before the first task; null if every task runs. */
	private @Nullable Superseding<T> superseding;

	private final SlotQuota retryQuota;

	/** The quota of the queues that run only while no regular task waits. */
	private final SlotQuota zeroQuota = new SlotQuota(0);

	/** Creates a dispatcher without key order, batches or tenants. */
	public Dispatcher(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable lowMarkListener) {
		this(maxInFlight, lowMark, workers, runner, lowMarkListener, null, null, null);
	}

	/**
	 * Creates a dispatcher.
	 * @param maxInFlight number of slots; each task of a batch occupies one
	 * @param lowMark number of waiting tasks at which the listener is called
	 * @param workers starts a worker; workers are started only for free slots
	 * @param runner runs a task
	 * @param lowMarkListener called when the number of waiting tasks drops to the common
	 * low mark or to that of a queue; runs on a worker or on the thread that closes a
	 * queue, and must be fast
	 * @param order which tasks must run one after the other, or {@code null}; tasks that
	 * wait for their key do not count as waiting for a slot, and tasks with the same key
	 * may share a batch
	 * @param batching batch settings, which replace {@code runner}; or {@code null} to
	 * run each task alone
	 * @param tenancy tenants of the tasks, or {@code null}
	 */
	public Dispatcher(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable lowMarkListener,
			@Nullable TaskOrder<T> order, @Nullable Batching<T> batching, @Nullable Tenancy<T> tenancy) {
		if (maxInFlight < 1) {
			throw new IllegalArgumentException("'maxInFlight' must be at least 1: " + maxInFlight);
		}
		BacklogShare backlog = new BacklogShare();
		this.slots = new Slots<>(maxInFlight, backlog);
		this.tenants = (tenancy != null) ? new TenantsInTurn<>(lowMark, backlog, this.slots, tenancy) : null;
		this.waitingTasks = (this.tenants != null) ? this.tenants : new QueuesInTurn<>(lowMark, backlog);
		this.lowMarkListener = lowMarkListener;
		this.keyOrdering = (order != null) ? new KeyOrdering<>(order, this.waitingTasks) : null;
		this.batches = (batching != null) ? new BatchWorkers<>(this, batching, this.lock.newCondition()) : null;
		this.workers = new Workers(this.lock, workers,
				(this.batches != null) ? this.batches::work : new SingleTaskWorkers<>(this, runner));
		this.order = order;
		this.retryQuota = new SlotQuota(Math.max(1, maxInFlight / RETRY_SHARE));
	}

	/**
	 * Lets a worker take several quick tasks at once, unless tasks have keys or tenants.
	 * Call it before the first task.
	 */
	public void allowRuns(RunRules<T> rules) {
		if (this.keyOrdering == null && this.waitingTasks instanceof QueuesInTurn<T> queues) {
			this.runs.allow(queues, rules);
		}
	}

	/**
	 * Lets later tasks of a key replace those that wait. It needs an order. Call it
	 * before the first regular queue is opened.
	 */
	public void supersedeBy(Superseding<T> rule) {
		Objects.requireNonNull(this.keyOrdering).supersedeBy(rule);
		this.superseding = rule;
	}

	/**
	 * Ends a task that has begun to wait outside the dispatcher, if a later one of its
	 * key supersedes it.
	 */
	public void supersedeIfOutdated(T task) {
		if (this.superseding != null) {
			endAll(read(this.keyOrdering, (keys) -> keys.claimSuperseded(List.of(task)), List.of()));
		}
	}

	boolean supersedes() {
		return this.superseding != null;
	}

	/** Ends superseded tasks. The caller must not hold the lock. */
	void endAll(List<T> superseded) {
		superseded.forEach((task) -> Objects.requireNonNull(this.superseding).end(task));
	}

	/**
	 * Opens a regular queue.
	 * @param queueLowMark number of its waiting tasks at which the listener is called
	 */
	public TaskQueue<T> open(int queueLowMark) {
		return open(queueLowMark, 0);
	}

	/**
	 * Opens a regular queue with a priority.
	 * @param queueLowMark number of its waiting tasks at which the listener is called
	 * @param rank its priority; its tasks run when no task of a higher rank waits
	 */
	public TaskQueue<T> open(int queueLowMark, int rank) {
		return new TaskQueue<>(this, queueLowMark, true, Buffer.COMMON, new SlotQuota(Integer.MAX_VALUE), rank);
	}

	/**
	 * Opens a regular queue whose tasks are not included in {@link #buffered()}, so that
	 * they do not stop the intake of new records.
	 */
	public TaskQueue<T> openUnbuffered(int rank) {
		return new TaskQueue<>(this, -1, true, Buffer.NONE, new SlotQuota(Integer.MAX_VALUE), rank);
	}

	/**
	 * Opens a regular queue for a gap of {@code fresh-first}. Its tasks are included in
	 * {@link #backlog()}, not in {@link #buffered()}.
	 */
	public TaskQueue<T> openForBacklog(int queueLowMark, int rank) {
		return new TaskQueue<>(this, queueLowMark, true, Buffer.BACKLOG, new SlotQuota(Integer.MAX_VALUE), rank);
	}

	/**
	 * Sets whether queues of a higher rank go first. Otherwise all queues take turns.
	 */
	public void useRanks(boolean isRanked) {
		change(() -> this.waitingTasks.useRanks(isRanked));
	}

	/**
	 * The load of each tenant that has a slot, and of a limited number of tenants that
	 * had a slot recently.
	 */
	public List<TenantLoad> tenants() {
		return read(this.tenants, TenantsInTurn::loads, List.of());
	}

	/** Number of free slots that are kept for small tenants; 0 without tenants. */
	public int reserved() {
		return read(this.tenants, (all) -> all.tenantSlots().reserved(), 0);
	}

	/**
	 * Takes a start back from the rate limit and the tenant's usage, because the task got
	 * a slot but does not run after all.
	 */
	public void refund(T task) {
		this.slots.refund(task);
		TenantsInTurn<T> all = this.tenants;
		if (all != null) {
			this.lock.run(() -> all.refund(task));
		}
	}

	/**
	 * Opens a secondary queue. Its tasks are not included in {@link #waiting()}.
	 * @param share maximum number of slots while regular tasks wait; with 0, its tasks
	 * run only if no regular task waits
	 */
	public TaskQueue<T> openSecondary(int share) {
		return new TaskQueue<>(this, -1, false, Buffer.NONE, (share > 0) ? new SlotQuota(share) : this.zeroQuota, 0);
	}

	/** Opens a secondary queue for retries. All such queues share one quota of slots. */
	public TaskQueue<T> openForRetries() {
		return new TaskQueue<>(this, -1, false, Buffer.NONE, this.retryQuota, 0);
	}

	/**
	 * Opens a secondary queue for dead letters that a job runs again. It shares the quota
	 * of the retries, but has a priority. Its tasks form batches of their own, if they
	 * are submitted together.
	 */
	public TaskQueue<T> openForReruns(int rank) {
		TaskQueue<T> queue = new TaskQueue<>(this, -1, false, Buffer.NONE, this.retryQuota, rank);
		queue.batched = true;
		return queue;
	}

	/**
	 * Releases the slot of a task that finished asynchronously. If no worker can be
	 * started, {@link #catchUp()} tries again.
	 * @param slot the slot of a run that returned {@code false}; release it only once
	 */
	public void release(int slot) {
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
	 * Lets the next task of a key get a slot, although an earlier run still has one. The
	 * caller then decides when that task starts.
	 * @param slot the slot of the earlier run
	 * @param isStillOccupied whether that run still has it; called under the lock
	 */
	public void releaseKey(int slot, BooleanSupplier isStillOccupied) {
		change(() -> {
			if (isStillOccupied.getAsBoolean() && this.keyOrdering != null && !this.slotsWithoutKey.get(slot)) {
				this.slotsWithoutKey.set(slot);
				this.keyOrdering.freed(this.slots.task(slot));
				signalFollowers();
			}
		});
	}

	/** The key of a task, or null if it is not ordered. */
	public @Nullable Object keyOf(T task) {
		return (this.order != null) ? this.order.keyOf(task) : null;
	}

	/**
	 * Resumes after {@link #stop()}.
	 */
	public void start() {
		changeAndSignal(() -> this.stopped = false);
		catchUp();
	}

	/**
	 * Updates the reserve for small tenants, and starts workers that could not be started
	 * before. Call it regularly: {@link #release(int)} hides such failures, because it
	 * may run on a thread of the handler.
	 */
	public void catchUp() {
		this.workers.start(locked(() -> {
			if (this.tenants != null) {
				this.tenants.update();
			}
			return reserveWorkers();
		}));
	}

	/**
	 * Lets a gate hold calls back although slots are free. Set it before the first task.
	 */
	public void gate(CallGate gate) {
		this.workers.gate(gate);
	}

	/**
	 * Starts the workers that the gate allows now, without waiting for the lock.
	 * @return {@code false} if the caller must try again
	 */
	public boolean tryCatchUp() {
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

	/**
	 * Stops taking tasks. Running tasks continue and waiting tasks are kept.
	 */
	public void stop() {
		changeAndSignal(() -> this.stopped = true);
	}

	/**
	 * Pauses or continues, independently of {@link #stop()}. Running tasks continue and
	 * waiting tasks are kept.
	 */
	public void pause(boolean isPaused) {
		changeAndSignal(() -> this.paused = isPaused);
	}

	public boolean isPaused() {
		return this.paused;
	}

	/**
	 * Number of tasks in regular queues that wait for a slot; may be slightly outdated.
	 */
	public int waiting() {
		return this.waitingTasks.regular();
	}

	/**
	 * Number of waiting tasks that count towards the common record buffer, which limits
	 * how far polling runs ahead; may be slightly outdated.
	 */
	public int buffered() {
		return this.waitingTasks.buffered();
	}

	/**
	 * Number of waiting tasks that count towards the separate buffer of the gaps of
	 * {@code fresh-first}; may be slightly outdated.
	 */
	public int backlog() {
		return this.waitingTasks.backlog();
	}

	/**
	 * Number of tasks that wait for another task with the same key; 0 without an order.
	 */
	public int waitingForKey() {
		return read(this.keyOrdering, KeyOrdering::waiting, 0);
	}

	/** Whether tasks with the same key must run one after the other. */
	public boolean isOrdered() {
		return this.keyOrdering != null;
	}

	/** Number of keys with an unfinished task. Takes the lock. */
	int activeKeys() {
		return read(this.keyOrdering, KeyOrdering::keys, 0);
	}

	/** Number of occupied slots. */
	public int inFlight() {
		return locked(this.slots::occupied);
	}

	/** Number of slots, which is the highest possible limit. It never falls. */
	public int size() {
		return this.slots.size();
	}

	public int batchSize() {
		return (this.batches != null) ? this.batches.size() : 1;
	}

	public void maxConcurrentBatches(int count) {
		BatchWorkers<T> batchWorkers = this.batches;
		if (batchWorkers != null) {
			change(() -> batchWorkers.maxConcurrentBatches(count));
		}
	}

	/**
	 * Adds slots, without changing the limit.
	 * @param size number of slots; a smaller number changes nothing
	 */
	public void grow(int size) {
		change(() -> this.slots.grow(size));
	}

	/** Current maximum number of tasks in flight. */
	public int limit() {
		return locked(this.slots::limit);
	}

	/**
	 * Changes the maximum number of tasks in flight. Running tasks continue.
	 * @param limit from 1 to the number of slots
	 */
	public void limit(int limit) {
		change(() -> {
			this.slots.limit(limit);
			this.retryQuota.limit(Math.max(1, limit / RETRY_SHARE));
			if (this.tenants != null) {
				this.tenants.followLimit();
			}
		});
	}

	/**
	 * Gives a tenant a limit of its own. Running tasks continue.
	 * @param limit zero or more; {@code null} removes it
	 */
	public void limit(String tenant, @Nullable Integer limit) {
		change(() -> Objects.requireNonNull(this.tenants).limit(tenant, limit));
	}

	/**
	 * Notes that a call of a tenant has timed out. Call it before its slot is released.
	 * @return whether the tenant's last call has timed out, too
	 */
	public boolean timedOut(String tenant) {
		return read(this.tenants, (all) -> all.timedOut(tenant), false);
	}

	/** Whether tasks wait for slots that are kept from {@link SilentTenants}. */
	public boolean withholdsSlots() {
		return read(this.tenants, TenantsInTurn::withholdsSlots, false);
	}

	/** Lets a gate hold tenants. Set it before the first task. */
	public void gateTenants(TenantGate<T> gate) {
		this.lock.run(() -> Objects.requireNonNull(this.tenants).gate(gate));
	}

	/** Asks the gate again whether a tenant is held. */
	public void recheckTenant(String tenant) {
		changeAndSignal(() -> Objects.requireNonNull(this.tenants).recheck(tenant));
	}

	/**
	 * Asks the gate again about all tenants with waiting tasks.
	 * @return starts the workers for the tasks that may run now; the caller must run it
	 */
	public Runnable recheckTenants() {
		int workersToStart = locked(() -> {
			Objects.requireNonNull(this.tenants).recheck();
			signalLingering();
			return reserveWorkers();
		});
		return () -> this.workers.tryStart(workersToStart);
	}

	/**
	 * Sets, replaces or removes the limit per second. Must not be called concurrently.
	 */
	public void limitRate(@Nullable RateLimiter<T> limiter) {
		RateLimiter<T> before = this.slots.rateLimiter;
		if (before == limiter) {
			return;
		}
		if (before != null) {
			before.dispatchers.remove(this);
		}
		change(() -> this.slots.rateLimiter = limiter);
		if (limiter != null) {
			limiter.dispatchers.add(this);
		}
	}

	/** Number of slots that a tenant occupies. */
	public int inFlight(String tenant) {
		return read(this.tenants, (all) -> all.tenantSlots().inFlight(tenant), 0);
	}

	/** Visits the tasks in flight. Tasks that start or end meanwhile may be missed. */
	public void forEachInFlight(Consumer<? super T> visitor) {
		this.slots.forEach(visitor);
	}

	/**
	 * Visits the next waiting task of each queue. Visits nothing during a pause.
	 * @param visitor gets the task and the rank of its queue; called under the lock
	 */
	public void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.lock.run(() -> {
			if (!isStoppedOrPaused()) {
				this.waitingTasks.forEachNext(visitor);
			}
		});
	}

	/** Takes the lock to read a value of an optional part. */
	<P, R> R read(@Nullable P part, Function<P, R> reader, R ifAbsent) {
		return (part != null) ? this.lock.get(() -> reader.apply(part)) : ifAbsent;
	}

	/** Takes the lock to read a number. */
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
	 * Takes the lock, ends all runs and changes state. Then starts workers for tasks that
	 * may run now.
	 */
	void change(Runnable change) {
		int workersToStart;
		this.lock.lock();
		try {
			this.runs.takeBackAll();
			change.run();
			workersToStart = reserveWorkers();
		}
		finally {
			this.lock.unlock();
		}
		this.workers.tryStart(workersToStart);
	}

	/** Like {@link #change}, but also wakes the workers that linger to fill a batch. */
	private void changeAndSignal(Runnable change) {
		change(() -> {
			change.run();
			signalLingering();
		});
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
	 * Wakes the workers that linger to fill a batch, because they may now find a task
	 * with the same key or a free slot.
	 */
	void signalFollowers() {
		if (this.keyOrdering != null) {
			signalLingering();
		}
	}

	private void signalLingering() {
		if (this.batches != null) {
			this.batches.signal();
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
		Obstacle hold = holdOf(task);
		if (hold != null) {
			return hold;
		}
		if (this.tenants != null && this.tenants.mustWait(this.tenants.tenantOf(task))) {
			return Obstacle.TENANT;
		}
		return (this.slots.isThrottled() && mayStart(task)) ? Obstacle.RATE : Obstacle.SLOT;
	}

	/** Why the tenant of a task is held, or null. Needs no lock. */
	@Nullable Obstacle holdOf(T task) {
		return (this.tenants != null) ? this.tenants.holdOf(task) : null;
	}

	boolean hasLineOfTenant(T task) {
		return read(this.tenants, (all) -> all.hasLine(all.tenantOf(task)), false);
	}

	private boolean mayStart(T task) {
		return this.tenants == null || this.tenants.mayStart(task);
	}

	/**
	 * Whether a slot is free, but not for the tenant of a task. A rate does not count,
	 * because it may allow further tasks in a moment.
	 */
	boolean isWithheldFrom(T task) {
		return this.slots.unused() > 0 && !mayStart(task) && holdOf(task) != Obstacle.TENANT_RATE;
	}

	boolean isStoppedOrPaused() {
		return this.stopped || this.paused;
	}

	/** Whether a worker may take a task, or the first task of a batch. */
	boolean mayCall() {
		return mayTake() && this.workers.mayCall(this.waitingTasks.extraCalls());
	}

	boolean mayTake() {
		return !isStoppedOrPaused() && availableSlots() > 0;
	}

	private int availableSlots() {
		int available = this.slots.available();
		return supersedes()
				? Math.min(available,
						this.waitingTasks.startableWithin(Math.max(batchSize(), this.slots.limit() / OUTDATED_SHARE)))
				: available;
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
			this.tenants.started(task);
		}
		if (this.keyOrdering != null) {
			this.keyOrdering.taken(task);
		}
		return slot;
	}

	void free(int slot) {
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
		int free = availableSlots();
		if (free == 0) {
			return 0;
		}
		int regular = this.waitingTasks.startable(true);
		int secondary = this.waitingTasks.startable(false);
		BatchWorkers<T> batchWorkers = this.batches;
		if (batchWorkers == null) {
			return Math.min(Math.ceilDiv(regular, this.runs.length()) + secondary, free);
		}
		if (regular > 0) {
			batchWorkers.signal();
		}
		return batchWorkers.workersNeeded(secondary, regular, free);
	}

}
