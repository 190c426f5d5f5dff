package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Receives the results of attempts. Any thread may call it, any number of times. Only the
 * first result of an attempt counts.
 */
public interface AttemptResultListener {

	/**
	 * A worker starts the handler. Called by the worker; must not block.
	 * @param attempt the attempt, which owns its slot
	 */
	default void entered(Attempt attempt) {
	}

	/**
	 * The handler has returned. Called by the worker; must not block.
	 * @param attempt the attempt; its slot may belong to another attempt by now
	 */
	default void left(Attempt attempt) {
	}

	/**
	 * The record was processed.
	 * @param attempt the attempt
	 */
	void handled(Attempt attempt);

	/**
	 * The record had already been processed, so the handler was not called.
	 * @param attempt the attempt
	 */
	default void duplicate(Attempt attempt) {
		handled(attempt);
	}

	/**
	 * A filter has dropped the record. That says nothing about the handler's service.
	 * @param attempt the attempt
	 */
	default void filtered(Attempt attempt) {
		handled(attempt);
	}

	/**
	 * The attempt failed.
	 * @param attempt the attempt
	 * @param error the cause
	 */
	void failed(Attempt attempt, Throwable error);

	/**
	 * A batch failed as a whole. The record is retried alone, and this attempt is not
	 * counted.
	 * @param attempt the attempt
	 * @param error the cause
	 */
	void failedTogether(Attempt attempt, Throwable error);

	/**
	 * A batch failed before the handler reached this record. The record runs again, and
	 * this attempt is not counted.
	 * @param attempt the attempt
	 */
	void notReached(Attempt attempt);

	/**
	 * The handler asked for a retry.
	 * @param attempt the attempt
	 * @param delay retry delay
	 */
	void retryAfter(Attempt attempt, Duration delay);

	/**
	 * The handler rejected the record, which is dead-lettered.
	 * @param attempt the attempt
	 * @param reason the handler's reason
	 */
	void rejected(Attempt attempt, String reason);

	/**
	 * No attempt was started in a slot of a batch. The worker continues with the other
	 * records.
	 * @param slot the slot, to be released
	 */
	default void notBegun(int slot) {
	}

	/**
	 * Starting an attempt failed.
	 * @param delivery a queued delivery, without an attempt
	 * @param error the cause
	 */
	void notStarted(Delivery delivery, Throwable error);

	/**
	 * The record was released unsettled during the attempt, because its partition was
	 * revoked or the queue stopped.
	 * @param attempt the attempt
	 */
	void abandoned(Attempt attempt);

}
