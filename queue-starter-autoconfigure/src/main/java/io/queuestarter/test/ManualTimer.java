package io.queuestarter.test;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A scheduled executor for tests that has no thread. Its tasks become due by a
 * {@link ManualClock}, and run on the test's thread when the test calls
 * {@link #runDue()}.
 */
public final class ManualTimer extends AbstractExecutorService implements ScheduledExecutorService {

	private final ManualClock clock;

	private final PriorityBlockingQueue<Task> tasks = new PriorityBlockingQueue<>(11,
			Comparator.<Task>comparingLong((task) -> task.dueNanos).thenComparingLong((task) -> task.number));

	private final AtomicLong numbers = new AtomicLong();

	private volatile boolean shutdown;

	/**
	 * Creates a timer without tasks.
	 * @param clock the clock by which tasks become due
	 */
	public ManualTimer(ManualClock clock) {
		this.clock = clock;
	}

	/**
	 * Runs the tasks that are due, and those that they schedule without a delay.
	 */
	public void runDue() {
		Task task = this.tasks.peek();
		while (task != null && task.dueNanos - this.clock.nanoTime() <= 0) {
			this.tasks.remove(task);
			task.run();
			task = this.tasks.peek();
		}
	}

	/**
	 * Delays of the waiting tasks, shortest first.
	 * @return the delays in nanoseconds
	 */
	public List<Long> delaysNanos() {
		return this.tasks.stream()
			.filter((task) -> !task.isCancelled())
			.map((task) -> task.dueNanos - this.clock.nanoTime())
			.sorted()
			.toList();
	}

	@Override
	public ScheduledFuture<?> schedule(Runnable command, long delay, TimeUnit unit) {
		if (this.shutdown) {
			throw new RejectedExecutionException("Shut down");
		}
		return add(new Task(command, this.clock.nanoTime() + unit.toNanos(delay), 0));
	}

	private Task add(Task task) {
		this.tasks.add(task);
		return task;
	}

	@Override
	public void execute(Runnable command) {
		schedule(command, 0, TimeUnit.NANOSECONDS);
	}

	@Override
	public <V> ScheduledFuture<V> schedule(Callable<V> callable, long delay, TimeUnit unit) {
		throw new UnsupportedOperationException();
	}

	@Override
	public ScheduledFuture<?> scheduleAtFixedRate(Runnable command, long initialDelay, long period, TimeUnit unit) {
		throw new UnsupportedOperationException();
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable command, long initialDelay, long delay, TimeUnit unit) {
		return add(new Task(command, this.clock.nanoTime() + unit.toNanos(initialDelay), unit.toNanos(delay)));
	}

	@Override
	public void shutdown() {
		this.shutdown = true;
	}

	@Override
	public List<Runnable> shutdownNow() {
		this.shutdown = true;
		List<Runnable> waiting = new ArrayList<>(this.tasks);
		this.tasks.clear();
		return waiting;
	}

	@Override
	public boolean isShutdown() {
		return this.shutdown;
	}

	@Override
	public boolean isTerminated() {
		return this.shutdown;
	}

	@Override
	public boolean awaitTermination(long timeout, TimeUnit unit) {
		return this.shutdown;
	}

	/**
	 * A cancelled task stays in the queue until it is due, because removing it needs a
	 * linear search.
	 */
	private final class Task extends FutureTask<Void> implements ScheduledFuture<Void> {

		/** Tasks that are due at the same time run in the order of their creation. */
		private final long number = ManualTimer.this.numbers.incrementAndGet();

		private final long periodNanos;

		private long dueNanos;

		Task(Runnable command, long dueNanos, long periodNanos) {
			super(command, null);
			this.dueNanos = dueNanos;
			this.periodNanos = periodNanos;
		}

		@Override
		public void run() {
			if (this.periodNanos == 0) {
				super.run();
			}
			else if (runAndReset()) {
				this.dueNanos = ManualTimer.this.clock.nanoTime() + this.periodNanos;
				add(this);
			}
		}

		@Override
		public long getDelay(TimeUnit unit) {
			return unit.convert(this.dueNanos - ManualTimer.this.clock.nanoTime(), TimeUnit.NANOSECONDS);
		}

		@Override
		public int compareTo(Delayed other) {
			return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
		}

	}

}
