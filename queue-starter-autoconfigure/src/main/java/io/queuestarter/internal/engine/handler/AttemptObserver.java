package io.queuestarter.internal.engine.handler;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;

/**
 * Observes attempts, for example with Micrometer. An observation starts before the
 * handler is called. It ends when the handler has returned and the outcome is known.
 * <em>Thread-safe.</em>
 */
public interface AttemptObserver {

	/**
	 * Lets the observer configure Spring Kafka's listener adapter before its first call,
	 * for example so that the adapter can record the failures that an error handler
	 * swallows.
	 */
	default void prepare(Object listener) {
	}

	/**
	 * Starts the observation of an attempt.
	 * @param queue id of the queue
	 * @return the observation, or {@code null} if the attempt is not observed
	 */
	@Nullable Observed begin(String queue, String group, Attempt attempt);

	/**
	 * Observation of one attempt. The worker calls {@link #enter()} and {@link #leave()};
	 * {@link #end} follows once.
	 */
	interface Observed {

		/** The calling thread is about to call the handler. */
		void enter();

		/** The handler has returned. */
		void leave();

		/**
		 * The attempt has ended. Implementations may block.
		 * @param error the failure, or {@code null}
		 */
		void end(AttemptOutcome outcome, @Nullable Throwable error);

	}

}
