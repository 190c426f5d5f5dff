package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.TaskQueue.Buffer;

/**
 * Runs tasks on worker threads, and limits how many are in flight. Each lane has one
 * dispatcher, whose tasks are the polled records. <em>Thread-safe.</em>
 * <p>
 * Tasks wait for a slot in a {@link TaskQueue}, usually one for each partition. These
 * queues take turns, one task each, so a long queue does not delay the others. With a
 * {@link Tenancy}, tenants share the slots instead.
 * <p>
 * A <em>regular</em> queue holds first attempts and may use all slots. A
 * <em>secondary</em> queue, such as that of the retries, may use only a quota of the
 * slots while regular tasks wait. When the number of waiting tasks falls to a <em>low
 * mark</em>, a listener is called, so that the consumer can add more records.
 */
public final class Dispatcher<T> {

	/**
	 * Retries use at most one in this many slots while first attempts wait.
	 */
	private static final int RETRY_SHARE = 8;

	final SlotAllocator<T> allocator;

	private final @Nullable TaskOrder<T> order;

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
		this.allocator = new SlotAllocator<>(maxInFlight, lowMark, workers, runner, lowMarkListener, order, batching,
				tenancy);
		this.order = order;
		this.retryQuota = new SlotQuota(Math.max(1, maxInFlight / RETRY_SHARE));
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
		return new TaskQueue<>(this.allocator, queueLowMark, true, Buffer.COMMON, new SlotQuota(Integer.MAX_VALUE),
				rank);
	}

	/**
	 * Opens a regular queue whose tasks are not included in {@link #buffered()}, so that
	 * they do not stop the intake of new records.
	 */
	public TaskQueue<T> openUnbuffered(int rank) {
		return new TaskQueue<>(this.allocator, -1, true, Buffer.NONE, new SlotQuota(Integer.MAX_VALUE), rank);
	}

	/**
	 * Opens a regular queue for a gap of {@code fresh-first}. Its tasks are included in
	 * {@link #backlog()}, not in {@link #buffered()}.
	 */
	public TaskQueue<T> openForBacklog(int queueLowMark, int rank) {
		return new TaskQueue<>(this.allocator, queueLowMark, true, Buffer.BACKLOG, new SlotQuota(Integer.MAX_VALUE),
				rank);
	}

	/**
	 * Sets whether queues of a higher rank go first. Otherwise all queues take turns.
	 */
	public void useRanks(boolean isRanked) {
		this.allocator.change(() -> this.allocator.waitingTasks.useRanks(isRanked));
	}

	/**
	 * The load of each tenant that has a slot, and of a limited number of tenants that
	 * had a slot recently.
	 */
	public List<TenantLoad> tenants() {
		return this.allocator.readTenants(TenantsInTurn::loads, List.of());
	}

	/** Number of free slots that are kept for small tenants; 0 without tenants. */
	public int reserved() {
		return this.allocator.readTenants((tenants) -> tenants.tenantSlots().reserved(), 0);
	}

	/** Refunds the rate limit for a task that got a slot but did not start after all. */
	public void refund(T task) {
		this.allocator.refund(task);
	}

	/**
	 * Opens a secondary queue. Its tasks are not included in {@link #waiting()}.
	 * @param share maximum number of slots while regular tasks wait; with 0, its tasks
	 * run only if no regular task waits
	 */
	public TaskQueue<T> openSecondary(int share) {
		return new TaskQueue<>(this.allocator, -1, false, Buffer.NONE,
				(share > 0) ? new SlotQuota(share) : this.zeroQuota, 0);
	}

	/** Opens a secondary queue for retries. All such queues share one quota of slots. */
	public TaskQueue<T> openForRetries() {
		return new TaskQueue<>(this.allocator, -1, false, Buffer.NONE, this.retryQuota, 0);
	}

	/**
	 * Opens a secondary queue for dead letters that a job runs again. It shares the quota
	 * of the retries, but has a priority. Its tasks form batches of their own, if they
	 * are submitted together.
	 */
	public TaskQueue<T> openForReruns(int rank) {
		TaskQueue<T> queue = new TaskQueue<>(this.allocator, -1, false, Buffer.NONE, this.retryQuota, rank);
		queue.batched = true;
		return queue;
	}

	/**
	 * Releases the slot of a task that finished asynchronously. If no worker can be
	 * started, {@link #catchUp()} tries again.
	 * @param slot the slot of a run that returned {@code false}; release it only once
	 */
	public void release(int slot) {
		this.allocator.release(slot);
	}

	/**
	 * Lets the next task of a key get a slot, although an earlier run still has one. The
	 * caller then decides when that task starts.
	 * @param slot the slot of the earlier run
	 * @param isStillOccupied whether that run still has it; called under the lock
	 */
	public void releaseKey(int slot, BooleanSupplier isStillOccupied) {
		this.allocator.change(() -> {
			if (isStillOccupied.getAsBoolean()) {
				this.allocator.releaseKey(slot);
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
		this.allocator.change(() -> this.allocator.stop(false));
		catchUp();
	}

	/**
	 * Updates the reserve for small tenants, and starts workers that could not be started
	 * before. Call it regularly: {@link #release(int)} hides such failures, because it
	 * may run on a thread of the handler.
	 */
	public void catchUp() {
		this.allocator.workers.start(this.allocator.locked(this.allocator::refreshReserve));
	}

	/**
	 * Lets a gate hold calls back although slots are free. Set it before the first task.
	 */
	public void gate(CallGate gate) {
		this.allocator.workers.gate(gate);
	}

	/**
	 * Starts the workers that the gate allows now, without waiting for the lock.
	 * @return {@code false} if the caller must try again
	 */
	public boolean tryCatchUp() {
		return this.allocator.tryStartWorkers();
	}

	/**
	 * Stops taking tasks. Running tasks continue and waiting tasks are kept.
	 */
	public void stop() {
		this.allocator.change(() -> this.allocator.stop(true));
	}

	/**
	 * Pauses or continues, independently of {@link #stop()}. Running tasks continue and
	 * waiting tasks are kept.
	 */
	public void pause(boolean isPaused) {
		this.allocator.change(() -> this.allocator.pause(isPaused));
	}

	public boolean isPaused() {
		return this.allocator.locked(() -> this.allocator.isPaused() ? 1 : 0) == 1;
	}

	/**
	 * Number of tasks in regular queues that wait for a slot; may be slightly outdated.
	 */
	public int waiting() {
		return this.allocator.waitingTasks.regular();
	}

	/**
	 * Number of waiting tasks that count towards the common record buffer, which limits
	 * how far polling runs ahead; may be slightly outdated.
	 */
	public int buffered() {
		return this.allocator.waitingTasks.buffered();
	}

	/**
	 * Number of waiting tasks that count towards the separate buffer of the gaps of
	 * {@code fresh-first}; may be slightly outdated.
	 */
	public int backlog() {
		return this.allocator.waitingTasks.backlog();
	}

	/**
	 * Number of tasks that wait for another task with the same key; 0 without an order.
	 */
	public int waitingForKey() {
		return this.allocator.readKeyOrdering(KeyOrdering::waiting);
	}

	/** Whether tasks with the same key must run one after the other. */
	public boolean isOrdered() {
		return this.allocator.isOrdered();
	}

	/** Number of keys with an unfinished task. */
	int activeKeys() {
		return this.allocator.readKeyOrdering(KeyOrdering::keys);
	}

	/** Number of occupied slots. */
	public int inFlight() {
		return this.allocator.locked(this.allocator.slots::occupied);
	}

	/** Number of slots, which is the highest possible limit. It never falls. */
	public int size() {
		return this.allocator.slots.size();
	}

	public int batchSize() {
		return this.allocator.batchSize();
	}

	public void maxConcurrentBatches(int count) {
		this.allocator.change(() -> this.allocator.maxConcurrentBatches(count));
	}

	/**
	 * Adds slots, without changing the limit.
	 * @param size number of slots; a smaller number changes nothing
	 */
	public void grow(int size) {
		this.allocator.change(() -> this.allocator.slots.grow(size));
	}

	/** Current maximum number of tasks in flight. */
	public int limit() {
		return this.allocator.locked(this.allocator.slots::limit);
	}

	/**
	 * Changes the maximum number of tasks in flight. Running tasks continue.
	 * @param limit from 1 to the number of slots
	 */
	public void limit(int limit) {
		this.allocator.change(() -> {
			this.allocator.slots.limit(limit);
			this.retryQuota.limit(Math.max(1, limit / RETRY_SHARE));
		});
	}

	/**
	 * Gives a tenant a limit of its own. Running tasks continue.
	 * @param limit zero or more; {@code null} removes it
	 */
	public void limit(String tenant, @Nullable Integer limit) {
		this.allocator.change(() -> this.allocator.limit(tenant, limit));
	}

	/** Number of slots that a tenant occupies. */
	public int inFlight(String tenant) {
		return this.allocator.readTenants((tenants) -> tenants.tenantSlots().inFlight(tenant), 0);
	}

	/** Visits the tasks in flight. Tasks that start or end meanwhile may be missed. */
	public void forEachInFlight(Consumer<? super T> visitor) {
		this.allocator.slots.forEach(visitor);
	}

	/**
	 * Visits the next waiting task of each queue. Visits nothing during a pause.
	 * @param visitor gets the task and the rank of its queue; called under the lock
	 */
	public void forEachNext(ObjIntConsumer<? super T> visitor) {
		this.allocator.forEachNext(visitor);
	}

}
