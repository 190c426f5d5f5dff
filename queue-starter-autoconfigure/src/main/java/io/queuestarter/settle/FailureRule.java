package io.queuestarter.settle;

import java.time.Duration;

import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.deadletter.DeadLetterReason;
import io.queuestarter.handler.Failures;

/**
 * Decides when a failed record is dead-lettered. <em>Immutable; has no dependencies.</em>
 *
 * @param maxAttempts attempts before a record is dead-lettered
 * @param giveUpAfter minimum time that a record is retried if its failures look like an
 * outage
 * @param exceptions classifies exceptions
 */
public record FailureRule(int maxAttempts, Duration giveUpAfter, ExceptionTypes exceptions) {

	/**
	 * Reason for the dead letter if the record keeps failing with this exception.
	 * @param error exception of the attempt
	 * @param isCalled whether the handler was called
	 */
	DeadLetterReason reasonOf(Throwable error, boolean isCalled) {
		if (error instanceof QueueRejectException) {
			return DeadLetterReason.NACK;
		}
		if (error instanceof QueueRetryException) {
			return DeadLetterReason.RETRIES_EXHAUSTED;
		}
		DeadLetterReason byType = this.exceptions.reasonOf(error);
		if (Failures.isUndecodable(error)) {
			// The schema registry may be down.
			return (byType == DeadLetterReason.OUTAGE) ? byType : DeadLetterReason.UNDECODABLE;
		}
		return (!isCalled && Failures.isUnprocessable(error)) ? DeadLetterReason.UNPROCESSABLE
				: this.exceptions.limited(byType, error);
	}

	/**
	 * Whether a failed record is dead-lettered now.
	 * @param reason reason for the dead letter
	 * @param attempts failed attempts outside of pauses. If the last failure looks like
	 * an outage, only such failures count; otherwise only the others.
	 * @param failing time since the first failure, without pauses
	 * @param isPaused whether the queue is paused
	 */
	boolean isGivenUp(DeadLetterReason reason, int attempts, Duration failing, boolean isPaused) {
		return reason == DeadLetterReason.NACK || (!isPaused && switch (reason) {
			case UNDECODABLE, UNPROCESSABLE, NOT_RETRYABLE -> true;
			case OUTAGE -> attempts >= this.maxAttempts && failing.compareTo(this.giveUpAfter) >= 0;
			default -> attempts >= this.maxAttempts;
		});
	}

}
