package io.queuestarter.push;

/**
 * The HTTP or gRPC endpoint of a push queue did not accept the access token, or requires
 * one.
 */
public final class UnauthorizedException extends EndpointException {

	private static final long serialVersionUID = 1L;

	public UnauthorizedException(String message) {
		super(message, null);
	}

}
