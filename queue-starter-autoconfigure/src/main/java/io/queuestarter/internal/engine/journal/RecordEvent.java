package io.queuestarter.internal.engine.journal;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Something that has happened to a record, as the journal stores it. A search derives the
 * outcome of a record from all its events. An adopted listener is a plain
 * {@code @KafkaListener} method that runs as a queue.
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

	/**
	 * What can happen to a record. The names are stored, and a search sorts events by the
	 * order of the constants.
	 */
	public enum Kind {

		/**
		 * Its handler succeeded, or kept running, after the attempt had timed out or was
		 * cancelled.
		 */
		LATE,

		/**
		 * It was too old for an attempt, but an earlier owner of its partition may have
		 * run it.
		 */
		MAY_HAVE_RUN,

		/**
		 * An attempt got past the filters and interceptors, but did not settle the
		 * record.
		 */
		ATTEMPTED,

		/**
		 * An adopted listener failed for the record's batch, perhaps after it had
		 * processed this record.
		 */
		BATCH_FAILED,

		/** Its database work is committed, but work after that commit may be missing. */
		PARTLY_COMMITTED,

		/** The broker acknowledged its dead letter. */
		DEAD_LETTERED,

		/**
		 * Its dead letter is among the next of a merge or replay. That counts as
		 * {@link #MERGE_BEGUN} if the job's instance dies. The event has the time at
		 * which the job was requested, but not its id.
		 */
		MERGE_RESERVED,

		/** A merge or replay was about to pass its dead letter on. */
		MERGE_BEGUN,

		/**
		 * A merge or replay has reserved or begun its dead letter, but the letter has
		 * reached neither handler nor target.
		 */
		MERGE_WITHDRAWN,

		/** A job passed its dead letter to the handler or to a topic. */
		MERGED,

		/** A job passed its dead letter on with changes. */
		REPLAYED,

		/** A job resolved its dead letter without processing it. */
		PURGED,

		/** It was skipped or forwarded, because the group does not serve its lane. */
		OTHER_LANE,

		/** A filter or interceptor of the application dropped it. */
		FILTERED,

		/** It was skipped, because it was older than {@code max-age}. */
		TOO_OLD,

		/**
		 * It failed, and an error handler or recoverer of an adopted listener took it.
		 */
		RECOVERED,

		/** An operator skipped it. */
		SKIPPED,

		/** A newer record of its key was read while it waited. */
		SUPERSEDED,

		/** The inbox already had its id. */
		DUPLICATE,

		/** An adopted listener returned without acknowledging it. */
		UNACKNOWLEDGED,

		/**
		 * An adopted listener acknowledged the record after its {@link #UNACKNOWLEDGED}
		 * event. The record is processed, but must not be counted again.
		 */
		ACKNOWLEDGED,

		/** Its handler succeeded. */
		PROCESSED,

		/** Only a later version knows what happened. */
		UNKNOWN

	}

}
