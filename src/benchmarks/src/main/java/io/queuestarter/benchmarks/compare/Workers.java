package io.queuestarter.benchmarks.compare;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.springframework.core.task.VirtualThreadTaskExecutor;

/**
 * Threads that an arm without threads of its own runs handlers on: virtual ones where
 * there are any, as the queue's.
 */
final class Workers implements Executor, AutoCloseable {

	private final Executor executor;

	private final Runnable close;

	private Workers(Executor executor, Runnable close) {
		this.executor = executor;
		this.close = close;
	}

	static boolean areVirtual() {
		return Runtime.version().feature() >= 21;
	}

	static ThreadFactory virtualThreads() {
		return new VirtualThreadTaskExecutor().getVirtualThreadFactory();
	}

	/** The caller limits the tasks that run at once. */
	static Workers of(int count) {
		if (areVirtual()) {
			ThreadFactory threads = virtualThreads();
			return new Workers((task) -> threads.newThread(task).start(), () -> {
			});
		}
		ThreadPoolExecutor pool = new ThreadPoolExecutor(count, count, 30, TimeUnit.SECONDS,
				new LinkedBlockingQueue<>());
		pool.allowCoreThreadTimeOut(true);
		return new Workers(pool, pool::shutdownNow);
	}

	/** Creates workers whose {@link #execute} waits while {@code count} tasks run. */
	static Workers limited(int count) {
		Workers workers = of(count);
		Semaphore slots = new Semaphore(count);
		return new Workers((task) -> {
			slots.acquireUninterruptibly();
			workers.execute(() -> {
				try {
					task.run();
				}
				finally {
					slots.release();
				}
			});
		}, workers::close);
	}

	@Override
	public void execute(Runnable task) {
		this.executor.execute(task);
	}

	@Override
	public void close() {
		this.close.run();
	}

}
