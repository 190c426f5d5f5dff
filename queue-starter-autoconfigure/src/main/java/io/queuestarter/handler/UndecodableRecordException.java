package io.queuestarter.handler;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * The key or value of a record could not be deserialized.
 */
public final class UndecodableRecordException extends QueueException {

	private static final long serialVersionUID = 1L;

	public UndecodableRecordException(String part, String deserializer, @Nullable Throwable cause) {
		super(deserializer + " could not deserialize the " + part, cause);
	}

}
