package io.queuestarter.internal.engine.deadletter;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.delivery.headers.RetryState;

/**
 * Failure that is described in the headers of a copy.
 *
 * @param reason why it was dead-lettered or moved
 * @param attempts number of attempts made
 * @param error failure of the last attempt
 * @param retry how it is retried, or {@code null} for a dead letter
 */
public record Failure(DeadLetterReason reason, int attempts, Throwable error, @Nullable RetryState retry) {

	/**
	 * For a record that is moved although it has not failed here. Its values are written
	 * only if the record is refused and dead-lettered instead.
	 */
	public static final Failure NONE = new Failure(DeadLetterReason.REFUSED, 0,
			new QueueException("Could not be moved to the side or schedule topic", null));

	/** The same for a failed copy whose retry delay an operator has ended. */
	public static final Failure DUE_NOW = new Failure(DeadLetterReason.REFUSED, 0,
			new QueueException("Could not be moved to the side topic", null));

	/**
	 * Creates the failure of a dead letter.
	 * @param reason why it was dead-lettered
	 * @param attempts number of attempts made
	 * @param error failure of the last attempt
	 */
	public Failure(DeadLetterReason reason, int attempts, Throwable error) {
		this(reason, attempts, error, null);
	}

}
