package io.queuestarter.internal.control.browse.scan;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Thrown when dead letters cannot be read: the broker timed out or returned an error.
 */
public final class BrowseException extends QueueException {

	private static final long serialVersionUID = 1L;

	public BrowseException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
