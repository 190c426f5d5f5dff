package io.queuestarter.internal.engine.delivery.attempt;

import java.util.concurrent.CancellationException;

/**
 * Unwinds a call whose attempt has ended before the handler was reached.
 */
public final class AttemptEndedException extends CancellationException {

	private static final long serialVersionUID = 1L;

	public AttemptEndedException() {
		super("The attempt timed out or was cancelled before its handler was called");
	}

}
