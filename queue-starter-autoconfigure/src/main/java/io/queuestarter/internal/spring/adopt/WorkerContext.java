package io.queuestarter.internal.spring.adopt;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.springframework.util.Assert;

import io.queuestarter.QueueException;

/**
 * Applies the {@code TaskDecorator}s of a {@code @KafkaListener}'s executor to the
 * workers of its queue. Each worker still runs on the thread that calls {@link #execute}.
 * <em>Thread-safe.</em>
 * <p>
 * Many decorators copy a context, such as the current user, from the thread that calls
 * {@code decorate}. In Spring Kafka, that is the thread that starts the container, but
 * workers are created later. So a helper thread is decorated at the start and keeps the
 * context, and each worker is decorated on that helper thread.
 */
final class WorkerContext implements Executor, AutoCloseable {

	private static final long LIMIT_SECONDS = 60;

	private final ExecutorDecorators decorators;

	private final Consumer<Throwable> stopQueue;

	/** Has the helper thread, unless there are no decorators. */
	private final ThreadPoolExecutor decorating;

	/**
	 * Call it on the thread that starts the container.
	 */
	WorkerContext(ExecutorDecorators decorators, ThreadFactory threads, Consumer<Throwable> stopQueue) {
		this.decorators = decorators;
		this.stopQueue = stopQueue;
		this.decorating = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
				(task) -> threads.newThread(decorators.decorate(task)));
		if (!decorators.decorators().isEmpty()) {
			this.decorating.prestartCoreThread();
		}
	}

	/**
	 * Runs the worker exactly once. If a decorator fails before the worker has run, or
	 * does not run it, the queue stops, because the listener would lack its context.
	 */
	@Override
	public void execute(Runnable worker) {
		if (this.decorators.decorators().isEmpty()) {
			worker.run();
			return;
		}
		AtomicBoolean hasRun = new AtomicBoolean();
		try {
			decorate(() -> {
				if (!hasRun.getAndSet(true)) {
					worker.run();
				}
			}).run();
			Assert.state(hasRun.get(), "The decorator did not run its task");
		}
		catch (RuntimeException | Error ex) {
			if (hasRun.getAndSet(true)) {
				throw ex;
			}
			this.stopQueue.accept(new QueueException(
					"The decorator of the listenerTaskExecutor failed. Correct it, and restart the listener.", ex));
			// Run the worker anyway, because the dispatcher waits for it. It takes no
			// record of a stopped queue.
			worker.run();
		}
	}

	private Runnable decorate(Runnable task) {
		try {
			return CompletableFuture.supplyAsync(() -> this.decorators.decorate(task), this.decorating)
				.orTimeout(LIMIT_SECONDS, TimeUnit.SECONDS)
				.join();
		}
		catch (RejectedExecutionException ex) {
			// The container has stopped since this worker was started.
			return this.decorators.decorate(task);
		}
	}

	@Override
	public void close() {
		this.decorating.shutdown();
	}

}
