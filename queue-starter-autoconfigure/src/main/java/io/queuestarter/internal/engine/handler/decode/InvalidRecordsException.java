package io.queuestarter.internal.engine.handler.decode;

import java.util.Map;

import org.springframework.kafka.support.converter.ConversionException;

/**
 * Names the records of a batch that have failed validation. The handler was not called,
 * so the other records run again.
 */
@SuppressWarnings("serial") // Never leaves its worker thread
public final class InvalidRecordsException extends ConversionException {

	private final Map<Integer, Throwable> failures;

	InvalidRecordsException(Map<Integer, Throwable> failures) {
		super("The batch has invalid records at " + failures.keySet(), null);
		this.failures = failures;
	}

	/** The failures by the index of their record. */
	public Map<Integer, Throwable> failures() {
		return this.failures;
	}

}
