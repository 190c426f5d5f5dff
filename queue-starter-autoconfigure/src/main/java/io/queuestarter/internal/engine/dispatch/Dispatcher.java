package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.TaskQueue.Buffer;
import io.queuestarter.internal.engine.gate.Gate;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;

/**
 * Runs tasks on worker threads, as far as its {@link Gate} lets them start. Each lane has
 * one dispatcher, whose tasks are the polled records. <em>Thread-safe.</em>
 * <p>
 * A task is submitted to a {@link TaskQueue}, usually that of its partition. It waits
 * first for its key, and then in the {@linkplain Lines line} of its scope. The open lines
 * take {@link Turns} for the slots.
 * <p>
 * A <em>regular</em> queue holds first attempts and may use all slots. A
 * <em>secondary</em> queue, such as that of the retries, may use only a quota of the
 * slots while regular tasks wait. When the number of waiting tasks falls to a <em>low
 * mark</em>, a listener is called, so that the consumer can add more records.
 */
/*
 * A worker runs one task after the other and ends when no task waits. New workers start
 * when tasks wait and slots are free, so no idle thread waits for work.
 *
 * One lock guards all state; see DispatchLock. Public methods take the lock if they need
 * it. The others expect the caller to hold it, unless they say otherwise.
 */
public final class Dispatcher<T> {

	/**
	 * Retries use at most one in this many slots while first attempts wait.
	 */
	private static final int RETRY_SHARE = 8;

	final DispatchLock<T> lock;

	final Starts<T> starts;

	private final Gate<T> gate = new Gate<>();

	private final LanePause<T> pause = this.gate.add(new LanePause<>());

	final LaneRate<T> rate = this.gate.add(new LaneRate<>());

	final Slots<T> slots;

	final Scoping<T> scoping;

	final BacklogShare backlogShare = new BacklogShare();

	final WaitingCounts counts;

	final Turns<T> turns;

	final Lines<T> lines;

	final Workers workers;

	/** Null if tasks are not ordered. */
	final @Nullable KeyOrdering<T> keyOrdering;

	final @Nullable TaskOrder<T> order;

	/** Null if every task runs alone. */
	final @Nullable BatchWorkers<T> batches;

	private final SlotQuota retryQuota;

	/** The quota of the queues that run only while no regular task waits. */
	private final SlotQuota zeroQuota = new SlotQuota(0);

	/** Set once, before the first task; null if every task runs. */
	private @Nullable Superseding<T> superseding;

	/** Creates a dispatcher without key order, batches or scopes. */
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
	 * low mark or to that of a queue; runs on any thread, and must be fast
	 * @param order which tasks must run one after the other, or {@code null}; tasks that
	 * wait for their key do not count as waiting for a slot, and tasks with the same key
	 * may share a batch
	 * @param batching batch settings, which replace {@code runner}; or {@code null} to
	 * run each task alone
	 * @param scoping the scopes of the tasks, or {@code null} if all have that of the
	 * lane
	 */
	public Dispatcher(int maxInFlight, int lowMark, Executor workers, TaskRunner<T> runner, Runnable lowMarkListener,
			@Nullable TaskOrder<T> order, @Nullable Batching<T> batching, @Nullable Scoping<T> scoping) {
		if (maxInFlight < 1) {
			throw new IllegalArgumentException("'maxInFlight' must be at least 1: " + maxInFlight);
		}
		this.scoping = (scoping != null) ? scoping : Scoping.none();
		this.slots = this.gate.add(new Slots<>(maxInFlight));
		this.counts = new WaitingCounts(lowMark);
		this.turns = new Turns<>(this.scoping, this.slots, this.rate, this.backlogShare);
		this.lines = new Lines<>(this.gate, this.scoping, this.slots, this.counts, this.turns);
		this.lock = new DispatchLock<>(this, lowMarkListener);
		this.order = order;
		this.keyOrdering = (order != null) ? new KeyOrdering<>(order, this.lines, this.gate) : null;
		this.starts = new Starts<>(this);
		this.batches = (batching != null) ? new BatchWorkers<>(this, batching, this.lock.newCondition()) : null;
		this.workers = new Workers(this, workers,
				(this.batches != null) ? this.batches::work : new SingleTaskWorkers<>(this, runner));
		this.retryQuota = new SlotQuota(Math.max(1, maxInFlight / RETRY_SHARE));
	}

	// Setting up, before the first task

	/** The gate, to which further limits can be added. */
	public Gate<T> gate() {
		return this.gate;
	}

	/** What the limits of the gate need in order to count slots. */
	public Usage usage() {
		return this.lines;
	}

	/** Lets a gate hold calls back although slots are free. */
	public void limitCalls(CallGate callGate) {
		this.workers.gate = callGate;
	}

	/**
	 * Lets workers go on without the lock, unless they run batches.
	 * @param success whether a task has ended in a way that changes no limit
	 */
	public void allowRuns(Predicate<? super T> success) {
		if (this.batches == null) {
			this.lock.allowRuns(success);
		}
	}

	/** Lets later tasks of a key replace those that wait. It needs an order. */
	public void supersedeBy(Superseding<T> rule) {
		Objects.requireNonNull(this.keyOrdering).supersedeBy(rule);
		this.superseding = rule;
	}

	// Task queues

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

	/** See {@link TaskQueue#submit(Collection)}. Takes the lock. */
	void submit(TaskQueue<T> queue, Collection<? extends T> added) {
		int workersToStart;
		List<T> superseded = List.of();
		this.lock.lock();
		try {
			if (queue.closed || added.isEmpty()) {
				return;
			}
			if (this.keyOrdering == null) {
				this.lines.addAll(queue, added);
			}
			else {
				this.keyOrdering.enter(queue, added);
				superseded = this.keyOrdering.claimSuperseded(added);
				signalLingering();
			}
			workersToStart = this.starts.reserveWorkers();
			this.lock.openRun();
		}
		finally {
			this.lock.unlock();
		}
		try {
			this.workers.start(workersToStart);
		}
		finally {
			endAll(superseded);
		}
	}

	/**
	 * Ends a task that has begun to wait outside the dispatcher, if a later one of its
	 * key supersedes it.
	 */
	public void supersedeIfOutdated(T task) {
		if (this.superseding != null) {
			endAll(readKeys((keys) -> keys.claimSuperseded(List.of(task)), List.of()));
		}
	}

	/** Ends superseded tasks. The caller must not hold the lock. */
	private void endAll(List<T> superseded) {
		superseded.forEach((task) -> Objects.requireNonNull(this.superseding).end(task));
	}

	// Slots

	/**
	 * Releases the slot of a task that finished asynchronously. If no worker can be
	 * started, {@link #catchUp()} tries again.
	 * @param slot the slot of a run that returned {@code false}; release it only once
	 */
	public void release(int slot) {
		Slots.Slot<T> ended = this.slots.get(slot);
		if (this.lock.stepOrLock(Run.Caller.OTHER, ended, true) == null) {
			try {
				this.starts.free(ended);
				signalFollowers();
			}
			finally {
				this.lock.unlockAndGoOn();
			}
		}
	}

	/**
	 * Lets the next task of a key get a slot, although an earlier run still has one. The
	 * caller then decides when that task starts.
	 * @param slot the slot of the earlier run
	 * @param isStillOccupied whether that run still has it; called under the lock
	 */
	public void releaseKey(int slot, BooleanSupplier isStillOccupied) {
		change(() -> {
			Entry<T> entry = this.slots.get(slot).entry();
			if (entry != null && isStillOccupied.getAsBoolean() && this.keyOrdering != null) {
				this.keyOrdering.freed(entry);
				signalFollowers();
			}
		});
	}

	/** Takes a start back from the limits, because its task does not run after all. */
	public void refund(T task) {
		change(() -> {
			Scope scope = this.scoping.scopeOf().apply(task);
			this.gate.refund(task);
			this.turns.refund(this.lines.find(scope.share()), task, this.scoping.now());
			this.lines.recheck(scope.share());
		});
	}

	// Changing the limits. Running tasks continue, and waiting tasks are kept

	/** Resumes after {@link #stop()}. */
	public void start() {
		changeAndSignal(() -> this.pause.isStopped = false);
		catchUp();
	}

	/** Stops taking tasks. */
	public void stop() {
		changeAndSignal(() -> this.pause.isStopped = true);
	}

	/** Pauses or continues, independently of {@link #stop()}. */
	public void pause(boolean isPaused) {
		changeAndSignal(() -> this.pause.isPaused = isPaused);
	}

	/** Sets whether queues of a higher rank go first. Otherwise all queues take turns. */
	public void useRanks(boolean isRanked) {
		change(() -> this.turns.useRanks(isRanked));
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

	/**
	 * Changes the maximum number of tasks in flight.
	 * @param limit from 1 to the number of slots
	 */
	public void limit(int limit) {
		change(() -> {
			this.slots.limit(limit);
			this.retryQuota.limit(Math.max(1, limit / RETRY_SHARE));
			this.lines.askAfterNewLimit();
		});
	}

	/**
	 * Sets, replaces or removes the limit per second. Must not be called concurrently.
	 */
	public void limitRate(@Nullable RateLimiter<T> limiter) {
		RateLimiter<T> before = this.rate.limiter;
		if (before == limiter) {
			return;
		}
		if (before != null) {
			before.dispatchers.remove(this);
		}
		change(() -> this.rate.limiter = limiter);
		if (limiter != null) {
			limiter.dispatchers.add(this);
		}
	}

	/** Asks the gate again about the lines of a scope. */
	public void recheck(Scope scope) {
		recheckLater(scope).run();
	}

	/**
	 * Like {@link #recheck}, but starts no task yet.
	 * @return starts the workers for the tasks that may run now; the caller must run it
	 */
	public Runnable recheckLater(Scope scope) {
		int workersToStart = read(() -> {
			this.lines.recheck(scope);
			signalLingering();
			return this.starts.reserveWorkers();
		});
		return () -> this.workers.tryStart(workersToStart);
	}

	/**
	 * Moves the waiting tasks whose {@linkplain Limit.Sorting#kindOf kind} has changed.
	 */
	public void sortAgain() {
		changeAndSignal(this.lines::sortAgain);
	}

	/**
	 * Moves tasks to the end of the lines to which they now belong, in this order. Those
	 * that no longer wait are left alone.
	 */
	public void requeue(List<Entry<T>> entries) {
		change(() -> {
			entries.forEach(this.lines::requeue);
			entries.stream().map((entry) -> entry.line().id.scope()).distinct().forEach(this.lines::recheck);
		});
	}

	/** Drops matching tasks of closed lines, which could otherwise stay for hours. */
	public void dropFromClosedLines(Predicate<? super T> shouldDrop) {
		change(() -> this.lines.drop(this.lines.parts((line) -> line.closedBy != null), shouldDrop));
	}

	/**
	 * Updates the reserve for small scopes, and starts workers that could not be started
	 * before. Call it regularly: {@link #release(int)} hides such failures, because it
	 * may run on a thread of the handler.
	 */
	public void catchUp() {
		this.workers.start(read(() -> {
			this.turns.update(this.lines.hasWaiting(Scope.LANE));
			return this.starts.reserveWorkers();
		}));
	}

	/**
	 * Starts the workers that the {@link CallGate} allows now, without waiting for the
	 * lock.
	 * @return {@code false} if the caller must try again
	 */
	public boolean tryCatchUp() {
		if (!this.lock.tryLock()) {
			return false;
		}
		this.lock.unlockAndGoOn();
		return true;
	}

	// Reading

	public boolean isPaused() {
		return this.pause.isPaused;
	}

	/**
	 * Number of tasks in regular queues that wait for a slot; may be slightly outdated.
	 */
	public int waiting() {
		return this.lock.withoutClaimed(this.counts.shown.regular);
	}

	/**
	 * Number of waiting tasks that count towards the common record buffer, which limits
	 * how far polling runs ahead; may be slightly outdated.
	 */
	public int buffered() {
		return this.lock.withoutClaimed(this.counts.shown.buffered);
	}

	/** Whether so many tasks are buffered that the consumer need not add more. */
	public boolean isAboveLowMark() {
		return buffered() > this.counts.lowMark;
	}

	/**
	 * Number of waiting tasks that count towards the separate buffer of the gaps of
	 * {@code fresh-first}; may be slightly outdated.
	 */
	public int backlog() {
		return this.lock.withoutClaimed(this.counts.shown.backlog);
	}

	/** Number of tasks that an obstacle has {@linkplain Obstacle#parks() parked}. */
	public int parked() {
		return this.counts.shown.parked;
	}

	/**
	 * Number of tasks that wait for another task with the same key; 0 without an order.
	 */
	public int waitingForKey() {
		return readKeys(KeyOrdering::waiting, 0);
	}

	/** Whether tasks with the same key must run one after the other. */
	public boolean isOrdered() {
		return this.keyOrdering != null;
	}

	/** The key of a task, or null if it is not ordered. */
	public @Nullable Object keyOf(T task) {
		return (this.order != null) ? this.order.keyOf(task) : null;
	}

	/** Number of keys with an unfinished task. Takes the lock. */
	int activeKeys() {
		return readKeys(KeyOrdering::keys, 0);
	}

	/** How often any thread has taken the lock, without this call. */
	public long locksTaken() {
		return read(this.lock::countBefore);
	}

	/** Number of occupied slots. */
	public int inFlight() {
		return read(() -> this.slots.occupied);
	}

	/** Number of slots that the tasks of a scope occupy. */
	public int inFlight(Scope scope) {
		return read(() -> this.lines.slotsOf(scope));
	}

	/** Number of slots, which is the highest possible limit. It never falls. */
	public int size() {
		return this.slots.size();
	}

	public int batchSize() {
		return (this.batches != null) ? this.batches.size() : 1;
	}

	/** Current maximum number of tasks in flight. */
	public int limit() {
		return this.slots.limit();
	}

	/** Number of free slots that are kept for small scopes. */
	public int reserved() {
		return read(this.turns.usage::reserved);
	}

	/**
	 * The load of each scope that has a share of the slots, and of a limited number that
	 * had a slot recently.
	 */
	public List<ShareLoad> shares() {
		return read(() -> this.turns.usage.loads((name) -> this.lines.waitingOf(new Scope(null, name))));
	}

	/** Whether tasks wait for slots that are kept from scopes whose calls may hang. */
	public boolean withholdsSlots() {
		return read(() -> this.lines
			.parts((line) -> line.obstacle() == Obstacle.SILENCE || line.obstacle() == Obstacle.BRIEF_SILENCE)
			.stream()
			.anyMatch((part) -> !part.queue.paused));
	}

	/**
	 * The tasks whose line an obstacle has closed, unless their queue is paused.
	 * @param isOf selects their scopes; called under the lock
	 * @param onlyNewest whether the last task of each line and queue is enough
	 */
	public List<Entry<T>> closedBy(Obstacle obstacle, Predicate<Scope> isOf, boolean onlyNewest) {
		return read(() -> this.lines.parts((line) -> line.obstacle() == obstacle && isOf.test(line.id.scope()))
			.stream()
			.filter((part) -> !part.queue.paused)
			.flatMap((part) -> onlyNewest ? Stream.ofNullable(part.tasks.last) : part.tasks.toList().stream())
			.toList());
	}

	/** Why the line of a task is closed, or null. Needs no lock. */
	@Nullable Obstacle closedBy(T task) {
		Grant grant = this.gate.grant(this.lines.lineOf(task));
		return (grant != null && grant.closes()) ? grant.reason() : null;
	}

	/**
	 * The pause that has begun since a task got its slot, or null. Only in a batch that
	 * lingers does time pass in between. Needs no lock.
	 */
	public @Nullable Obstacle pauseSinceSlot(T task) {
		Obstacle obstacle = (this.batches == null) ? null : isPaused() ? Obstacle.PAUSE : closedBy(task);
		return (obstacle != null && obstacle.isPause()) ? obstacle : null;
	}

	/** What a task waits for, given that its task queue is not paused. Takes the lock. */
	Obstacle obstacle(T task) {
		return read(() -> {
			if (isPaused()) {
				return Obstacle.PAUSE;
			}
			Obstacle ofKey = (this.keyOrdering != null) ? this.keyOrdering.obstacle(task) : null;
			Obstacle own = (ofKey != null) ? ofKey : closedBy(task);
			return (own != null) ? own : this.starts.isBelowBound(task) ? this.gate.laneReason() : Obstacle.SLOT;
		});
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
		read(() -> {
			this.lines.parts((line) -> line.closedBy == null && !isStoppedOrPaused())
				.stream()
				.map((part) -> part.queue)
				.filter((queue) -> !queue.paused)
				.distinct()
				.forEach((queue) -> visitor.accept(Objects.requireNonNull(queue.firstInTurn()), queue.rank));
			return true;
		});
	}

	boolean supersedes() {
		return this.superseding != null;
	}

	/** Takes the lock to read something. */
	public <R extends @Nullable Object> R read(Supplier<R> reader) {
		this.lock.lock();
		try {
			return reader.get();
		}
		finally {
			this.lock.unlock();
		}
	}

	<R> R readKeys(Function<KeyOrdering<T>, R> reader, R withoutOrder) {
		KeyOrdering<T> keys = this.keyOrdering;
		return (keys != null) ? read(() -> reader.apply(keys)) : withoutOrder;
	}

	/**
	 * Takes the lock and changes state. Then starts workers for tasks that may run now.
	 */
	public void change(Runnable change) {
		this.lock.lock();
		try {
			change.run();
		}
		finally {
			this.lock.unlockAndGoOn();
		}
	}

	/** Like {@link #change}, but also wakes the workers that linger to fill a batch. */
	private void changeAndSignal(Runnable change) {
		change(() -> {
			change.run();
			signalLingering();
		});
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

	private void signalLingering() {
		if (this.batches != null) {
			this.batches.signal();
		}
	}

	boolean isStoppedOrPaused() {
		return this.pause.applies();
	}

}
