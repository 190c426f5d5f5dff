package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A slow start that ends when the tasks of a lane take half of the heap's room. A lane
 * has this limit after repeated crashes, because their cause may be the number of calls
 * instead of one record. <em>Thread-safe.</em>
 */
/*
 * The "room" is the heap above its lowest use, so what the application holds anyway does
 * not count. The "load" is the used part of the room. After each round of calls, the
 * limit doubles if the load is low, and is otherwise scaled to the aimed load. So lanes
 * and queues need not know of each other: they see the same load.
 *
 * Halving the limit after each crash would need no heap. But it needs five crashes to get
 * from 250 to 12 calls, and a bad liveness probe would leave a healthy queue with one
 * slot.
 */
final class HeapLimit {

	private static final int INITIAL_TASKS = 4;

	private static final double AIMED_LOAD = 0.5;

	/** Up to this load, twice the tasks would fit. */
	private static final double LOW_LOAD = AIMED_LOAD / 2;

	/** Above this load, the limit falls before the round ends. */
	private static final double HIGH_LOAD = 0.6;

	/** The largest step while the load says little about the tasks. */
	private static final double SMALL_STEP = 1.1;

	/**
	 * A round waits for its calls as long as the slowest success took, up to this time.
	 */
	private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(10);

	/**
	 * A limit that fits is then tried again, because the load may have had another cause.
	 */
	private static final long HOLD_NANOS = TimeUnit.MINUTES.toNanos(1);

	/** What the application holds may have changed after this time. */
	private static final long WATCH_NANOS = TimeUnit.HOURS.toNanos(1);

	private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	/** If no call ends for this time, the heap is read without one. */
	private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Guards all but the volatile fields. Nobody waits for it. */
	private final ReentrantLock lock = new ReentrantLock();

	private final Heap heap;

	/** The tasks that were running already. */
	private final int firstTasks;

	private final LongAdder successes = new LongAdder();

	/** Volatile; written under the lock. */
	private volatile int tasks;

	/** Volatile; written under the lock. */
	private volatile int fittingTasks;

	/** When a success last led to an update. Volatile; threads may race to set it. */
	private volatile long readNanos;

	/** Volatile; threads may race to raise it. */
	private volatile long roundNanos = SILENT_NANOS;

	private long baseBytes;

	/** So many tasks need no further trial. */
	private int provenTasks;

	private long triedNanos;

	private Round round;

	HeapLimit(Heap heap, int inFlight, boolean startsLow, long nowNanos) {
		this.heap = heap;
		this.tasks = startsLow ? Math.max(INITIAL_TASKS, inFlight) : Integer.MAX_VALUE;
		this.firstTasks = inFlight;
		this.baseBytes = startsLow ? heap.liveBytes(nowNanos).orElseGet(heap::usedBytes) : heap.usedBytes();
		this.triedNanos = nowNanos;
		this.readNanos = nowNanos;
		this.round = new Round(nowNanos);
	}

	int tasks() {
		return this.tasks;
	}

	/** Number of tasks that fit, or 0 unless tasks have filled the heap. */
	int fittingTasks() {
		return this.fittingTasks;
	}

	/**
	 * Returns whether an update is due. The end of a call is the best moment for one,
	 * because the calls that began with it have taken their memory by then.
	 */
	boolean succeeded(long startedNanos, long nowNanos) {
		long nanos = Math.min(MAX_ROUND_NANOS, nowNanos - startedNanos);
		if (nanos > this.roundNanos) {
			this.roundNanos = nanos;
		}
		this.successes.increment();
		boolean isDue = nowNanos - this.readNanos >= READING_NANOS;
		if (isDue) {
			this.readNanos = nowNanos;
		}
		return isDue;
	}

	/**
	 * Reads the heap, and changes the limit. It may wait for a garbage collection.
	 * @return whether the limit is still needed
	 */
	boolean update(int inFlight, boolean hasBacklog, int maxLimit, long nowNanos) {
		if (!this.lock.tryLock()) {
			return true;
		}
		try {
			follow(inFlight, hasBacklog, nowNanos);
			return this.provenTasks < maxLimit && (this.fittingTasks > 0 || nowNanos - this.triedNanos < WATCH_NANOS);
		}
		finally {
			this.lock.unlock();
		}
	}

	private void follow(int inFlight, boolean hasBacklog, long nowNanos) {
		if (this.fittingTasks > 0 && nowNanos - this.triedNanos >= HOLD_NANOS) {
			this.provenTasks = 0;
		}
		Round current = this.round;
		current.add(inFlight, hasBacklog);
		long sinceSuccess = nowNanos - this.readNanos;
		if (current.mostTasks > this.provenTasks && inFlight <= this.tasks
				&& (sinceSuccess <= 0 || sinceSuccess >= this.roundNanos)) {
			measure(nowNanos);
		}
		boolean isComplete = this.successes.sum() >= Math.max(1, current.mostTasks);
		if (inFlight > this.tasks) {
			// The calls above a lowered limit must end first.
			beginRound(nowNanos);
		}
		else if (isComplete || current.load > HIGH_LOAD || nowNanos - current.startNanos > this.roundNanos) {
			if (current.isCollected || (current.isRead && !current.mayBeFull)) {
				scale(current, isComplete);
				this.triedNanos = nowNanos;
			}
			giveUpUnusedSlots(current);
			beginRound(nowNanos);
		}
	}

	private void beginRound(long nowNanos) {
		this.successes.reset();
		this.round = new Round(nowNanos);
	}

	/**
	 * A collection is needed only if twice the used bytes, with garbage, would not fit.
	 */
	private void measure(long nowNanos) {
		this.round.isRead = true;
		if (loadOf(this.heap.usedBytes()) > LOW_LOAD) {
			this.round.mayBeFull = true;
			this.heap.liveBytes(nowNanos).ifPresent((live) -> {
				this.round.isCollected = true;
				this.round.load = Math.max(this.round.load, loadOf(live));
			});
		}
	}

	private double loadOf(long bytes) {
		this.baseBytes = Math.min(this.baseBytes, bytes);
		return (double) (bytes - this.baseBytes) / Math.max(1, this.heap.maxBytes() - this.baseBytes);
	}

	private void scale(Round ended, boolean isComplete) {
		if (ended.load <= LOW_LOAD) {
			double step = (ended.mostTasks < 2 * this.firstTasks) ? SMALL_STEP : 2;
			this.tasks = Math.max(this.tasks, (int) Math.ceil(ended.mostTasks * step));
			this.provenTasks = Math.max(this.provenTasks, isComplete ? ended.mostTasks : 0);
			this.fittingTasks = (ended.mostTasks < this.fittingTasks) ? this.fittingTasks : 0;
		}
		else if (ended.mostTasks == 1 && ended.load > AIMED_LOAD) {
			// Fewer tasks have freed nothing, so the application itself has grown.
			this.baseBytes += (long) (ended.load * (this.heap.maxBytes() - this.baseBytes));
			this.fittingTasks = 0;
		}
		else {
			approachAim(ended, ended.mostTasks * AIMED_LOAD / ended.load);
		}
	}

	/**
	 * The limit changes by one at least. Otherwise a load that is not the tasks' own
	 * could hold it for ever.
	 */
	private void approachAim(Round ended, double scaled) {
		if (ended.load > AIMED_LOAD) {
			fit(ended, (int) scaled);
			this.provenTasks = (ended.load <= HIGH_LOAD) ? Math.min(this.provenTasks, this.tasks) : 0;
		}
		else if (ended.hasBacklog) {
			fit(ended, (int) scaled + 1);
			this.provenTasks = this.tasks;
		}
		else {
			this.tasks = Math.max(this.tasks, (int) scaled + 1);
			this.provenTasks = ended.mostTasks;
		}
	}

	private void fit(Round ended, int scaled) {
		// Calls that hold their memory briefly coincide more in some rounds than in
		// others.
		double most = (this.fittingTasks > 0) ? Math.ceil(this.fittingTasks * SMALL_STEP) : Integer.MAX_VALUE;
		this.tasks = (int) Math.clamp(scaled, 1, most);
		// A lane that wants no more slots may just be the neighbour of a heavy one.
		this.fittingTasks = ended.hasBacklog ? this.tasks : this.fittingTasks;
	}

	/** Another lane may take their room, so they must be tried again. */
	private void giveUpUnusedSlots(Round ended) {
		int needed = Math.max(INITIAL_TASKS, 2 * ended.mostTasks);
		if (this.fittingTasks > 0 && needed < this.tasks) {
			this.tasks = needed;
			this.provenTasks = 0;
		}
	}

	/** The time in which as many tasks succeed as run at a time. */
	private static final class Round {

		private final long startNanos;

		private int mostTasks;

		private boolean hasBacklog;

		private boolean isRead;

		/** Whether the heap was filled, perhaps with garbage. */
		private boolean mayBeFull;

		private boolean isCollected;

		/** The highest load after a collection. */
		private double load;

		Round(long startNanos) {
			this.startNanos = startNanos;
		}

		void add(int inFlight, boolean isWaiting) {
			this.mostTasks = Math.max(this.mostTasks, inFlight);
			this.hasBacklog |= isWaiting;
		}

	}

}
