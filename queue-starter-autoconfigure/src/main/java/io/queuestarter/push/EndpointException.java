package io.queuestarter.push;

import java.io.IOException;

import org.jspecify.annotations.Nullable;

/**
 * The HTTP or gRPC endpoint of a push queue did not accept a record. The queue takes this
 * as a sign of an outage, as it does every {@link IOException}.
 */
public class EndpointException extends IOException {

	private static final long serialVersionUID = 1L;

	public EndpointException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
