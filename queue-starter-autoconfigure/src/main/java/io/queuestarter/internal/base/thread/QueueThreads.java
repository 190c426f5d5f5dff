package io.queuestarter.internal.base.thread;

import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Creates threads that have the application's class loader and inherit no thread-local
 * value. <em>Thread-safe.</em>
 * <p>
 * By default, a new thread of a pool inherits both from whichever thread submits a task.
 * The submitting thread may be serving the request of one tenant, or belong to the JDK's
 * common pool, whose class loader cannot see into an executable jar.
 */
public final class QueueThreads {

	/**
	 * For threads that may outlive an application context. They have the starter's own
	 * class loader.
	 */
	public static final QueueThreads SHARED = new QueueThreads(null);

	private final ClassLoader loader;

	/**
	 * Creates the factory.
	 * @param loader class loader of the application, or {@code null} for that of the
	 * starter
	 */
	public QueueThreads(@Nullable ClassLoader loader) {
		this.loader = (loader != null) ? loader : QueueThreads.class.getClassLoader();
	}

	/**
	 * Returns a factory with the class loader of the current thread. Use it on a worker
	 * or consumer thread.
	 */
	public static QueueThreads likeCurrent() {
		return new QueueThreads(Thread.currentThread().getContextClassLoader());
	}

	/**
	 * Runs a task in the JDK's common pool, with the application's class loader. That
	 * pool also takes tasks after a queue has stopped.
	 */
	public void runInCommonPool(Runnable task) {
		ForkJoinPool.commonPool().execute(() -> withClassLoader(() -> {
			task.run();
			return task;
		}));
	}

	/** Creates a daemon thread, but does not start it. */
	@SuppressWarnings("ThreadPriorityCheck")
	public Thread create(String name, Runnable task) {
		Thread thread = new Thread(null, task, name, 0, false);
		thread.setContextClassLoader(this.loader);
		thread.setPriority(Thread.NORM_PRIORITY);
		thread.setDaemon(true);
		return thread;
	}

	/** Returns a factory of daemon threads that all have the same name. */
	public ThreadFactory named(String name) {
		return (task) -> create(name, task);
	}

	/** Returns a factory of daemon threads that are numbered from 1. */
	public ThreadFactory numbered(String prefix) {
		AtomicLong count = new AtomicLong();
		return (task) -> create(prefix + count.incrementAndGet(), task);
	}

	/** Returns a factory of virtual threads that are numbered from 1. */
	public ThreadFactory virtual(String prefix) {
		ThreadFactory factory = Thread.ofVirtual().name(prefix, 1).inheritInheritableThreadLocals(false).factory();
		return (task) -> {
			Thread thread = Objects.requireNonNull(factory.newThread(task));
			thread.setContextClassLoader(this.loader);
			return thread;
		};
	}

	/**
	 * Calls code on the current thread, with the application's class loader. A new Kafka
	 * client loads its plug-ins with the loader of the thread that creates it.
	 */
	public <T> T withClassLoader(Supplier<T> code) {
		Thread thread = Thread.currentThread();
		ClassLoader before = thread.getContextClassLoader();
		thread.setContextClassLoader(this.loader);
		try {
			return code.get();
		}
		finally {
			thread.setContextClassLoader(before);
		}
	}

}
