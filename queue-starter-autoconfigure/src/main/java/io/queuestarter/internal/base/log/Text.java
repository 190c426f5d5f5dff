package io.queuestarter.internal.base.log;

/**
 * Makes text from records safe for log lines, the MDC and names.
 */
public final class Text {

	private static final int MAX_LENGTH = 100;

	private Text() {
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

}
