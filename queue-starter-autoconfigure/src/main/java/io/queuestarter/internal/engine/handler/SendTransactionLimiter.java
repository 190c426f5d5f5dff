package io.queuestarter.internal.engine.handler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.QueueException;

/**
 * Limits how many handlers are in a Kafka transaction at a time. Each transaction needs a
 * producer with a thread and connections, and a backlog would otherwise create a producer
 * for every slot. There are 32 permits. A handler that still runs 200 ms after it got its
 * producer returns its permit early, so slow handlers can exceed the limit.
 * <em>Thread-safe.</em>
 */
public final class SendTransactionLimiter {

	private static final int PERMITS = 32;

	/** After this time a handler counts as slow, and must not hold up the others. */
	private static final Executor WHEN_SLOW = CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS,
			Runnable::run);

	private final ProducerFactory<?, ?> producers;

	private final Semaphore permits = new Semaphore(PERMITS, true);

	/**
	 * Creates a limiter for the producers of the application's Kafka transaction manager.
	 */
	public SendTransactionLimiter(ProducerFactory<?, ?> producers) {
		this.producers = producers;
	}

	ProducerFactory<?, ?> producers() {
		return this.producers;
	}

	/** Waits for a permit, or until the thread is interrupted. */
	Permit acquire() {
		try {
			this.permits.acquire();
			return new Permit();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while waiting for a transactional producer", ex);
		}
	}

	/** The permit of one transaction, which is returned only once. */
	final class Permit {

		private final AtomicBoolean isOver = new AtomicBoolean();

		/** Volatile; whether the handler has its producer and is still running. */
		private volatile boolean isInHandler;

		/**
		 * Starts the 200 ms once the handler has its producer. The time to create the
		 * producer and to commit does not count.
		 */
		void handlerContinues() {
			this.isInHandler = true;
			WHEN_SLOW.execute(() -> {
				if (this.isInHandler) {
					end();
				}
			});
		}

		void handlerReturned() {
			this.isInHandler = false;
		}

		void end() {
			if (this.isOver.compareAndSet(false, true)) {
				SendTransactionLimiter.this.permits.release();
			}
		}

	}

}
