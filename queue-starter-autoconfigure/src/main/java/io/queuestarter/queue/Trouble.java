package io.queuestarter.queue;

import org.jspecify.annotations.Nullable;

/**
 * A problem with the cluster that a queue has found itself. Operators see it as a finding
 * of the same kind.
 *
 * @param kind kind of problem
 * @param topic the affected topic, or {@code null}
 * @param text description and fix
 */
public record Trouble(Kind kind, @Nullable String topic, String text) {

	/**
	 * Kind of problem.
	 */
	public enum Kind {

		/** A function is off, because a permission is missing. */
		PERMISSION_MISSING,

		/** A topic that the queue writes to is missing or cannot be used. */
		TOPIC_UNUSABLE,

		/** A topic that the queue writes to is weaker than its source. */
		TOPIC_WEAK,

		/** State that the queue keeps in the cluster could not be read or renewed. */
		STATE_UNKNOWN,

		/** Stored state is damaged, or has the format of a later version. */
		STATE_UNREADABLE,

		/** A topic that the queue no longer writes to can be deleted. */
		TOPIC_DRAINED,

		/** The group does not answer, so no record starts on this instance. */
		CUT_OFF,

		/** Records wait for a source topic that the queue no longer has. */
		SOURCE_REMOVED,

		/** Dead letters are kept longer than the ids of the inbox. */
		INBOX_OUTLIVED

	}

}
