package io.queuestarter.internal.engine.admission;

import io.queuestarter.QueueException;

/**
 * The error in the dead letter of a record that is older than {@code max-age}. It has its
 * own class, because operators see letters grouped by their exceptions.
 */
final class TooOldException extends QueueException {

	private static final long serialVersionUID = 1L;

	TooOldException(String message) {
		super(message, null);
	}

	/**
	 * The queue's own stack says nothing about the record, and would enlarge its letter.
	 */
	@Override
	public synchronized Throwable fillInStackTrace() {
		return this;
	}

}
