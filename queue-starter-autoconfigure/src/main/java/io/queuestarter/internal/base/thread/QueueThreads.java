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
 * A pool starts a thread from whichever thread submits a task. That may serve a request
 * of one tenant, or belong to the JDK's common pool, whose class loader cannot see into
 * an executable jar.
 */
public final class QueueThreads {

	/**
	 * For threads that may outlive an application context. They have the starter's own
	 * class loader.
	 */
	public static final QueueThreads SHARED = new QueueThreads(null);

	private final ClassLoader loader;

	/**
	 * Creates no thread yet.
	 * @param loader class loader of the application, or {@code null} for that of the
	 * starter
	 */
	public QueueThreads(@Nullable ClassLoader loader) {
		this.loader = (loader != null) ? loader : QueueThreads.class.getClassLoader();
	}

	/**
	 * For code that runs on a worker or consumer thread.
	 * @return threads with the class loader of the current one
	 */
	public static QueueThreads likeCurrent() {
		return new QueueThreads(Thread.currentThread().getContextClassLoader());
	}

	/**
	 * Runs a task in the JDK's common pool, with the application's class loader. That
	 * pool also takes tasks after a queue has stopped.
	 * @param task the task
	 */
	public void runInCommonPool(Runnable task) {
		ForkJoinPool.commonPool().execute(() -> withClassLoader(() -> {
			task.run();
			return task;
		}));
	}

	/**
	 * Creates a daemon thread.
	 * @param name its name
	 * @param task its task
	 * @return the thread, not started
	 */
	@SuppressWarnings("ThreadPriorityCheck")
	public Thread create(String name, Runnable task) {
		Thread thread = new Thread(null, task, name, 0, false);
		thread.setContextClassLoader(this.loader);
		thread.setPriority(Thread.NORM_PRIORITY);
		thread.setDaemon(true);
		return thread;
	}

	/**
	 * Daemon threads that all have the same name.
	 * @param name the name
	 * @return their factory
	 */
	public ThreadFactory named(String name) {
		return (task) -> create(name, task);
	}

	/**
	 * Daemon threads that are numbered from 1.
	 * @param prefix start of their names
	 * @return their factory
	 */
	public ThreadFactory numbered(String prefix) {
		AtomicLong count = new AtomicLong();
		return (task) -> create(prefix + count.incrementAndGet(), task);
	}

	/**
	 * Virtual threads that are numbered from 1. Requires Java 21.
	 * @param prefix start of their names
	 * @return their factory
	 */
	public ThreadFactory virtual(String prefix) {
		try {
			Class<?> type = Class.forName("java.lang.Thread$Builder");
			Object builder = Thread.class.getMethod("ofVirtual").invoke(null);
			type.getMethod("name", String.class, long.class).invoke(builder, prefix, 1L);
			type.getMethod("inheritInheritableThreadLocals", boolean.class).invoke(builder, false);
			ThreadFactory factory = (ThreadFactory) type.getMethod("factory").invoke(builder);
			return (task) -> {
				Thread thread = Objects.requireNonNull(factory.newThread(task));
				thread.setContextClassLoader(this.loader);
				return thread;
			};
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("Virtual threads require Java 21, but this is " + Runtime.version(), ex);
		}
	}

	/**
	 * Calls code on the current thread, with the application's class loader. A new Kafka
	 * client loads its plug-ins with the loader of the thread that creates it.
	 * @param <T> type of the result
	 * @param code the code
	 * @return its result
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
