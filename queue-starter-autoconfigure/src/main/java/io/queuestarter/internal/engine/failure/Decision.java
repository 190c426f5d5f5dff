package io.queuestarter.internal.engine.failure;

import io.queuestarter.internal.engine.gate.Scope;

/**
 * What the {@link FailureRule} has decided about a failed attempt.
 *
 * @param action what happens to the record
 * @param count how the attempt counts towards the record's retry limits
 * @param lowersLimit whether the limit of records in flight falls for the affected
 * {@link Scope.Kind}: the lane, tenant or circuit key
 * @param reason why, as text for the log and the operators' page
 */
public record Decision(Action action, Count count, boolean lowersLimit, String reason) {

	/** What happens to a record. */
	public enum Action {

		/** It runs again after a delay, or when the outage pause ends. */
		RETRY,

		/** An outage pause starts, and the record waits for its end. */
		PAUSE,

		/** It is dead-lettered. */
		DEAD_LETTER,

		/** It would be dead-lettered, but has no dead-letter topic, so it runs again. */
		KEEP

	}

	/** How an attempt counts. */
	public enum Count {

		/** As the record's own fault, towards {@code max-attempts}. */
		AS_FAULT,

		/**
		 * As an outage, in which the record is retried at least until {@code
		 * give-up-after}.
		 */
		AS_OUTAGE,

		/** Towards no retry limit, but the next attempt gets the next number. */
		NOT_COUNTED,

		/** Towards no retry limit, and the next attempt gets the same number. */
		NO_ATTEMPT

	}

}
