package io.queuestarter.internal.engine.queue.runtime;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.base.thread.UntracedPool;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * The threads that run the handler of one queue or lane, and the thread that checks its
 * timeouts. A lane is a part of a queue's records, such as test traffic, that is selected
 * by a header and has its own slots. This class is not a bean, because Spring shuts down
 * executors before listener containers. The dispatcher limits the number of threads.
 *
 * @param timeoutScheduler checks timeouts. Each lane has its own thread, because slow
 * circuit breaker listeners may block it.
 */
public record WorkerThreads(Executor delegate, ScheduledExecutorService timeoutScheduler,
		Runnable onClose) implements Executor, AutoCloseable {

	private static final int NON_BLOCKING_THREADS = 2;

	private static final long TICK_MILLIS = 500;

	/**
	 * Creates the threads of a lane.
	 * @param blocks whether its handler may block; otherwise a few threads suffice
	 */
	static WorkerThreads of(QueueSettings settings, boolean blocks, QueueThreads factory) {
		String prefix = "queue-" + settings.id() + "-";
		ScheduledExecutorService timeoutScheduler = Executors
			.newSingleThreadScheduledExecutor(factory.named(prefix + "timeouts"));
		if (settings.isVirtual()) {
			// Threads are started directly, because tracing agents would carry the
			// caller's trace through Spring's executor into the worker.
			ThreadFactory virtual = factory.virtual(prefix);
			return new WorkerThreads((worker) -> {
				if (timeoutScheduler.isShutdown()) {
					throw new RejectedExecutionException("Queue '" + settings.id() + "' is closed");
				}
				Objects.requireNonNull(virtual.newThread(worker)).start();
			}, timeoutScheduler, timeoutScheduler::shutdownNow);
		}
		ThreadFactory threads = factory.numbered(prefix);
		// The first pool reuses the thread that became idle last, and starts one only if
		// none is idle. So a quiet queue keeps few threads, whatever its limit.
		ExecutorService pool = blocks ? new UntracedPool(0, Integer.MAX_VALUE, new SynchronousQueue<>(), threads)
				: new UntracedPool(NON_BLOCKING_THREADS, NON_BLOCKING_THREADS, new LinkedBlockingQueue<>(), threads);
		return new WorkerThreads(pool, timeoutScheduler, () -> {
			timeoutScheduler.shutdownNow();
			pool.shutdownNow();
		});
	}

	/** Creates the detector for the workers of all lanes, and lets a timer feed it. */
	static FreezeDetector watchFreezes(ScheduledExecutorService timer, TimeSource time) {
		FreezeDetector detector = new FreezeDetector(time);
		Future<?> unused = timer.scheduleWithFixedDelay(detector::tick, TICK_MILLIS, TICK_MILLIS,
				TimeUnit.MILLISECONDS);
		return detector;
	}

	@Override
	public void execute(Runnable worker) {
		this.delegate.execute(worker);
	}

	/** Schedules a periodic check on the timeout thread. */
	ScheduledFuture<?> scheduleCheck(Runnable check, long periodNanos) {
		return this.timeoutScheduler.scheduleWithFixedDelay(check, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
	}

	@Override
	public void close() {
		this.onClose.run();
	}

}
