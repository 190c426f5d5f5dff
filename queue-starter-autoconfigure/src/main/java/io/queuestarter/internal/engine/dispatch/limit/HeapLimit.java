package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.limit.Heap.Usage;

/**
 * Lets the tasks in flight of a lane rise only while the heap has room. A lane has this
 * limit after repeated crashes, because their cause may be the number of calls instead of
 * one record. <em>Thread-safe.</em>
 */
/*
 * The "room" is the heap above its lowest use, so what the application holds anyway does
 * not count. The "load" is the used part of the room. It is taken to grow in proportion
 * to the tasks in flight. So lanes and queues need not know of each other: they see the
 * same load, and scale by the same factor.
 *
 * The limit rises once in a round. A round outlasts a call, because a call may take its
 * memory late. Garbage can only slow the rise: the heap counts as full only after a
 * collection that we have asked for. If 64 tasks then have a load of 0.64, the limit
 * falls to 50. It is tried again after a minute, because something else may have filled
 * the heap.
 */
final class HeapLimit {

	private static final int INITIAL_TASKS = 4;

	/** Below this load, buffers and caches may outweigh the tasks. */
	private static final double TELLING_LOAD = 0.15;

	/** The load to which a full heap is brought back. */
	private static final double FITTING_LOAD = 0.5;

	private static final double FULL_LOAD = 0.6;

	/** A rise aims above the full load, or it would approach that load without end. */
	private static final double AIMED_LOAD = 0.7;

	private static final double LARGE_STEP = 2;

	private static final double SMALL_STEP = 1.25;

	/** Length of a round, in durations of a slow call. */
	private static final double ROUND_CALLS = 1.25;

	/** A round does not wait for the rare calls that take this many times the mean. */
	private static final int RARE_FACTOR = 4;

	/**
	 * Rounds for which a lowered limit stays on trial. Calls that hold their memory for a
	 * part of their time coincide more in some rounds than in others.
	 */
	private static final int TRIAL_ROUNDS = 5;

	private static final long MIN_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Length of a round while no task has succeeded. */
	private static final long SILENT_ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	private static final long CONFIRMED_NANOS = TimeUnit.MINUTES.toNanos(30);

	private static final long WATCH_NANOS = TimeUnit.HOURS.toNanos(1);

	/** Guards all but the volatile fields. Nobody waits for it. */
	private final ReentrantLock lock = new ReentrantLock();

	private final Heap heap;

	/**
	 * The tasks that were running already. Their memory passes for that of the
	 * application.
	 */
	private final int firstTasks;

	/** Volatile; written under the lock. */
	private volatile int tasks;

	/** Volatile; written under the lock. */
	private volatile int fittingTasks;

	/** Volatile; written under the lock. */
	private volatile long readNanos;

	/** When a number of tasks was last on trial. Volatile; written under the lock. */
	private volatile long triedNanos;

	private final LongAdder successes = new LongAdder();

	private final LongAdder successMillis = new LongAdder();

	private long baseBytes;

	/** The most tasks that have run for a round without filling the heap. */
	private int provenTasks;

	private int trialRoundsLeft;

	private long heldUntilNanos;

	private @Nullable Usage lastCollected;

	private Round round;

	HeapLimit(Heap heap, int inFlight, boolean startsLow, long nowNanos) {
		this.heap = heap;
		this.tasks = startsLow ? Math.max(INITIAL_TASKS, inFlight) : Integer.MAX_VALUE;
		this.firstTasks = inFlight;
		this.round = new Round(heap.usage(), nowNanos);
		this.baseBytes = this.round.start.keptBytes();
		this.lastCollected = heap.collected();
		this.readNanos = nowNanos;
		this.triedNanos = nowNanos;
		this.heldUntilNanos = nowNanos;
	}

	int tasks() {
		return this.tasks;
	}

	/** Number of tasks that fit, or 0 unless tasks have filled the heap. */
	int fittingTasks() {
		return this.fittingTasks;
	}

	/**
	 * Whether the tasks have neither filled the heap nor risen for an hour. What the
	 * application holds may have changed by then.
	 */
	boolean isObsolete(long nowNanos) {
		return this.fittingTasks == 0 && nowNanos - this.triedNanos >= WATCH_NANOS;
	}

	void succeeded(long nanos) {
		this.successMillis.add(TimeUnit.NANOSECONDS.toMillis(nanos) + 1);
		this.successes.increment();
	}

	private long meanCallNanos() {
		return TimeUnit.MILLISECONDS.toNanos(this.successMillis.sum()) / Math.max(1, this.successes.sum());
	}

	boolean isDue(long nowNanos) {
		return nowNanos - this.readNanos >= READING_NANOS;
	}

	/**
	 * Reads the heap, and changes the limit. It may wait for a garbage collection.
	 * @param callNanos duration of the slowest recent success, or 0
	 */
	void update(int inFlight, boolean hasBacklog, int maxLimit, long callNanos, long nowNanos) {
		if (!this.lock.tryLock()) {
			return;
		}
		try {
			this.readNanos = nowNanos;
			Usage usage = this.heap.usage();
			this.round.addHeap(usage, load(usage));
			this.round.addTasks(inFlight, this.tasks, Math.min(callNanos, RARE_FACTOR * meanCallNanos()), nowNanos);
			this.round.hasBacklog |= hasBacklog;
			// A heap that fills while no more tasks run than before is none of our doing.
			boolean isOnTrial = this.round.tasks > this.provenTasks
					|| (this.round.tasks >= this.tasks && this.tasks < maxLimit && !isHeld(nowNanos));
			if (isOnTrial) {
				this.triedNanos = nowNanos;
				limitByLoad(inFlight, nowNanos);
			}
			else {
				this.lastCollected = this.heap.collected();
			}
			if (this.round.isOver(nowNanos) && (!isOnTrial || this.round.load <= FULL_LOAD)) {
				endRound(usage, maxLimit, nowNanos);
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	private double load(Usage usage) {
		this.baseBytes = Math.min(this.baseBytes, usage.keptBytes());
		return partOfRoom(usage.keptBytes() - this.baseBytes, usage);
	}

	private double partOfRoom(long bytes, Usage usage) {
		return (double) Math.max(1, bytes) / Math.max(1, usage.maxBytes() - this.baseBytes);
	}

	/**
	 * Takes back the slots that the load leaves no room for, without awaiting the round.
	 */
	private void limitByLoad(int inFlight, long nowNanos) {
		if (this.round.load > TELLING_LOAD) {
			this.tasks = Math.min(this.tasks,
					Math.max(this.round.tasks + 1, (int) (this.round.tasks * AIMED_LOAD / this.round.load)));
		}
		if (this.round.load > FULL_LOAD && inFlight <= this.tasks) {
			this.heap.collectIfRested(nowNanos);
		}
		Usage collected = this.heap.collected();
		if (collected != null && !collected.equals(this.lastCollected)) {
			this.lastCollected = collected;
			this.round.load = load(collected);
			if (this.round.load > FULL_LOAD) {
				lower(collected, nowNanos);
			}
		}
	}

	private void lower(Usage collected, long nowNanos) {
		if (this.round.tasks == 1) {
			// Fewer tasks have freed nothing, so the application itself has grown.
			this.baseBytes = collected.keptBytes();
			this.heldUntilNanos = nowNanos;
			this.fittingTasks = 0;
		}
		else {
			this.tasks = Math.max(1, (int) (this.round.tasks * FITTING_LOAD / this.round.load));
			// A lane that wants no more slots may just be the neighbour of a heavy one.
			if (this.round.hasBacklog) {
				hold(nowNanos);
			}
		}
		this.provenTasks = 0;
		this.trialRoundsLeft = TRIAL_ROUNDS;
		this.round = new Round(collected, nowNanos);
	}

	/**
	 * Keeps the lowered limit for a while. Each trial is a risk, so one that has gained
	 * little confirms the earlier value, and the next comes later.
	 */
	private void hold(long nowNanos) {
		boolean isConfirmed = this.tasks < LARGE_STEP * this.fittingTasks;
		this.tasks = isConfirmed ? Math.min(this.tasks, this.fittingTasks) : this.tasks;
		this.fittingTasks = this.tasks;
		if (!isHeld(nowNanos)) {
			this.heldUntilNanos = this.heap.reserveTurn(nowNanos) + (isConfirmed ? CONFIRMED_NANOS : 0);
		}
	}

	private boolean isHeld(long nowNanos) {
		return nowNanos - this.heldUntilNanos < 0;
	}

	private void endRound(Usage usage, int maxLimit, long nowNanos) {
		Round ended = this.round;
		this.round = new Round(usage, nowNanos);
		int next = Math.max(ended.earlyTasks + ((ended.load <= FULL_LOAD) ? 1 : 0),
				(int) (ended.earlyTasks * step(ended, usage)));
		if (this.fittingTasks == 0) {
			this.provenTasks = Math.max(this.provenTasks, (ended.callNanos > 0) ? ended.earlyTasks : 0);
			this.tasks = Math.max(this.tasks, next);
			return;
		}
		this.trialRoundsLeft = Math.max(0, this.trialRoundsLeft - 1);
		this.provenTasks = (this.trialRoundsLeft == 0) ? ended.earlyTasks : 0;
		// Unused slots are given up, because another lane may take their room.
		next = Math.max(next, Math.min(this.tasks, Math.max(INITIAL_TASKS, ended.tasks)));
		this.tasks = isHeld(nowNanos) ? Math.min(this.fittingTasks, next) : next;
		if (ended.earlyTasks >= maxLimit && maxLimit > this.fittingTasks) {
			this.fittingTasks = 0;
		}
	}

	/**
	 * The factor by which the tasks of a round may rise. A small step goes by what
	 * collections have kept. A larger one must fit even if no object was garbage.
	 */
	private double step(Round ended, Usage usage) {
		double step = Math.min(SMALL_STEP, AIMED_LOAD / ended.load);
		if (ended.earlyTasks >= 2 * this.firstTasks) {
			step = Math.max(step,
					Math.min(LARGE_STEP, AIMED_LOAD / partOfRoom(ended.usedBytes - this.baseBytes, usage)));
		}
		// Without a collection, all that the tasks have allocated is still there. If that
		// is little, they get all slots at once.
		if (this.fittingTasks == 0 && ended.callNanos > 0 && usage.collections() == ended.start.collections()) {
			step = Math.max(step,
					(FITTING_LOAD - ended.load) / partOfRoom(usage.usedBytes() - ended.start.usedBytes(), usage));
		}
		return step;
	}

	/** The highest readings in a time that outlasts a call. */
	private static final class Round {

		private final Usage start;

		private final long startNanos;

		private int tasks;

		/**
		 * The tasks in flight at its beginning. Later ones may not have their memory yet.
		 */
		private int earlyTasks = -1;

		private double load;

		private long usedBytes;

		private boolean hasBacklog;

		private long callNanos;

		Round(Usage start, long startNanos) {
			this.start = start;
			this.startNanos = startNanos;
		}

		void addHeap(Usage usage, double currentLoad) {
			this.load = Math.max(this.load, currentLoad);
			this.usedBytes = Math.max(this.usedBytes, usage.usedBytes());
		}

		void addTasks(int inFlight, int limit, long slowestNanos, long nowNanos) {
			this.tasks = Math.max(this.tasks, inFlight);
			this.callNanos = Math.max(this.callNanos, slowestNanos);
			if (this.earlyTasks < 0 || !isOver(nowNanos + this.callNanos)) {
				this.earlyTasks = Math.max(this.earlyTasks, Math.min(inFlight, limit));
			}
		}

		boolean isOver(long nowNanos) {
			return nowNanos - this.startNanos >= ((this.callNanos > 0)
					? Math.max(MIN_ROUND_NANOS, (long) (ROUND_CALLS * this.callNanos)) : SILENT_ROUND_NANOS);
		}

	}

}
