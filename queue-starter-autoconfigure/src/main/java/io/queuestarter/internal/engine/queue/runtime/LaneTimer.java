package io.queuestarter.internal.engine.queue.runtime;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Runs the periodic checks of one lane, such as that for timeouts. An empty lane needs
 * them only to forget old failures, so they then run every ten seconds. Before its first
 * record it needs none, and no thread. <em>Thread-safe.</em>
 */
public final class LaneTimer {

	/** A lane must be unused for this long. Its findings clear within that time. */
	private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(10);

	private static final long EMPTY_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final WorkerThreads threads;

	private final LongSupplier nanoTime;

	private final BooleanSupplier checks;

	/** Volatile; whether the lane was used since the last check. */
	private volatile boolean isUsed;

	/** Volatile; written under this object's lock. */
	private volatile boolean isSlow;

	/** Volatile; whether the lane has ever been busy. */
	private volatile boolean hasWorked;

	/** Confined to the thread of the checks. */
	private long usedNanos;

	@GuardedBy("this")
	private long periodNanos;

	@GuardedBy("this")
	private boolean isStarted;

	/** Null while the timer is stopped, or the lane has never been busy. */
	@GuardedBy("this")
	private @Nullable Future<?> task;

	/**
	 * Creates a stopped timer.
	 * @param checks runs the checks, and returns whether the lane needs them again soon;
	 * must not throw
	 */
	public LaneTimer(WorkerThreads threads, LongSupplier nanoTime, BooleanSupplier checks) {
		this.threads = threads;
		this.nanoTime = nanoTime;
		this.checks = checks;
	}

	public synchronized void start(long period) {
		this.periodNanos = period;
		this.isStarted = true;
		if (this.hasWorked) {
			this.isUsed = true;
			schedule(false);
		}
	}

	/** Changes the period of a running timer. */
	public synchronized void restart(long period) {
		if (this.isStarted) {
			start(period);
		}
	}

	public synchronized void stop() {
		this.isStarted = false;
		replaceTask(null);
	}

	@GuardedBy("this")
	private void replaceTask(@Nullable Future<?> next) {
		if (this.task != null) {
			this.task.cancel(false);
		}
		this.task = next;
	}

	/** Sets the usual period. Call it whenever the lane has got a record. */
	public void markBusy() {
		if (!this.hasWorked) {
			begin();
		}
		keepBusy();
	}

	/** If the first check cannot be scheduled, the next record tries again. */
	private synchronized void begin() {
		if (this.isStarted && this.task == null) {
			schedule(false);
		}
		this.hasWorked = true;
	}

	/** Restores the usual period, because the lane may still hold a record. */
	public void keepBusy() {
		if (!this.isUsed) {
			this.isUsed = true;
		}
		if (this.isSlow) {
			setSlow(false);
		}
	}

	private void run() {
		boolean wasUsed = this.isUsed;
		if (wasUsed) {
			this.isUsed = false;
		}
		boolean isNeeded = this.checks.getAsBoolean();
		long now = this.nanoTime.getAsLong();
		if (wasUsed || isNeeded) {
			this.usedNanos = now;
		}
		setSlow(now - this.usedNanos >= UNUSED_NANOS);
		// If markBusy() ran just before the line above, it found the timer still quick,
		// and did nothing. Its record would then wait for the slow period.
		if (this.isUsed) {
			setSlow(false);
		}
	}

	private synchronized void setSlow(boolean slow) {
		if (this.task != null && slow != this.isSlow) {
			schedule(slow);
		}
	}

	/**
	 * The former task ends last, so that it remains if the new one cannot be scheduled.
	 */
	@GuardedBy("this")
	private void schedule(boolean slow) {
		replaceTask(this.threads.scheduleCheck(this::run, slow ? EMPTY_PERIOD_NANOS : this.periodNanos));
		this.isSlow = slow;
	}

}
