package io.queuestarter.internal.engine.copies;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.delivery.headers.RetryState;

/**
 * Why a record is written to another topic, as the headers of its copy describe it.
 *
 * @param reason why the record is dead-lettered or moved
 * @param attempts number of attempts made
 * @param error failure of the last attempt
 * @param retry failure counts and time of the next attempt, or {@code null} for a dead
 * letter
 * @param cure follows the message of the error, or {@code null}
 */
public record Failure(DeadLetterReason reason, int attempts, Throwable error, @Nullable RetryState retry,
		@Nullable String cure) {

	/**
	 * Marks a record that is moved although it has not failed here. Its values are never
	 * written.
	 */
	public static final Failure NONE = new Failure(DeadLetterReason.REFUSED, 0,
			new QueueException("Could not be moved to the side or schedule topic", null));

	/**
	 * Marks a copy that moves to the side topic because an operator has ended its retry
	 * delay. As with {@link #NONE}, its values are never written.
	 */
	public static final Failure DUE_NOW = new Failure(DeadLetterReason.REFUSED, 0,
			new QueueException("Could not be moved to the side topic", null));

	/** Creates the failure of a dead letter. */
	public Failure(DeadLetterReason reason, int attempts, Throwable error) {
		this(reason, attempts, error, null, null);
	}

}
