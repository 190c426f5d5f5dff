package io.queuestarter.internal.engine.failure;

import io.queuestarter.internal.engine.outage.Scope;

/**
 * What follows from a failed attempt.
 *
 * @param action what happens to the record
 * @param count how the attempt counts towards the record's limits
 * @param lowersLimit whether fewer records of the evidence's {@link Scope} run at a time
 * from now on
 * @param reason why, for the log and the page
 */
public record Decision(Action action, Count count, boolean lowersLimit, String reason) {

	/** What happens to a record. */
	public enum Action {

		/** It runs again after a delay, or when the outage pause ends. */
		RETRY,

		/** An outage pause starts, and the record waits for its end. */
		PAUSE,

		/** It is dead-lettered, or retried if there is no dead-letter topic. */
		DEAD_LETTER

	}

	/** How an attempt counts. */
	public enum Count {

		/** Towards {@code max-attempts}. */
		AS_FAULT,

		/** Towards {@code give-up-after}. */
		AS_OUTAGE,

		/** Towards neither. */
		NOT_COUNTED,

		/** Towards neither, and the next attempt gets the same number. */
		NO_ATTEMPT

	}

}
