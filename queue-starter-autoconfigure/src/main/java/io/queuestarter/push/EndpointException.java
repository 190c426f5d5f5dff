package io.queuestarter.push;

import java.io.IOException;

import org.jspecify.annotations.Nullable;

/**
 * An endpoint did not accept a record. This looks like an outage, as every
 * {@link IOException} does.
 */
public class EndpointException extends IOException {

	private static final long serialVersionUID = 1L;

	public EndpointException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
