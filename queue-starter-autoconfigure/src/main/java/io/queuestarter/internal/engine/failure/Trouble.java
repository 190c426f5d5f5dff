package io.queuestarter.internal.engine.failure;

/**
 * What the other side has said about a failed call, by the facts that one exception
 * carries. If its facts differ, the later constant counts. For example, DynamoDB
 * throttles with the status 400 and a flag.
 */
enum Trouble {

	/** The exception says nothing, so its cause may decide. */
	UNKNOWN,

	/** A retry of the record would fail, too, as after HTTP 404. */
	PERMANENT,

	/** An outage, so a retry of the record may succeed, as after HTTP 503. */
	PASSING,

	/** The service gets too many calls. */
	THROTTLED;

	/** Reads an exception without its causes. Never throws. */
	static Trouble of(Throwable error) {
		try {
			return (SmtpReplies.isOfMailClient(error) ? SmtpReplies.troubleOf(error) : HttpStatuses.troubleOf(error))
				.or(SqlStates.troubleOf(error))
				.or(ErrorLabels.troubleOf(error))
				.or(KnownClients.troubleOf(error));
		}
		catch (RuntimeException | LinkageError ex) {
			// The values of an exception are foreign code. The failure itself is still
			// logged and retried.
			return UNKNOWN;
		}
	}

	Trouble or(Trouble other) {
		return (compareTo(other) >= 0) ? this : other;
	}

	boolean passes() {
		return this == PASSING || this == THROTTLED;
	}

}
