package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Receives the results of attempts, in order to settle, retry or dead-letter their
 * records. Any thread may call it, any number of times. Only the first result of an
 * attempt counts.
 */
public interface AttemptResultListener {

	/**
	 * A worker starts the handler. Together with {@link #left}, this shows which handlers
	 * still run, so that stuck ones can be found. Called by the worker; must not block.
	 * @param attempt the attempt, which owns its slot
	 */
	default void entered(Attempt attempt) {
	}

	/**
	 * The handler has returned, and in an ordered queue its asynchronous work has ended.
	 * May be called more than once; must not block.
	 * @param attempt the attempt; its slot may belong to another attempt by now
	 */
	default void left(Attempt attempt) {
	}

	/** The record was processed. */
	void handled(Attempt attempt);

	/** The record had already been processed, so the handler was not called. */
	default void duplicate(Attempt attempt) {
		handled(attempt);
	}

	/**
	 * A filter has dropped the record. Unlike a success, that does not show that the
	 * service behind the handler works.
	 */
	default void filtered(Attempt attempt) {
		handled(attempt);
	}

	/** The attempt failed. */
	void failed(Attempt attempt, Throwable error);

	/** The handler's work is committed, but a send after that commit has failed. */
	default void partlyCommitted(Attempt attempt, Throwable error) {
		failed(attempt, error);
	}

	/**
	 * A batch failed as a whole. The record is retried alone, and this attempt is not
	 * counted.
	 */
	void failedTogether(Attempt attempt, Throwable error);

	/**
	 * A batch failed before the handler reached this record. The record runs again, and
	 * this attempt is not counted.
	 */
	void notReached(Attempt attempt);

	/** The handler asked for a retry. */
	void retryAfter(Attempt attempt, Duration delay);

	/** The handler rejected the record, which is dead-lettered. */
	void rejected(Attempt attempt, String reason);

	/**
	 * A slot is free, and no worker will release it: no attempt of a batch was started in
	 * it, or asynchronous work has ended after its attempt.
	 * @param slot the slot, to be released
	 */
	default void slotUnused(int slot) {
	}

	/**
	 * Starting an attempt failed.
	 * @param delivery a queued record that has no attempt
	 */
	void notStarted(Delivery delivery, Throwable error);

	/**
	 * The record was released unsettled during the attempt, because its partition was
	 * revoked or the queue stopped.
	 */
	void abandoned(Attempt attempt);

}
