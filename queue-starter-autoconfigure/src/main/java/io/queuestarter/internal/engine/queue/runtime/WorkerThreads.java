package io.queuestarter.internal.engine.queue.runtime;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.base.thread.UntracedPool;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * The threads that run the handler of one queue or lane, and the thread that checks its
 * timeouts. This is not a bean, because Spring shuts down executors before listener
 * containers. The dispatcher limits the number of threads.
 */
public final class WorkerThreads implements Executor, AutoCloseable {

	private static final int FEW = 2;

	private final Executor delegate;

	/**
	 * Checks timeouts. Each queue has its own thread, because slow circuit breaker
	 * listeners may block it.
	 */
	private final ScheduledExecutorService lookout;

	private final Runnable close;

	WorkerThreads(Executor delegate, ScheduledExecutorService lookout, Runnable close) {
		this.delegate = delegate;
		this.lookout = lookout;
		this.close = close;
	}

	/**
	 * Creates the threads of a lane.
	 * @param blocks whether its handler may block; otherwise a few threads suffice
	 */
	static WorkerThreads of(QueueSettings settings, boolean blocks, QueueThreads factory) {
		String prefix = "queue-" + settings.id() + "-";
		ScheduledExecutorService lookout = Executors
			.newSingleThreadScheduledExecutor(factory.named(prefix + "timeouts"));
		if (settings.isVirtual()) {
			// Threads are started directly, because tracing agents would carry the
			// caller's trace through Spring's executor into the worker.
			ThreadFactory virtual = factory.virtual(prefix);
			return new WorkerThreads((worker) -> {
				if (lookout.isShutdown()) {
					throw new RejectedExecutionException("Queue '" + settings.id() + "' is closed");
				}
				Objects.requireNonNull(virtual.newThread(worker)).start();
			}, lookout, () -> {
			});
		}
		ThreadFactory threads = factory.numbered(prefix);
		ExecutorService pool = blocks ? onDemand(threads) : few(threads);
		return new WorkerThreads(pool, lookout, pool::shutdownNow);
	}

	/**
	 * Reuses the thread that became idle last, and starts one only if none is idle. So a
	 * quiet queue keeps few threads, whatever its limit.
	 */
	private static ExecutorService onDemand(ThreadFactory threads) {
		return new UntracedPool(0, Integer.MAX_VALUE, new SynchronousQueue<>(), threads);
	}

	private static ExecutorService few(ThreadFactory threads) {
		return new UntracedPool(FEW, FEW, new LinkedBlockingQueue<>(), threads);
	}

	@Override
	public void execute(Runnable worker) {
		this.delegate.execute(worker);
	}

	/** Schedules a periodic check on the timeout thread. */
	public ScheduledFuture<?> look(Runnable look, long periodNanos) {
		return this.lookout.scheduleWithFixedDelay(look, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
	}

	@Override
	public void close() {
		this.lookout.shutdownNow();
		this.close.run();
	}

}
