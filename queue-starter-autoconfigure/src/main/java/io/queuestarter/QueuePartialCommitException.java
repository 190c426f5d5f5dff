package io.queuestarter;

import org.jspecify.annotations.Nullable;

/**
 * The exception of a dead letter whose handler has committed its database work, but whose
 * later work may be missing. That work is a send, a Kafka transaction, a reply, a
 * callback after the commit, or the rest of a handler that has committed a custom
 * {@link QueueInbox} on the way.
 * <p>
 * The handler cannot run again without repeating its database work. So with an inbox, a
 * merge dead-letters the record again; without one, it repeats that work. Do the missing
 * work yourself, and purge the letter. A {@link QueueDeadLetterListener} does not get it.
 *
 * @since 0.1.0
 */
public final class QueuePartialCommitException extends QueueRejectException {

	private static final long serialVersionUID = 1L;

	/**
	 * Creates the exception.
	 * @param cause the failure after the commit, or {@code null} if it happened in an
	 * earlier attempt
	 */
	public QueuePartialCommitException(@Nullable Throwable cause) {
		super("The handler's database work is committed, but its Kafka sends or other work after that commit may be missing. "
				+ "Do what is missing, and purge this letter. A merge cannot do it without repeating the database work",
				cause);
	}

}
