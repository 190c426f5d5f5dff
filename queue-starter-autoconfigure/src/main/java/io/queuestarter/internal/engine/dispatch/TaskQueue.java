package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Tasks of one source, usually a partition, that wait for a slot. Queues take turns. The
 * lock of the {@link Dispatcher} guards all state.
 *
 * @param <T> type of the tasks
 */
public final class TaskQueue<T> {

	private final SlotAllocator<T> allocator;

	/** Empty if the dispatcher has tenants. */
	final ArrayDeque<T> tasks = new ArrayDeque<>();

	/** Number of waiting tasks at which the room listener is called. */
	final int lowMark;

	/** The buffer in which its tasks take room. */
	final Buffer buffer;

	/** Whether the queue is in the ring of queues with waiting tasks. */
	boolean inTurn;

	volatile boolean closed;

	/**
	 * Whether its tasks must wait, and do not count as waiting. Written under the lock,
	 * read without it.
	 */
	volatile boolean paused;

	/** Whether its tasks may share a batch, and limit the slots of uncounted queues. */
	final boolean counted;

	/**
	 * Whether its tasks share batches with each other, although it is not counted. Set
	 * before its first task.
	 */
	boolean batched;

	/** Limits its slots while counted tasks wait. */
	final Share share;

	/** Priority; queues with the highest number go first. */
	final int rank;

	/** Number of its tasks that wait for their key. */
	int following;

	/**
	 * Whether its tasks go after those of other queues, beyond their share of the slots.
	 * Written under the lock, read without it.
	 */
	volatile boolean yields;

	/** Number of its tasks that have a slot. */
	int running;

	TaskQueue(SlotAllocator<T> allocator, int lowMark, boolean counted, Buffer buffer, Share share, int rank) {
		this.allocator = allocator;
		this.lowMark = lowMark;
		this.counted = counted;
		this.buffer = buffer;
		this.share = share;
		this.rank = rank;
	}

	/**
	 * Adds tasks and starts workers while slots are free. Never blocks. If the queue is
	 * closed, the tasks are dropped. <em>Thread-safe</em>, like all methods below.
	 * @param added the tasks, in the order in which they should run
	 */
	public void submit(Collection<? extends T> added) {
		int start;
		this.allocator.lock.lock();
		try {
			if (this.closed || added.isEmpty()) {
				return;
			}
			this.allocator.add(this, added);
			start = this.allocator.reserve();
		}
		finally {
			this.allocator.lock.unlock();
		}
		this.allocator.workers.start(start);
	}

	/**
	 * Adds one task, like {@link #submit(Collection)}.
	 * @param task the task
	 */
	public void submit(T task) {
		submit(List.of(task));
	}

	/**
	 * Adds a task that must run again. If no worker can be started,
	 * {@link Dispatcher#catchUp()} tries again.
	 * @param task the task
	 */
	public void giveBack(T task) {
		try {
			submit(task);
		}
		catch (Throwable ex) {
			// The caller must complete its own work; catchUp() starts the worker later.
		}
	}

	/**
	 * Reports that a task is finished, so that the next task with its key may run. Not
	 * needed if the task finished before its last slot was released.
	 * @param task the task
	 */
	public void ended(T task) {
		this.allocator.ended(task);
	}

	/**
	 * Task that has waited longest for a slot.
	 * @return the task, or {@code null} if none waits
	 */
	public @Nullable T first() {
		this.allocator.lock.lock();
		try {
			return this.allocator.queues.first(this);
		}
		finally {
			this.allocator.lock.unlock();
		}
	}

	/**
	 * Number of tasks that wait for a slot, or for the limit of their tenant.
	 * @return the number of tasks
	 */
	public int waiting() {
		return this.allocator.locked(() -> this.allocator.queues.size(this));
	}

	/**
	 * Number of tasks that take room in a buffer.
	 * @return the waiting tasks, without those of tenants at their limit
	 */
	public int buffered() {
		return this.allocator.locked(() -> this.allocator.queues.sizeBelowLimit(this));
	}

	/**
	 * What a task waits for.
	 * @param task a task that was submitted and has no slot
	 * @return the first obstacle that applies
	 */
	public Obstacle obstacle(T task) {
		this.allocator.lock.lock();
		try {
			return this.paused ? Obstacle.PAUSE : this.allocator.obstacle(task);
		}
		finally {
			this.allocator.lock.unlock();
		}
	}

	/**
	 * Drops waiting tasks.
	 * @param over selects the tasks to drop; called under the lock
	 */
	public void drop(Predicate<? super T> over) {
		this.allocator.change(() -> this.allocator.queues.drop(this, over));
	}

	/**
	 * Pauses or continues the queue. Its running tasks continue.
	 * @param isPaused whether to take none of its tasks
	 */
	public void pause(boolean isPaused) {
		if (isPaused != this.paused) {
			AtomicBoolean room = new AtomicBoolean();
			this.allocator.change(() -> room.set(this.allocator.queues.pause(this, isPaused)));
			this.allocator.tell(room.get(), 0);
		}
	}

	/**
	 * Whether the queue is paused.
	 * @return {@code true} after {@link #pause(boolean)} with {@code true}
	 */
	public boolean isPaused() {
		return this.paused;
	}

	/** The priority of its tasks. */
	public int rank() {
		return this.rank;
	}

	/**
	 * Sets whether the tasks of other queues of its rank go first. All queues that yield
	 * still get every free slot, and together at least a fifth of all.
	 * @param isYielding whether to let them go first
	 */
	public void yieldToOthers(boolean isYielding) {
		if (isYielding != this.yields) {
			this.allocator.change(() -> this.allocator.queues.yieldToOthers(this, isYielding));
		}
	}

	/**
	 * Closes the queue and drops its waiting tasks. Running tasks continue.
	 */
	public void close() {
		this.allocator.close(this);
	}

	/** Whether one of its tasks could start, given a slot. */
	public boolean isServed() {
		return !this.closed && !this.paused;
	}

	/** Where waiting tasks take room. */
	enum Buffer {

		COMMON, BACKLOG, NONE

	}

}
