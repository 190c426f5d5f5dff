package io.queuestarter.queue;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats tasks that may wait for a broker. Threads start as they are needed, so a
 * cluster that does not answer holds up no queue of another one. <em>Thread-safe.</em>
 */
public final class Chores implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Chores.class);

	private static final int MOST_THREADS = 32;

	/** Time until a task looks again for a free thread. */
	private static final Duration BUSY_PAUSE = Duration.ofMillis(100);

	private static final Duration FAILURE_PAUSE = Duration.ofSeconds(10);

	private final ScheduledExecutorService timer;

	private final ThreadPoolExecutor threads;

	Chores(ThreadFactory factory, ScheduledExecutorService timer) {
		this.timer = timer;
		this.threads = new ThreadPoolExecutor(0, MOST_THREADS, 5, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
	}

	/**
	 * Adds a task, which first runs when it is woken. It never runs twice at once.
	 * @param task does the work and returns the time until its next run
	 * @return wakes the task; if it is running, it runs again afterwards
	 */
	public Runnable add(Supplier<Duration> task) {
		return new Chore(task, () -> false)::wake;
	}

	/**
	 * Adds a task that ends with its queue.
	 * @param queue the queue
	 * @param task does the work and returns the time until its next run
	 * @return wakes the task
	 */
	Runnable add(Queue queue, Supplier<Duration> task) {
		return new Chore(task, queue::isClosed)::wake;
	}

	/**
	 * Repeats a task.
	 * @param interval time before each run
	 * @param task the task
	 */
	public void repeat(Duration interval, Runnable task) {
		repeat(interval, task, () -> false);
	}

	/**
	 * Repeats a task until it is no longer needed.
	 * @param interval time before each run
	 * @param task the task
	 * @param isOver asked before each run
	 */
	public void repeat(Duration interval, Runnable task, BooleanSupplier isOver) {
		new Chore(() -> {
			task.run();
			return interval;
		}, isOver).rest(interval);
	}

	@Override
	public void close() {
		this.threads.shutdownNow();
	}

	private final class Chore {

		private final Supplier<Duration> task;

		private final BooleanSupplier isOver;

		@GuardedBy("this")
		private boolean isRunning;

		@GuardedBy("this")
		private boolean isWoken;

		@GuardedBy("this")
		private @Nullable Future<?> next;

		Chore(Supplier<Duration> task, BooleanSupplier isOver) {
			this.isOver = isOver;
			this.task = task;
		}

		synchronized void wake() {
			this.isWoken = this.isRunning;
			if (this.isRunning || Chores.this.threads.isShutdown() || this.isOver.getAsBoolean()) {
				return;
			}
			if (this.next != null) {
				this.next.cancel(false);
			}
			try {
				Chores.this.threads.execute(this::run);
				this.isRunning = true;
			}
			catch (RejectedExecutionException | OutOfMemoryError ex) {
				// All threads are busy, or the system starts no further one.
				rest(BUSY_PAUSE);
			}
		}

		private void run() {
			Duration pause = FAILURE_PAUSE;
			try {
				pause = this.task.get();
			}
			catch (RuntimeException ex) {
				if (!Chores.this.threads.isShutdown() && !this.isOver.getAsBoolean()) {
					LOGGER.warn("A background check failed; next check in {}", pause, ex);
				}
			}
			finally {
				rest(pause);
			}
		}

		private synchronized void rest(Duration pause) {
			this.isRunning = false;
			try {
				this.next = Chores.this.timer.schedule(this::wake, this.isWoken ? 0 : pause.toNanos(),
						TimeUnit.NANOSECONDS);
			}
			catch (RejectedExecutionException ex) {
				LOGGER.debug("Background checks end with the application", ex);
			}
		}

	}

}
