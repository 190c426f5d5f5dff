package io.queuestarter.internal.base.names;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds and removes quotes that have become part of a setting's value by mistake. A
 * properties file keeps all quotes, and YAML keeps the curly ones that word processors
 * type.
 */
public final class Quotes {

	/**
	 * Matches a straight or curly quote. Spring Boot reads a properties file as Latin-1,
	 * so a curly quote may also arrive as three characters.
	 */
	private static final String QUOTE = "(?:[\"'`\\p{Pi}\\p{Pf}\\u201A\\u201E]|\\u00E2\\u0080[\\u0098-\\u009E])";

	/**
	 * Matches spaces and invisible characters, including a no-break space that was read
	 * as Latin-1.
	 */
	private static final String SPACES = "(?:\\u00C2\\u00A0|[\\s\\p{Z}\\p{Cf}])++";

	private static final Pattern PADDING = Pattern.compile("^" + SPACES + "|(?<![\\s\\p{Z}\\p{Cf}])" + SPACES + "$");

	private static final Pattern AROUND = Pattern.compile(QUOTE + "{1,9}(.*?)" + QUOTE + "{1,9}");

	private static final Pattern AT_AN_END = Pattern.compile("^" + QUOTE + "|" + QUOTE + "$");

	private Quotes() {
	}

	/** Removes the spaces around a value, and quotes that stand on both sides. */
	public static String strip(String value) {
		Matcher quoted = AROUND.matcher(unpadded(value));
		return unpadded(quoted.matches() ? quoted.group(1) : value);
	}

	/**
	 * Strips the elements of a list. A list in quotes is split with them, so its first
	 * and last element have one each. An element of nothing but quotes is kept.
	 */
	public static List<String> stripEach(Collection<String> elements) {
		List<String> stripped = new ArrayList<>(elements);
		stripped.replaceAll((element) -> strip(element).isEmpty() ? element : strip(element));
		int last = stripped.size() - 1;
		if (last > 0 && AROUND.matcher(stripped.get(0) + "," + stripped.get(last)).matches()) {
			stripped.set(0, unpadded(stripped.get(0).replaceFirst("^" + QUOTE, "")));
			stripped.set(last, unpadded(stripped.get(last).replaceFirst(QUOTE + "$", "")));
		}
		return stripped;
	}

	private static String unpadded(String value) {
		return PADDING.matcher(value.strip()).replaceAll("");
	}

	/** Removes a quote at either end, even if the other end has none. */
	public static String stripEnds(String value) {
		return AT_AN_END.matcher(strip(value)).replaceAll("");
	}

	public static boolean areAtAnEndOf(String value) {
		return AT_AN_END.matcher(value).find();
	}

}
