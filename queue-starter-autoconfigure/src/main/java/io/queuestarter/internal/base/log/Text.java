package io.queuestarter.internal.base.log;

import java.net.URI;
import java.util.regex.Pattern;

/**
 * Makes text from records and requests safe for log lines, the MDC and names.
 */
public final class Text {

	private static final int MAX_LENGTH = 100;

	private static final Pattern BREAKS = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]+");

	private Text() {
	}

	/** The scheme, host and port of a URL. Its other parts may hold a secret. */
	public static String server(URI url) {
		return url.toString().replaceFirst("//[^/]*@", "//***@").replaceFirst("(?s)^((?:[^/?#]*//)?[^/?#]*).*", "$1");
	}

	/**
	 * Replaces control characters, such as line breaks with which a producer could forge
	 * a log line, and shortens the text to 100 characters.
	 */
	public static String printable(String text) {
		String cut = (text.length() > MAX_LENGTH) ? text.substring(0, MAX_LENGTH - 1) + "\u2026" : text;
		for (int i = 0; i < cut.length(); i++) {
			if (Character.isISOControl(cut.charAt(i))) {
				return cut.replaceAll("\\p{Cc}", "?");
			}
		}
		return cut;
	}

	/**
	 * Joins the lines of a text that somebody has typed. Each run of line breaks and
	 * other control characters becomes one space, or nothing at the start and the end.
	 */
	public static String oneLine(String text) {
		return String.join(" ", BREAKS.splitAsStream(text).filter((line) -> !line.isEmpty()).toList());
	}

	/** Shortens a text to 100 characters, so that an error can quote it. */
	public static String shortened(String text) {
		return shortened(text, MAX_LENGTH);
	}

	/** Shortens a text to a number of code points, of which the last marks the cut. */
	public static String shortened(String text, int length) {
		return (text.codePointCount(0, text.length()) > length)
				? text.substring(0, text.offsetByCodePoints(0, length - 1)) + "\u2026" : text;
	}

}
