package io.queuestarter.internal.spring.push;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueBusyException;
import io.queuestarter.push.BadRecordException;
import io.queuestarter.push.EndpointException;
import io.queuestarter.push.UnauthorizedException;

/**
 * The response of an HTTP or gRPC service to which a queue has pushed a record, reduced
 * to what it means for that record.
 *
 * @param text the answer, for logs and dead letters
 * @param delay time after which the endpoint accepts the record, if it says so
 */
record Answer(Verdict verdict, String text, @Nullable Duration delay) {

	/** Name of the header or trailer with which a service chooses the verdict itself. */
	static final String ACTION = "kafka-action";

	/** The delay if a service is busy, but does not say for how long. */
	private static final Duration DEFAULT_BUSY_DELAY = Duration.ofSeconds(1);

	/**
	 * Replaces the verdict if the service names an action, as services written for
	 * uForwarder, Uber's Kafka consumer proxy, do.
	 * @param action value of the header or trailer {@value #ACTION}, or {@code null}
	 * @param unknown the verdict for any other text
	 */
	Answer withAction(@Nullable String action, Verdict unknown) {
		Verdict wanted = switch ((action != null) ? action : "") {
			case "Retry" -> Verdict.RETRY;
			case "Stash" -> Verdict.BAD_RECORD;
			case "Skip" -> Verdict.DONE;
			case "" -> this.verdict;
			default -> unknown;
		};
		String said = (wanted != this.verdict) ? this.text.replaceFirst(" answered \\w+", "$0 with " + ACTION)
				: this.text;
		return new Answer(wanted, said, this.delay);
	}

	/** Why the attempt has failed, or null if the record is done. */
	@Nullable Exception failure() {
		return switch (this.verdict) {
			case DONE -> null;
			case BUSY -> new QueueBusyException((this.delay != null) ? this.delay : DEFAULT_BUSY_DELAY,
					new EndpointException(this.text, null));
			case BAD_RECORD -> new BadRecordException(this.text);
			case UNAUTHORIZED -> new UnauthorizedException(this.text);
			case RETRY, FAILED -> new EndpointException(this.text, null);
		};
	}

	/**
	 * Meaning of an answer.
	 */
	enum Verdict {

		/** The record is processed. */
		DONE,

		/** The service is overloaded, and wants the record later. */
		BUSY,

		/** The endpoint will never accept the record. */
		BAD_RECORD,

		/** The endpoint does not accept the access token. */
		UNAUTHORIZED,

		/**
		 * The service got the record, and asks for it again. Unlike {@link #FAILED}, this
		 * raises the {@code kafka-retrycount} that a gRPC service gets.
		 */
		RETRY,

		/** Anything else, usually an outage or a wrong configuration. */
		FAILED

	}

}
