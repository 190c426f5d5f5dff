package io.queuestarter.internal.engine.failure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.copies.DeadLetterReason;

/**
 * The error of a failed attempt with its classification, from which the
 * {@link FailureRule} decides whether the record is retried or dead-lettered.
 *
 * @param kind what the error says about the record and its service
 * @param reason what a dead letter would name as its reason
 * @param error the handler's exception, or the queue's for a timeout
 * @param delay the delay that the handler has asked for, or {@code null}
 * @param isAnyTimeout whether the attempt or one of the handler's own clients timed out
 * @param isThrottled whether a client reports that its service gets too many calls, as
 * with HTTP 429. That lowers the limit as a refusal does. For the record, it counts as
 * any other outage, unless it shared a batch.
 */
public record AttemptFailure(Kind kind, DeadLetterReason reason, Throwable error, @Nullable Duration delay,
		boolean isAnyTimeout, boolean isThrottled) {

	/**
	 * Whether the handler has rejected the record or asked for a delay, so that no
	 * service has failed.
	 */
	public boolean isChosenByHandler() {
		return this.kind == Kind.REJECTED || this.kind == Kind.DELAYED;
	}

	/** Whether the service may be down: it is unreachable, or does not answer in time. */
	public boolean isOutage() {
		return this.kind == Kind.OUTAGE || this.kind == Kind.TIMEOUT;
	}

	/** Whether a service or resource had no capacity for the record. */
	public boolean isRefusal() {
		return this.kind == Kind.SERVICE_BUSY || this.kind == Kind.RESOURCE_BUSY;
	}

	/** Treats this failure as a refusal by a busy service, without a delay. */
	public AttemptFailure asRefusal() {
		return new AttemptFailure(Kind.SERVICE_BUSY, this.reason, this.error, null, false, false);
	}

	/** What happened, for the log. */
	public String describe() {
		return switch (this.kind) {
			case SERVICE_BUSY -> "found its service busy: " + Errors.describe(this.error);
			case RESOURCE_BUSY -> "found a resource busy: " + BusyResources.describe(this.error);
			case TIMEOUT -> "timed out";
			default -> "failed with " + Errors.describe(this.error)
					+ (this.isThrottled ? ", which means throttling and lowers the limit" : "");
		};
	}

	/** The kinds that the {@link FailureRule} tells apart. */
	public enum Kind {

		/** The handler has rejected the record. */
		REJECTED,

		/** No handler got the record, because it could not be decoded or converted. */
		UNREADABLE,

		/** The settings forbid to retry this exception. */
		NOT_RETRYABLE,

		/** The handler has asked for a retry after a delay. */
		DELAYED,

		/** A service has asked the queue to slow down. */
		SERVICE_BUSY,

		/** A bounded resource of the application, such as an executor, is full. */
		RESOURCE_BUSY,

		/** The exception looks like an outage. */
		OUTAGE,

		/**
		 * The attempt has exceeded the queue's timeout, which also counts as an outage.
		 */
		TIMEOUT,

		/** Any other exception. */
		OTHER

	}

}
