package io.queuestarter.internal.spring.inbox;

import org.springframework.dao.CannotAcquireLockException;

/**
 * Thrown if an id cannot be reserved, because a cancelled call still runs and keeps it
 * locked. It has its own class, because logs and reports show no messages, and the
 * database's timeout would look like a fault of the database.
 */
final class LockedByStuckCallException extends CannotAcquireLockException {

	private static final long serialVersionUID = 1L;

	LockedByStuckCallException(InboxRecord stuck, Throwable cause) {
		super("The handler has not run, because a call for " + stuck
				+ " still runs after it was cancelled, and keeps its id in the inbox locked", cause);
	}

}
