package io.queuestarter.internal.control.commands;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Thrown when a command was stored and followed, but may not hold.
 */
public final class UnconfirmedException extends QueueException {

	private static final long serialVersionUID = 1L;

	UnconfirmedException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
