package io.queuestarter;

import org.jspecify.annotations.Nullable;

/**
 * A record that has failed for good, as a {@link QueueDeadLetterListener} gets it.
 *
 * @since 0.1.0
 */
public interface QueueDeadLetter {

	/**
	 * Key of the record, as text.
	 * @return the key, or {@code null} without one
	 */
	@Nullable String key();

	/**
	 * Why it was dead-lettered.
	 * @return a reason such as {@code retries_exhausted}, or {@code unknown} if another
	 * program wrote the letter
	 */
	String reason();

	/**
	 * Exception of the last attempt.
	 * @return name of its class, or {@code null} if unknown
	 */
	@Nullable String exception();

	/**
	 * Message of that exception.
	 * @return up to 1,024 characters, or {@code null} without one
	 */
	@Nullable String exceptionMessage();

	/**
	 * Attempts since the record was sent or last merged.
	 * @return their number
	 */
	int attempts();

	/**
	 * How often the record was merged before it failed again.
	 * @return 0 for its first dead letter
	 */
	int mergeCount();

	/**
	 * Topic from which the queue read the record.
	 * @return its name
	 */
	String topic();

	/**
	 * Partition of that topic.
	 * @return its number
	 */
	int partition();

	/**
	 * Offset in that partition.
	 * @return the offset
	 */
	long offset();

	/**
	 * Lane of the record.
	 * @return its name
	 */
	String lane();

	/**
	 * What {@link QueueContext#id()} returned to the handler.
	 * @return the id, or {@code null} if it depends on a value that the dead letter does
	 * not contain
	 */
	@Nullable String id();

}
