package io.queuestarter.internal.view.search;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * The current status of a record that a search has found.
 *
 * @param waitsFor what it waits for, or {@code null}
 * @param until when that wait ends, or {@code null} if unknown
 * @param instance the instance that reads its partition, or {@code null} if that is
 * unknown or the record is settled
 * @param error error of its last attempt, or {@code null} if there is none or it is
 * unknown
 */
public record RecordStatus(State state, @Nullable WaitReason waitsFor, @Nullable Instant until,
		@Nullable String instance, @Nullable String error) {

	static RecordStatus of(State state) {
		return new RecordStatus(state, null, null, null, null);
	}

	/**
	 * State of a record. The order matters: all states from {@link #PROCESSED} on are
	 * settled.
	 */
	public enum State {

		/** No instance has polled it. */
		NOT_READ,

		/** Its handler runs. */
		RUNNING,

		/** It waits for the reason that is given. */
		WAITING,

		/** It is not committed, and no report shows whether it runs or waits. */
		UNFINISHED,

		/**
		 * It is settled, and has no copy that waits and no dead letter. This includes
		 * skipped records.
		 */
		PROCESSED,

		/**
		 * It is settled, but the search cannot rule out a copy, for example because a
		 * topic could not be searched.
		 */
		SETTLED,

		/** Its dead letter is unresolved. */
		DEAD_LETTERED,

		/** Its dead letter was merged or purged. */
		RESOLVED;

		boolean isSettled() {
			return compareTo(PROCESSED) >= 0;
		}

	}

}
