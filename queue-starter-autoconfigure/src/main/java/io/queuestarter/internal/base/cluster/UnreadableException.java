package io.queuestarter.internal.base.cluster;

import io.queuestarter.QueueException;

/**
 * Thrown when state that a queue has stored in Kafka is damaged, or has the format of a
 * later version. The stored state is left unchanged.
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
