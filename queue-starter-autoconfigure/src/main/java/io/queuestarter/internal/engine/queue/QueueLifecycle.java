package io.queuestarter.internal.engine.queue;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.consumer.membership.StaticMembers;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;

/**
 * Derives the state of a queue from its listener container, and stops the queue after a
 * fatal error. It keeps that error until the next start. <em>Thread-safe.</em>
 */
final class QueueLifecycle {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueLifecycle.class);

	private final String queue;

	private final Runnable stopWorkers;

	private final QueueThreads threads;

	private final StaticMembers staticMembers;

	/** Set once before the container starts. */
	private volatile @Nullable MessageListenerContainer container;

	private volatile boolean started;

	private static final QueueException STOPPED_BY_ITSELF = new QueueException(
			"The consumer stopped because of an error on its thread. The log has the error. Restart the queue.", null);

	/** Set by any thread on a fatal error; reset at startup. */
	private volatile @Nullable Throwable failure;

	QueueLifecycle(String queue, String group, Runnable stopWorkers, QueueRuntime runtime) {
		this.threads = runtime.threads();
		this.queue = queue;
		this.stopWorkers = stopWorkers;
		this.staticMembers = new StaticMembers(queue, group, this::fail, runtime.time());
	}

	/** Consumers with a {@code group.instance.id}. */
	StaticMembers staticMembers() {
		return this.staticMembers;
	}

	/** Sets the container that polls. Call once, before the container starts. */
	void bind(MessageListenerContainer listenerContainer) {
		this.container = listenerContainer;
	}

	/** Called before the container starts. */
	void starting() {
		this.started = true;
		this.failure = null;
		this.staticMembers.starting();
	}

	boolean isStarted() {
		return this.started;
	}

	boolean isOutOfMemory() {
		Throwable current = this.failure;
		return current != null && Failures.isOutOfMemory(current);
	}

	/** Why the queue failed or cannot join its consumer group, or null. */
	@Nullable Throwable failure() {
		Throwable current = this.failure;
		if (current == null) {
			current = this.staticMembers.problem();
		}
		MessageListenerContainer polling = this.container;
		return (current == null && polling != null && !polling.isInExpectedState()) ? STOPPED_BY_ITSELF : current;
	}

	/**
	 * Stops the queue after a fatal error. Unsettled records are delivered again.
	 */
	void fail(Throwable error) {
		boolean isFirstFailure = this.failure == null;
		this.failure = error;
		this.stopWorkers.run();
		if (!isFirstFailure) {
			// The queue is stopping already. For example, each record of a failed batch
			// reports the same error.
			return;
		}
		MessageListenerContainer current = this.container;
		if (current != null) {
			// On another thread, because stopping may wait for workers.
			this.threads.runInCommonPool(() -> current.stopAbnormally(() -> {
			}));
		}
		// Logged last, because it may fail with an OutOfMemoryError.
		String reason = (error instanceof QueueException) ? error.getMessage() : error.getClass().getName();
		LOGGER.error("Queue '{}' stops; unsettled records will be delivered again: {}", this.queue, reason, error);
	}

	QueueState state(Consumers consumers) {
		MessageListenerContainer current = this.container;
		if (failure() != null) {
			return QueueState.FAILED;
		}
		if (current == null || !current.isRunning()) {
			return (consumers.count() == 0) ? QueueState.STOPPED : QueueState.DRAINING;
		}
		if (current.isPauseRequested()) {
			return QueueState.PAUSED;
		}
		return (consumers.lastPoll() == null) ? QueueState.STARTING : QueueState.RUNNING;
	}

}
