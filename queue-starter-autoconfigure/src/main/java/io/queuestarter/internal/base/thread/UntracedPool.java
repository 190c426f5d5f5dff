package io.queuestarter.internal.base.thread;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * A pool whose tasks do not inherit the trace of the thread that submits them.
 * <em>Thread-safe.</em>
 * <p>
 * Tracing agents carry the current trace into the {@code run} method of each submitted
 * task. A worker processes many records, which would all get the trace and baggage of the
 * record that happened to start it. So the submitted task only stores the real work in a
 * thread-local. The work then runs in {@link #afterExecute}, outside that trace.
 */
public final class UntracedPool extends ThreadPoolExecutor {

	private static final int KEEP_ALIVE_SECONDS = 30;

	private static final ThreadLocal<Runnable> WORK = new ThreadLocal<>();

	/** Creates a pool whose threads all end when they are idle. */
	public UntracedPool(int coreSize, int maxSize, BlockingQueue<Runnable> waiting, ThreadFactory threads) {
		super(coreSize, maxSize, KEEP_ALIVE_SECONDS, TimeUnit.SECONDS, waiting, threads);
		allowCoreThreadTimeOut(true);
	}

	@Override
	public void execute(Runnable work) {
		super.execute(() -> WORK.set(work));
	}

	@Override
	protected void afterExecute(Runnable task, @Nullable Throwable error) {
		Runnable work = WORK.get();
		WORK.remove();
		// If the work throws, the pool calls this method a second time, and there is no
		// work then.
		if (work != null) {
			work.run();
		}
	}

}
