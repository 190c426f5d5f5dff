package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;

/**
 * How long a queue's consumers stay members of their group without contact.
 * Implementations are thread-safe, and never wait.
 */
public interface SessionPolicy {

	/**
	 * How long the group may leave a consumer without an answer before that consumer
	 * starts no more records.
	 * @return somewhat less than the session timeout
	 */
	Duration longestSilence();

	/**
	 * How long a consumer may fail before it is replaced. It follows only the
	 * application's own Kafka properties.
	 */
	default Duration patience() {
		return longestSilence();
	}

	/** How long the group waits for a consumer that does not poll. */
	default Duration maxPollInterval() {
		return Duration.ofMinutes(5);
	}

	/**
	 * Whether the session is shorter than those properties say, so that a pause of the
	 * process can end it.
	 */
	default boolean isShortened() {
		return false;
	}

	/**
	 * Reports that the broker has refused the session timeout.
	 * @return whether a new consumer would ask for another one
	 */
	default boolean fallBack() {
		return false;
	}

}
