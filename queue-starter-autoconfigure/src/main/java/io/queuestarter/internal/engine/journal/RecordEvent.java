package io.queuestarter.internal.engine.journal;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Something that decides the outcome of a record.
 *
 * @param kind what happened
 * @param at when an operator requested it, or {@code null}
 * @param by that operator, or {@code null}
 * @param reason the operator's reason, or {@code null}
 * @param job id of the job that did it, or {@code null}
 * @param target where that job sent the record, or {@code null}
 */
public record RecordEvent(Kind kind, @Nullable Instant at, @Nullable String by, @Nullable String reason,
		@Nullable String job, @Nullable String target) {

	/** What can happen. The names are stored. */
	public enum Kind {

		/** Its handler returned after the attempt had timed out or was cancelled. */
		LATE,

		/** An attempt got past filters and interceptors, and did not finish it. */
		ATTEMPTED,

		/** An adopted listener failed for its batch, perhaps after the work for it. */
		BATCH_FAILED,

		/** The broker acknowledged its dead letter. */
		DEAD_LETTERED,

		/** A merge or replay was about to pass its dead letter on. */
		MERGE_BEGUN,

		/** A job passed its dead letter to the handler or to a topic. */
		MERGED,

		/** The same with changes. */
		REPLAYED,

		/** A job resolved its dead letter without processing it. */
		PURGED,

		/** It was skipped or forwarded, because the group does not serve its lane. */
		OTHER_LANE,

		/** A filter or interceptor of the application dropped it. */
		FILTERED,

		/**
		 * It failed, and an error handler or recoverer of an adopted listener took it.
		 */
		RECOVERED,

		/** An operator skipped it. */
		SKIPPED,

		/** The inbox already had its id. */
		DUPLICATE,

		/** An adopted listener returned without acknowledging it. */
		UNACKNOWLEDGED,

		/**
		 * That listener acknowledged it afterwards. It is processed, and already counted.
		 */
		ACKNOWLEDGED,

		/** Its handler succeeded. */
		PROCESSED,

		/** Only a later version knows what happened. */
		UNKNOWN

	}

}
