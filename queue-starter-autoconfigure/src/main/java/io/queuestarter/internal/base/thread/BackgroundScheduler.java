package io.queuestarter.internal.base.thread;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link RecurringTask recurring tasks}. One timer only triggers them. Tasks with
 * the same name share a pool of up to 32 threads, which start as they are needed. So a
 * task that blocks on a broker does not delay other tasks. <em>Thread-safe.</em>
 */
public final class BackgroundScheduler implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(BackgroundScheduler.class);

	private static final int MAX_THREADS_PER_POOL = 32;

	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

	private final ScheduledExecutorService timer;

	private final Function<String, ExecutorService> poolFactory;

	private final Map<String, ExecutorService> threads = new ConcurrentHashMap<>();

	private final Set<RecurringTask> tasks = ConcurrentHashMap.newKeySet();

	public BackgroundScheduler(ScheduledExecutorService timer, QueueThreads threads) {
		this(timer, (name) -> new ThreadPoolExecutor(0, MAX_THREADS_PER_POOL, 5, TimeUnit.SECONDS,
				new SynchronousQueue<>(), threads.numbered("queue-" + name + "-")));
	}

	public BackgroundScheduler(ScheduledExecutorService timer, Function<String, ExecutorService> poolFactory) {
		this.timer = timer;
		this.poolFactory = poolFactory;
	}

	/**
	 * Adds a task without scheduling it. It first runs when {@link RecurringTask#wake()}
	 * is or has been called.
	 */
	public void add(String name, RecurringTask task) {
		this.tasks.add(task);
		task.runOn(new RecurringTask.Pool(name, this.threads.computeIfAbsent(name, this.poolFactory), this.timer));
	}

	/**
	 * Starts a task that {@link #close()} neither interrupts nor waits for. Tasks that
	 * use JDBC need that, because an interrupt could close an embedded database. The task
	 * must end itself.
	 */
	public void startUninterrupted(String name, Duration delay, RecurringTask task) {
		task.runOn(new RecurringTask.Pool(name, this.poolFactory.apply(name), this.timer));
		task.markIdleAndSchedule(delay);
	}

	public void every(String name, Duration interval, Runnable work) {
		every(name, interval, work, () -> false);
	}

	/**
	 * Repeats work until {@code isOver} is true, for the first time after one interval.
	 * If the work throws, the next run waits at least ten seconds.
	 */
	public void every(String name, Duration interval, Runnable work, BooleanSupplier isOver) {
		RecurringTask task = new RecurringTask(() -> {
			work.run();
			return interval;
		}, isOver, (interval.compareTo(RecurringTask.FAILURE_PAUSE) > 0) ? interval : RecurringTask.FAILURE_PAUSE);
		start(name, interval, task);
	}

	/**
	 * Adds a task and schedules its first run. The task must not have been woken yet.
	 */
	public void start(String name, Duration delay, RecurringTask task) {
		add(name, task);
		task.markIdleAndSchedule(delay);
	}

	/** Forgets the tasks that are over, so that what they refer to can be collected. */
	public void removeEnded() {
		this.tasks.removeIf(RecurringTask::cancelIfOver);
	}

	/** Interrupts the tasks, and waits briefly for them. */
	@Override
	public void close() {
		this.threads.values().forEach(ExecutorService::shutdownNow);
		long nanos = STOP_TIMEOUT.toNanos();
		try {
			for (Map.Entry<String, ExecutorService> named : this.threads.entrySet()) {
				if (!named.getValue().awaitTermination(nanos, TimeUnit.NANOSECONDS)) {
					LOGGER.warn("Background task '{}' did not stop within {}", named.getKey(), STOP_TIMEOUT);
					// Do not wait again, because the other pools have had the same time
					// to stop.
					nanos = 0;
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
