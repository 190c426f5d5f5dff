package io.queuestarter.internal.engine.failure;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.handler.UndecodableRecordException;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Classifies the error of a failed attempt, for example as a rejection, an unreadable
 * record, a busy service or an outage. It considers only the error and the history of
 * that record. The {@link FailureRule} then decides what follows. <em>Immutable.</em>
 *
 * @param exceptions the exceptions that mean an outage, or are not retried
 */
public record FailureClassifier(ExceptionTypes exceptions) {

	/**
	 * If a busy service or resource refuses a record for longer, that counts as an
	 * outage.
	 */
	public static final Duration LONGEST_BUSY = Duration.ofMinutes(10);

	/** Methods in which threads wait for a database connection. */
	private static final Set<String> POOLS = Set.of("com.zaxxer.hikari.HikariDataSource.getConnection",
			"org.apache.tomcat.jdbc.pool.ConnectionPool.getConnection",
			"org.apache.commons.dbcp2.BasicDataSource.getConnection", "java.sql.DriverManager.getConnection");

	/**
	 * Classifies the exception of an attempt.
	 * @param isCalled whether the handler was called
	 */
	public AttemptFailure classify(Throwable error, boolean isCalled, RecordHistory history) {
		Throwable own = ownExceptionIn(error);
		// A rejection counts if the handler was called, or if it is not wrapped.
		// Otherwise a deserializer threw it, and reasonOf finds the record unreadable.
		if (own instanceof QueueRejectException && (isCalled || error instanceof QueueRejectException)) {
			return failure(Kind.REJECTED, DeadLetterReason.NACK, error, null);
		}
		if (own instanceof QueueRetryException retry) {
			return failure(Kind.DELAYED, DeadLetterReason.RETRIES_EXHAUSTED, error, retry.getDelay());
		}
		boolean mayBeBusy = !history.isRefusedTooLong();
		if (mayBeBusy && own instanceof QueueBusyException busy) {
			return failure(Kind.SERVICE_BUSY, DeadLetterReason.OUTAGE, error, busy.getDelay());
		}
		return (mayBeBusy && isOfBusyResource(error))
				? failure(Kind.RESOURCE_BUSY, DeadLetterReason.OUTAGE, error, null)
				: byReason(reasonOf(error, isCalled), error, history);
	}

	/**
	 * Classifies an attempt that has exceeded the timeout. If it was waiting for a
	 * connection, that counts as an outage, because the record itself is not slow.
	 * @param timeout has the stack of the handler
	 * @param isUnsent whether a push request was still waiting to be sent
	 */
	public AttemptFailure classifyTimeout(TimeoutException timeout, boolean isUnsent, RecordHistory history) {
		boolean isOutage = isUnsent || waitsForConnection(List.of(timeout.getStackTrace()));
		return byReason(isOutage ? DeadLetterReason.OUTAGE : DeadLetterReason.TIMEOUT, timeout, history);
	}

	/**
	 * The delay of the {@link QueueBusyException} that decides about an error, or null.
	 */
	public @Nullable Duration busyDelayOf(Throwable error) {
		return (ownExceptionIn(error) instanceof QueueBusyException busy) ? busy.getDelay() : null;
	}

	/** Whether a stack is that of a thread that waits for a database connection. */
	public static boolean waitsForConnection(List<StackTraceElement> stack) {
		return stack.stream().anyMatch((frame) -> POOLS.contains(frame.getClassName() + "." + frame.getMethodName()));
	}

	/**
	 * Classifies an exception about which the error handler of an adopted
	 * {@code @KafkaListener} has already decided.
	 * @param reason what a dead letter names as its reason
	 */
	public static AttemptFailure decidedElsewhere(Throwable error, DeadLetterReason reason) {
		return (error instanceof QueueRetryException retry) ? failure(Kind.DELAYED, reason, error, retry.getDelay())
				: failure((error instanceof QueueRejectException) ? Kind.REJECTED : Kind.OTHER, reason, error, null);
	}

	/**
	 * Whether an exception from before the call of a handler is caused by the record, and
	 * not by a service such as a schema registry.
	 */
	public boolean isCausedByRecord(Throwable error) {
		return !Failures.isOutOfMemory(error) && reasonOf(Failures.unwrap(error), false) != DeadLetterReason.OUTAGE;
	}

	/**
	 * Whether the application wants a letter for the exception of an unreadable record:
	 * its deserializer or converter has rejected the record, or {@code dlq-for} applies.
	 */
	boolean asksForLetter(Throwable error) {
		return ownExceptionIn(error) instanceof QueueRejectException
				|| this.exceptions.reasonOf(error) == DeadLetterReason.NOT_RETRYABLE;
	}

	/**
	 * The outermost of the queue's own exceptions among the causes, or null. The search
	 * ends at an exception in {@code dlq-for}. It also ends at a busy resource, whose
	 * cause may be the failure of another record.
	 */
	private @Nullable Throwable ownExceptionIn(Throwable error) {
		for (Throwable current : Failures.chain(error)) {
			if (current instanceof QueueRejectException || current instanceof QueueRetryException
					|| current instanceof QueueBusyException) {
				return current;
			}
			if (BusyResources.isRefusal(current) || this.exceptions.isInDlqFor(current)) {
				break;
			}
		}
		return null;
	}

	private static AttemptFailure byReason(DeadLetterReason reason, Throwable error, RecordHistory history) {
		return switch (reason) {
			// A merged dead letter returns to the dead-letter topic without waiting for
			// an outage to end.
			case OUTAGE -> history.isMerged() ? failure(Kind.OTHER, DeadLetterReason.RETRIES_EXHAUSTED, error, null)
					: failure(Kind.OUTAGE, reason, error, null);
			case UNDECODABLE, UNPROCESSABLE -> failure(Kind.UNREADABLE, reason, error, null);
			case NOT_RETRYABLE -> failure(Kind.NOT_RETRYABLE, reason, error, null);
			case TIMEOUT -> failure(Kind.TIMEOUT, reason, error, null);
			default -> failure(Kind.OTHER, reason, error, null);
		};
	}

	private static AttemptFailure failure(Kind kind, DeadLetterReason reason, Throwable error,
			@Nullable Duration delay) {
		return new AttemptFailure(kind, reason, error, delay, Timeouts.isAmongCauses(error),
				kind == Kind.OUTAGE && ExceptionTypes.isThrottling(error));
	}

	/** Reason for the dead letter if the record keeps failing with this exception. */
	DeadLetterReason reasonOf(Throwable error, boolean isCalled) {
		if (isOfBusyResource(error)) {
			return DeadLetterReason.OUTAGE;
		}
		boolean isUndecodable = error instanceof UndecodableRecordException;
		// A conversion or validation error means an unreadable record only if it came
		// before the call. Afterwards, it is the handler's own exception.
		if (!isUndecodable && (isCalled || !Failures.isUnprocessable(error))) {
			return this.exceptions.reasonInHandler(error);
		}
		if (this.exceptions.isOutageWhileReading(error)) {
			return DeadLetterReason.OUTAGE;
		}
		return isUndecodable ? DeadLetterReason.UNDECODABLE : DeadLetterReason.UNPROCESSABLE;
	}

	/**
	 * Whether a full or closing resource, such as an executor, has refused the call, and
	 * the settings allow a retry. A cancelled Kotlin scope always counts, because its
	 * cause is the failure of an earlier record.
	 */
	private boolean isOfBusyResource(Throwable error) {
		return BusyResources.isCancelledScope(error) || (BusyResources.isAmongCauses(error)
				&& this.exceptions.reasonOf(error) != DeadLetterReason.NOT_RETRYABLE);
	}

}
