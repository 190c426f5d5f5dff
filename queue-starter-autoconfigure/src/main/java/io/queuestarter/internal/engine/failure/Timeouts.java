package io.queuestarter.internal.engine.failure;

import java.util.regex.Pattern;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Recognizes the timeouts of a handler's own clients, such as an HTTP client, because
 * they indicate an overloaded service just as the queue's timeouts do. These exceptions
 * have no common type, so they are recognized by their class name or message.
 */
final class Timeouts {

	/** Matches "timeout" or "timedout" in the simple name of a class. */
	private static final Pattern NAME = Pattern.compile("(?i)timed?out[^.$]*+$");

	private static final Pattern MESSAGE = Pattern
		.compile("(?i)timed out|^time-?out$|deadline.exceeded|gateway.time-?out|(^|status:? |HTTP |answered )504\\b");

	/**
	 * Only the start of a message is searched, because it may end with the body of a
	 * response.
	 */
	private static final int MAX_CHARACTERS = 300;

	private Timeouts() {
	}

	static boolean isAmongCauses(Throwable error) {
		return Failures.chain(error).stream().anyMatch(Timeouts::isTimeout);
	}

	private static boolean isTimeout(Throwable error) {
		String message = String.valueOf(Errors.messageOf(error));
		return NAME.matcher(error.getClass().getName()).find()
				|| MESSAGE.matcher(message).region(0, Math.min(message.length(), MAX_CHARACTERS)).find();
	}

}
