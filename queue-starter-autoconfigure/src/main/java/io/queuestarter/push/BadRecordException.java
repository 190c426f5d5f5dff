package io.queuestarter.push;

import io.queuestarter.QueueException;

/**
 * The HTTP or gRPC endpoint of a push queue answered that the record is at fault, so
 * another attempt is useless.
 */
public final class BadRecordException extends QueueException {

	private static final long serialVersionUID = 1L;

	public BadRecordException(String message) {
		super(message, null);
	}

}
