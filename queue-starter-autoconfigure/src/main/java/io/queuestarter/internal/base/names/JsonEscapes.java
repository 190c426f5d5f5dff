package io.queuestarter.internal.base.names;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the escapes of JSON strings without a mapper. */
public final class JsonEscapes {

	private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|[\"'\\\\/bfnrt])");

	private JsonEscapes() {
	}

	/** Replaces the escapes in the text between two quotes. An invalid one stays. */
	public static String decode(String text) {
		return (text.indexOf('\\') < 0) ? text : ESCAPE.matcher(text).replaceAll(JsonEscapes::replacementOf);
	}

	private static String replacementOf(MatchResult escape) {
		String code = escape.group(1);
		return Matcher.quoteReplacement(switch (code.charAt(0)) {
			case 'u' -> Character.toString(Integer.parseInt(code.substring(1), 16));
			case '/' -> code;
			default -> escape.group().translateEscapes();
		});
	}

}
