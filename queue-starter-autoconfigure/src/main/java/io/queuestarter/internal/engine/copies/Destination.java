package io.queuestarter.internal.engine.copies;

import org.jspecify.annotations.Nullable;

/**
 * The topic to which the copy of a record is written.
 *
 * @param partition partition of a side topic, otherwise {@code null}. The partition of a
 * schedule topic depends on the time that is left, so it is chosen only at the write,
 * which may be much later
 * @param dueNanos for a schedule topic, when the record is due
 */
public record Destination(Kind kind, String topic, @Nullable Integer partition, long dueNanos) {

	/** Creates a destination in any partition. */
	public Destination(Kind kind, String topic) {
		this(kind, topic, null, 0);
	}

	/**
	 * Type of a destination topic.
	 */
	public enum Kind {

		/** Records that are merged, replayed or purged by people. */
		DEAD_LETTER("dead-letter topic", "dead letters", "dlq.topic, or set dlq.enabled=false", false),

		/** Records that would block their partition; retried from there. */
		SIDE("side topic", "records that would block a partition", "retry.side-topic", true),

		/** Records that are not due. */
		SCHEDULED("schedule topic", "scheduled records", "retry.side-topic", true),

		/** Records of a lane that this instance does not serve. */
		FORWARD("topic of another lane", "records of other lanes", "lanes.forward-topic", false);

		/** Name in log lines. */
		final String text;

		/** Description of the topic's records in log lines. */
		final String records;

		/** Properties that select another topic, in log lines. */
		final String alternative;

		/** Whether the queue also reads the topic. */
		final boolean isRead;

		Kind(String text, String records, String alternative, boolean isRead) {
			this.text = text;
			this.records = records;
			this.alternative = alternative;
			this.isRead = isRead;
		}

		/**
		 * Whether the queue also consumes such a topic, as it does side and schedule
		 * topics.
		 */
		public boolean isRead() {
			return this.isRead;
		}

	}

}
