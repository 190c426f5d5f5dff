package io.queuestarter.internal.actuate.command;

import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;

/**
 * Checks the text of a request that is logged, audited and stored, such as its reason.
 */
final class OperatorText {

	/**
	 * Maximum number of characters. Commands are stored as commit metadata, whose size
	 * the broker limits, and a job's reason is stored once for each source partition.
	 */
	static final int MAX_LENGTH = 300;

	private OperatorText() {
	}

	/**
	 * Returns a parameter as one line without surrounding spaces.
	 * @return null if the parameter is missing
	 * @throws InvalidParameterException if it is too long
	 */
	static @Nullable String of(String name, @Nullable String text) {
		if (text != null && text.codePointCount(0, text.length()) > MAX_LENGTH) {
			throw invalid(name, text);
		}
		return (text != null) ? Text.oneLine(text).strip() : null;
	}

	static InvalidParameterException invalid(String name, String text) {
		return new InvalidParameterException(name, text, List.of("a text of up to " + MAX_LENGTH + " characters"));
	}

}
