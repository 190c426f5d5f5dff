package io.queuestarter.internal.base.thread;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background work that repeats, and that may block, for instance on a broker. Each run
 * returns the time until the next run, and {@link #wake()} ends that wait early. The task
 * does not run before it is added to a {@link BackgroundScheduler}, and never runs twice
 * at once. <em>Thread-safe.</em>
 */
public final class RecurringTask {

	private static final Logger LOGGER = LoggerFactory.getLogger(RecurringTask.class);

	/** Time until the next try, if no thread was free. */
	private static final Duration BUSY_PAUSE = Duration.ofMillis(100);

	/** Default time until the next run, if the work has thrown. */
	static final Duration FAILURE_PAUSE = Duration.ofSeconds(10);

	private final Supplier<Duration> work;

	private final BooleanSupplier isOver;

	private final Duration afterFailure;

	@GuardedBy("this")
	private @Nullable Pool pool;

	@GuardedBy("this")
	private boolean isRunning;

	/**
	 * Whether a wake-up came while the task was running or had no pool yet, so that a run
	 * is still due.
	 */
	@GuardedBy("this")
	private boolean isWakePending;

	@GuardedBy("this")
	private @Nullable Future<?> nextRun;

	/**
	 * Creates a task.
	 * @param work returns the time until its next run
	 * @param isOver whether the task has ended for good
	 */
	public RecurringTask(Supplier<Duration> work, BooleanSupplier isOver) {
		this(work, isOver, FAILURE_PAUSE);
	}

	RecurringTask(Supplier<Duration> work, BooleanSupplier isOver, Duration afterFailure) {
		this.afterFailure = afterFailure;
		this.work = work;
		this.isOver = isOver;
	}

	synchronized void runOn(Pool threads) {
		this.pool = threads;
		if (this.isWakePending) {
			wake();
		}
	}

	/** Runs the task now, or right after its current run. Never blocks. */
	public synchronized void wake() {
		Pool currentPool = this.pool;
		this.isWakePending = this.isRunning || currentPool == null;
		if (this.isRunning || currentPool == null || hasEnded(currentPool)) {
			return;
		}
		if (this.nextRun != null) {
			this.nextRun.cancel(false);
		}
		try {
			currentPool.threads().execute(() -> run(currentPool));
			this.isRunning = true;
		}
		catch (RejectedExecutionException | OutOfMemoryError ex) {
			// All threads are busy, or the system starts no further one.
			markIdleAndSchedule(BUSY_PAUSE);
		}
	}

	/**
	 * Cancels the next run if the task is over, because the timer would keep its work in
	 * memory until then. Returns whether it is over.
	 */
	synchronized boolean cancelIfOver() {
		boolean hasEnded = this.isOver.getAsBoolean();
		if (hasEnded && this.nextRun != null) {
			this.nextRun.cancel(false);
		}
		return hasEnded;
	}

	private boolean hasEnded(Pool currentPool) {
		return currentPool.threads().isShutdown() || this.isOver.getAsBoolean();
	}

	private void run(Pool currentPool) {
		Duration pause = this.afterFailure;
		try {
			pause = this.work.get();
		}
		catch (Throwable ex) {
			if (!hasEnded(currentPool)) {
				LOGGER.warn("Background task '{}' failed; it runs again in {}", currentPool.name(), pause, ex);
			}
		}
		finally {
			markIdleAndSchedule(pause);
		}
	}

	/**
	 * Marks the task as idle and schedules its next run: after the pause, or at once if a
	 * wake-up is pending.
	 */
	synchronized void markIdleAndSchedule(Duration pause) {
		this.isRunning = false;
		if (cancelIfOver()) {
			return;
		}
		try {
			this.nextRun = Objects.requireNonNull(this.pool)
				.timer()
				.schedule(this::wake, this.isWakePending ? 0 : pause.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			LOGGER.debug("Background tasks end with the application", ex);
		}
	}

	/**
	 * Where a task runs: the timer ends its pauses, and the threads do its work. The name
	 * is for the log.
	 */
	record Pool(String name, ExecutorService threads, ScheduledExecutorService timer) {
	}

}
