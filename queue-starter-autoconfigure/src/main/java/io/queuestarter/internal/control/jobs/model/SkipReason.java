package io.queuestarter.internal.control.jobs.model;

import java.util.Locale;

/**
 * Why a job skips a dead letter that matches the filter.
 */
public enum SkipReason {

	/**
	 * Its record was already merged (run again from the dead-letter topic)
	 * {@code kafka-queue.dlq.max-merges} times.
	 */
	MAX_MERGES,

	/** Its headers do not name a source topic. */
	NO_ORIGIN,

	/** The queue does not consume its source topic. */
	FOREIGN_ORIGIN,

	/** Its source topic no longer exists. */
	VANISHED_ORIGIN,

	/** It has no value, because the value was too large for the dead-letter topic. */
	NO_VALUE,

	/** A later version wrote it, in a format that this one cannot read. */
	UNREADABLE,

	/** Its handler has committed work, and the request does not name its offset. */
	PARTIAL_COMMIT,

	/** It could overwrite a later record of its key, in an ordered queue. */
	SUPERSEDED,

	/** It would supersede an earlier letter of its key, which is not in the job. */
	EARLIER_LETTER;

	/** The reason as shown in responses. */
	public String tag() {
		return name().toLowerCase(Locale.ROOT);
	}

}
