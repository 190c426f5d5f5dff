package io.queuestarter.delivery;

/**
 * Fails an attempt whose handler finished the record in a transaction that did not
 * commit.
 */
public final class RolledBackException extends RuntimeException {

	/**
	 * Creates an exception without a stack trace, which would not show the cause.
	 */
	public RolledBackException() {
		this("The handler acknowledged the record, but its transaction was rolled back");
	}

	/**
	 * Creates an exception with another message, and without a stack trace.
	 * @param message cause and fix
	 */
	public RolledBackException(String message) {
		super(message, null, false, false);
	}

}
