package io.queuestarter.internal.engine.copies;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why a record was dead-lettered. The reason is stored in a header of the dead letter,
 * and is a tag of the meters.
 */
public enum DeadLetterReason {

	/** The handler rejected it. */
	NACK,

	/** The exception is configured as not retryable. */
	NOT_RETRYABLE,

	/** The last allowed attempt failed. */
	RETRIES_EXHAUSTED,

	/** The last allowed attempt timed out. */
	TIMEOUT,

	/** It failed for too long, apparently because of an outage. */
	OUTAGE,

	/**
	 * It would have blocked its partition, and the queue has no side topic. This reason
	 * does not always mark a dead letter: a record also gets it when it moves to a side
	 * or schedule topic, to free its partition or to wait for a long retry delay.
	 */
	BLOCKING,

	/** An operator dead-lettered the records that waited during a pause. */
	OPERATOR,

	/** It is too large for the topic of another lane. */
	TOO_LARGE,

	/** The topic of another lane refused it. */
	REFUSED,

	/** The key or value could not be deserialized. */
	UNDECODABLE,

	/** The payload failed conversion or validation, or a required header is missing. */
	UNPROCESSABLE,

	/** This instance does not serve its lane. */
	FOREIGN_LANE,

	/** The process crashed or ran out of memory, again and again, while it ran. */
	CRASH,

	/** It was due for longer than {@code max-age}. */
	TOO_OLD,

	/** Its key or tenant was held until Kafka was about to delete a waiting record. */
	RETENTION;

	/**
	 * Finds a reason by its {@link #tag() tag}, in any case, and with hyphens or
	 * underscores.
	 */
	public static Optional<DeadLetterReason> named(String name) {
		String tag = name.toLowerCase(Locale.ROOT).replace('-', '_');
		return Stream.of(values()).filter((reason) -> reason.tag().equals(tag)).findAny();
	}

	/**
	 * The reason as meter tag and header value.
	 * @return the name in lower case, with underscores
	 */
	public String tag() {
		return name().toLowerCase(Locale.ROOT);
	}

}
