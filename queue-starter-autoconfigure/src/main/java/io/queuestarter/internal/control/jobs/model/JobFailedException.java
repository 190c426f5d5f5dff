package io.queuestarter.internal.control.jobs.model;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Thrown when a job cannot continue. Operators see its message.
 */
public final class JobFailedException extends QueueException {

	private static final long serialVersionUID = 1L;

	public JobFailedException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
