package io.queuestarter;

import org.jspecify.annotations.Nullable;

/**
 * Base class of most of this library's exceptions. {@code EndpointException} and
 * {@code RolledBackException}, for example, do not extend it.
 *
 * @since 0.1.0
 */
public class QueueException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	/**
	 * Creates an exception.
	 * @param message what happened
	 * @param cause the cause, or {@code null}
	 */
	public QueueException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
