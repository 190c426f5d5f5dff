package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.engine.deadletter.DeadLetterReason;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Decides when a failed record is dead-lettered. <em>Immutable; has no dependencies.</em>
 *
 * @param maxAttempts attempts before a record is dead-lettered
 * @param giveUpAfter minimum time that a record is retried if its failures look like an
 * outage
 * @param exceptions classifies exceptions
 */
public record FailureRule(int maxAttempts, Duration giveUpAfter, ExceptionTypes exceptions) {

	/** Methods in which threads wait for a database connection. */
	private static final Set<String> POOLS = Set.of("com.zaxxer.hikari.HikariDataSource.getConnection",
			"org.apache.tomcat.jdbc.pool.ConnectionPool.getConnection",
			"org.apache.commons.dbcp2.BasicDataSource.getConnection", "java.sql.DriverManager.getConnection");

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
		if (isRefusal(error)) {
			return DeadLetterReason.OUTAGE;
		}
		boolean isUndecodable = Failures.isUndecodable(error);
		if (!isUndecodable && (isCalled || !Failures.isUnprocessable(error))) {
			return this.exceptions.limited(this.exceptions.reasonInHandler(error), error);
		}
		if (this.exceptions.isOutageWhileReading(error)) {
			return DeadLetterReason.OUTAGE;
		}
		return isUndecodable ? DeadLetterReason.UNDECODABLE : DeadLetterReason.UNPROCESSABLE;
	}

	/**
	 * Whether an exception from before the call of a handler blames the record, and not a
	 * service such as a schema registry.
	 */
	public boolean isOfRecord(Throwable error) {
		return !Failures.isOutOfMemory(error) && reasonOf(Failures.unwrap(error), false) != DeadLetterReason.OUTAGE;
	}

	/** Whether a resource was busy, and the application has not decided otherwise. */
	boolean isRefusal(Throwable error) {
		return BusyResources.isCancelledScope(error) || (!Retries.isWish(error) && BusyResources.isAmongCauses(error)
				&& this.exceptions.limited(this.exceptions.reasonOf(error), error) != DeadLetterReason.NOT_RETRYABLE);
	}

	/**
	 * Reason for the dead letter if the record keeps timing out. A handler that waits for
	 * a database connection is not slow.
	 * @param stack where the handler was
	 */
	static DeadLetterReason reasonOfTimeout(List<StackTraceElement> stack) {
		return stack.stream().anyMatch((frame) -> POOLS.contains(frame.getClassName() + "." + frame.getMethodName()))
				? DeadLetterReason.OUTAGE : DeadLetterReason.TIMEOUT;
	}

	/**
	 * Whether no handler got the record, so that its failure says nothing about a
	 * service.
	 */
	static boolean isUnreadable(DeadLetterReason reason) {
		return reason == DeadLetterReason.UNDECODABLE || reason == DeadLetterReason.UNPROCESSABLE;
	}

	/**
	 * Whether the queue pauses instead of dead-lettering a record for an outage.
	 * @param silence time for which several records have met one, and none has succeeded
	 */
	boolean pausesAfter(Duration silence) {
		return !this.giveUpAfter.isZero() && silence.compareTo(this.giveUpAfter.dividedBy(2)) >= 0;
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
		return reason == DeadLetterReason.NACK || isUnreadable(reason) || (!isPaused && switch (reason) {
			case NOT_RETRYABLE -> true;
			case OUTAGE -> attempts >= this.maxAttempts && failing.compareTo(this.giveUpAfter) >= 0;
			default -> attempts >= this.maxAttempts;
		});
	}

}
