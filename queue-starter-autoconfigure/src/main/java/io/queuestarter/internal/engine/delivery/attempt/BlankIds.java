package io.queuestarter.internal.engine.delivery.attempt;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Recognizes what producers send in place of an id that they do not have: spaces,
 * {@code null}, either of them as a JSON string, or a JSON object or array with no other
 * values. Taken for an id, it would make all such records duplicates of the first.
 */
final class BlankIds {

	/** Includes the invisible characters that Unicode does not count as white space. */
	private static final String SPACE = "[\\p{IsWhite_Space}\\u200B\\u2060\\uFEFF]";

	private static final String ESCAPED_SPACE = "\\\\[tnrf]|\\\\u(?i:000[9a-d]|0020|0085|00a0|1680|200[0-9ab]|202[89f]|205f|2060|3000|feff)";

	private static final String PADDING = "(?:" + SPACE + "|" + ESCAPED_SPACE + ")*+";

	private static final String NOTHING = "null|\"" + PADDING + "(?:null)?" + PADDING + "\"";

	private static final String FIELD_NAME = "\"[^\"]*+\"\\s*+:";

	private static final String COMPOSITE = "[{\\[](?:[\\s{}\\[\\],]|" + FIELD_NAME + "|" + NOTHING
			+ ")++(?<=[\\s}\\]])";

	/** The loops are possessive, so that a long id needs no deep stack. */
	private static final Pattern BLANK = Pattern
		.compile(SPACE + "*+(?:" + NOTHING + "|" + COMPOSITE + ")?" + SPACE + "*+");

	private BlankIds() {
	}

	static boolean isBlank(byte[] id) {
		return BLANK.matcher(new String(id, StandardCharsets.UTF_8)).matches();
	}

}
