package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;

/**
 * Tasks of one source, usually the records of a partition, that wait for a slot. The task
 * queues of a {@link Dispatcher} take turns. The dispatcher's lock guards all state.
 */
public final class TaskQueue<T> {

	private final Dispatcher<T> dispatcher;

	/** Its tasks that wait for a slot, by line. */
	final Set<LinePart<T>> parts = new LinkedHashSet<>(2);

	/** The part that got the last task, unless that part has gone. */
	@Nullable LinePart<T> lastPart;

	/** Number of its tasks that wait for a slot. */
	int size;

	/** Those among them that the {@link WaitingCounts} count. */
	int counted;

	/** Those among them that an obstacle has parked. */
	int parked;

	/**
	 * Number of waiting tasks at which the dispatcher's listener is called, so that the
	 * consumer adds more; -1 for never.
	 */
	final int lowMark;

	final Buffer buffer;

	volatile boolean closed;

	/**
	 * Whether its tasks must not start. The dispatcher then does not count them as
	 * waiting. Written under the lock, read without it.
	 */
	volatile boolean paused;

	/**
	 * Whether this is a regular queue, whose tasks may use all slots and share batches.
	 * Other queues, such as that of the retries, are secondary.
	 */
	final boolean regular;

	/**
	 * Whether its tasks share batches with each other, although the queue is secondary.
	 * Set before its first task.
	 */
	boolean batched;

	/** Limits the slots of a secondary queue while regular tasks wait. */
	final SlotQuota quota;

	/** Priority; queues with the highest number go first. */
	final int rank;

	/** Number of its tasks that wait for their key. */
	int waitingForKey;

	/**
	 * Whether other queues go first; see {@link #yieldToOthers}. Written under the lock,
	 * read without it.
	 */
	volatile boolean yields;

	/** Number of its tasks that have a slot. */
	int running;

	TaskQueue(Dispatcher<T> dispatcher, int lowMark, boolean regular, Buffer buffer, SlotQuota quota, int rank) {
		this.dispatcher = dispatcher;
		this.lowMark = lowMark;
		this.regular = regular;
		this.buffer = buffer;
		this.quota = quota;
		this.rank = rank;
	}

	/** Whether its tasks need only a free slot. Needs no lock. */
	boolean isPlain() {
		return this.regular && !this.yields && isServed();
	}

	/**
	 * Adds tasks and starts workers while slots are free. Never blocks. If the queue is
	 * closed, the tasks are dropped. <em>Thread-safe</em>, like all methods below.
	 * @param added the tasks, in the order in which they should run
	 */
	public void submit(Collection<? extends T> added) {
		this.dispatcher.submit(this, added);
	}

	/** Adds one task, like {@link #submit(Collection)}. */
	public void submit(T task) {
		submit(List.of(task));
	}

	/**
	 * Adds a task that must run again. If no worker can be started,
	 * {@link Dispatcher#catchUp()} tries again.
	 */
	public void resubmit(T task) {
		resubmit(List.of(task));
	}

	/** Adds several tasks, like {@link #resubmit(Object)}. */
	public void resubmit(Collection<? extends T> tasks) {
		try {
			submit(tasks);
		}
		catch (Throwable ex) {
			// The caller must complete its own work; catchUp() starts the worker later.
		}
	}

	/**
	 * Reports that a task is finished, so that the next task with its key may run. Not
	 * needed if the task finished before its last slot was released.
	 */
	public void ended(T task) {
		KeyOrdering<T> keys = this.dispatcher.keyOrdering;
		if (keys != null) {
			this.dispatcher.change(() -> keys.ended(task));
		}
	}

	/**
	 * Takes the newest tasks of a key back, as far as they have no slot.
	 * @param tasks tasks of one key, in the order in which they were submitted; at least
	 * one
	 * @param claim is asked for each task, also for other followers among them, and may
	 * refuse; called under the lock
	 * @return the number of tasks that were taken from the end of that list
	 */
	public int withdrawNewest(List<T> tasks, Predicate<T> claim) {
		return this.dispatcher.readKeys((keys) -> keys.withdrawNewest(tasks, claim), 0);
	}

	/**
	 * Whether a task with the key of this one has finished while it waited for that key,
	 * or may be superseded there.
	 */
	public boolean hasFinishedFollower(T task) {
		return this.dispatcher.readKeys((keys) -> keys.hasFinishedFollower(task), false);
	}

	/** Reads something while no task of an ordered dispatcher gets a slot. */
	public <R> R whileNoneStarts(Supplier<R> reader) {
		return this.dispatcher.read(reader);
	}

	/** Whether another task owns the key of this one, also during a pause. */
	public boolean isFollower(T task) {
		return this.dispatcher.readKeys((keys) -> keys.isFollower(task), false);
	}

	/** The task of this queue that gets a slot next, or {@code null} if none waits. */
	public @Nullable T first() {
		return this.dispatcher.read(this::firstInTurn);
	}

	@Nullable T firstInTurn() {
		return this.parts.stream()
			.filter((part) -> this.paused || part.line.closedBy == null)
			.min(Comparator.comparingLong((part) -> part.turn))
			.map((part) -> part.first().task)
			.orElse(null);
	}

	/**
	 * Number of tasks that wait for a slot, without those that an obstacle has parked.
	 */
	public int waiting() {
		return this.dispatcher.read(() -> this.paused ? this.size : this.size - this.parked);
	}

	/** Number of waiting tasks that count towards a buffer. Most closed lines do not. */
	public int buffered() {
		return this.dispatcher.read(() -> this.paused ? this.size : this.counted);
	}

	/** Number of waiting tasks at which the consumer stops adding more. */
	public int capacity() {
		return 2 * Math.max(0, this.lowMark);
	}

	/** Whether later tasks supersede those of their key that wait. */
	public boolean supersedes() {
		return this.dispatcher.supersedes();
	}

	/** The first reason that keeps a submitted task from getting a slot. */
	public Obstacle obstacle(T task) {
		return this.paused ? Obstacle.PAUSE : this.dispatcher.obstacle(task);
	}

	/**
	 * Why the line of a task is closed, whatever else the task waits for; or null. Takes
	 * no lock.
	 */
	public @Nullable Obstacle closedBy(T task) {
		return this.dispatcher.closedBy(task);
	}

	/** Whether several tasks of a scope wait in any one queue. */
	public boolean hasSeveralOf(Scope scope) {
		return this.dispatcher.read(() -> this.dispatcher.lines.hasSeveralInOneQueue(scope));
	}

	/**
	 * Drops waiting tasks.
	 * @param shouldDrop selects the tasks to drop; called under the lock
	 */
	public void drop(Predicate<? super T> shouldDrop) {
		this.dispatcher.change(() -> this.dispatcher.lines.drop(this.parts, shouldDrop));
	}

	/** Pauses or continues the queue. Its running tasks continue. */
	public void pause(boolean isPaused) {
		if (isPaused != this.paused) {
			this.dispatcher.change(() -> this.dispatcher.lines.change(this, () -> this.paused = isPaused));
		}
	}

	public boolean isPaused() {
		return this.paused;
	}

	/** The priority of its tasks. */
	public int rank() {
		return this.rank;
	}

	/**
	 * Sets whether the tasks of other queues of its rank go first, as new records do
	 * before the backlog of {@code fresh-first}. Queues that yield still get the slots
	 * that no other task wants, and together at least a fifth of the slots in use. But if
	 * tasks are superseded, they get only a few of the unwanted slots.
	 */
	public void yieldToOthers(boolean isYielding) {
		if (isYielding != this.yields) {
			this.dispatcher.change(() -> this.dispatcher.lines.change(this,
					() -> this.dispatcher.backlogShare.setYielding(this, isYielding)));
		}
	}

	/**
	 * Closes the queue and drops its waiting tasks. Running tasks continue.
	 */
	public void close() {
		this.dispatcher.change(() -> {
			if (this.dispatcher.keyOrdering != null) {
				this.dispatcher.keyOrdering.closed(this);
			}
			this.closed = true;
			this.dispatcher.lines.drop(this.parts, (task) -> true);
		});
	}

	/** Whether tasks with the same key run one after the other. */
	public boolean isOrdered() {
		return this.dispatcher.isOrdered();
	}

	/** Whether one of its tasks could start, given a slot. */
	public boolean isServed() {
		return !this.closed && !this.paused;
	}

	/**
	 * The record buffer towards which waiting tasks count. A buffer limits how far
	 * polling runs ahead. The gaps of {@code fresh-first} count towards {@code BACKLOG}.
	 */
	enum Buffer {

		COMMON, BACKLOG, NONE

	}

}
