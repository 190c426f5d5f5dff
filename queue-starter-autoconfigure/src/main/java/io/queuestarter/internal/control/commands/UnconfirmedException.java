package io.queuestarter.internal.control.commands;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Thrown when a command was stored and applied on this instance, but reading it back did
 * not confirm it. Another instance may have overwritten the command.
 */
public final class UnconfirmedException extends QueueException {

	private static final long serialVersionUID = 1L;

	UnconfirmedException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
