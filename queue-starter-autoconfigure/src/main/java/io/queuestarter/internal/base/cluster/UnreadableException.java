package io.queuestarter.internal.base.cluster;

import io.queuestarter.QueueException;

/**
 * Thrown when stored state is damaged, or has a later format. It is left as it is.
 */
public final class UnreadableException extends QueueException {

	private static final long serialVersionUID = 1L;

	/**
	 * Creates an exception.
	 * @param message what cannot be read, and what to do
	 */
	public UnreadableException(String message) {
		super(message, null);
	}

}
