package io.queuestarter.internal.actuate.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.search.InvalidParameterException;

/**
 * Parses the parameter {@code headers} of a replay, which has one change on each line. A
 * line that means nothing is refused, because the letter would run without the change.
 */
final class HeaderLines {

	/** The report of a job lists the names, so their number and length are limited. */
	private static final int MAX_CHANGES = 100;

	/**
	 * A name has a letter or digit. Quotes, brackets and the like show that the line has
	 * another syntax, such as JSON.
	 */
	private static final Pattern NAME = Pattern
		.compile("(?=.*[\\p{L}\\p{N}])(?!kafka_|:)[\\p{L}\\p{M}\\p{N}_.:$/@#%*+~| -]{1,255}");

	/** A colon before a space, or an equals sign. */
	private static final Pattern SEPARATOR = Pattern.compile(":\\h|=");

	/** Spaces, also the invisible byte order mark that editors put before a text. */
	private static final Pattern INDENT = Pattern.compile("^[\\h\\uFEFF]+");

	private HeaderLines() {
	}

	/** Returns the new values by name, with null for a header to remove. */
	static Map<String, @Nullable String> parse(String text) {
		Map<String, @Nullable String> changes = new LinkedHashMap<>();
		text.lines().map((line) -> INDENT.matcher(line).replaceFirst("")).forEach((line) -> {
			if (!line.isBlank()) {
				add(line, changes);
			}
		});
		return changes;
	}

	private static void add(String line, Map<String, @Nullable String> changes) {
		Matcher separator = SEPARATOR.matcher(line);
		// A name may have a colon, so one without a space separates only if nothing else
		// does.
		int end = separator.find() ? separator.start() : line.indexOf(':');
		String name = ((end < 0) ? line : line.substring(0, end)).strip();
		boolean isExact = end > 0 && line.charAt(end) == '=' && !Character.isWhitespace(line.charAt(end - 1));
		String value = (end < 0) ? null
				: isExact ? line.substring(end + 1) : INDENT.matcher(line.substring(end + 1)).replaceFirst("").strip();
		// "tenant blue" lacks its separator, and "token:abc==" has a value with padding.
		boolean isUnclear = (!isExact && name.contains(" "))
				|| (isExact && name.contains(":") && line.substring(end).matches("=+"));
		if (isUnclear || !NAME.matcher(name).matches()) {
			throw invalid(line, "one header per line: name=value or name: value sets it, and name removes it; "
					+ "names starting with 'kafka_' are reserved");
		}
		String earlier = changes.put(name, value);
		if (earlier != null && !earlier.equals(value)) {
			throw invalid(line, "one value for each header");
		}
		if (changes.size() > MAX_CHANGES) {
			throw invalid(line, "at most " + MAX_CHANGES + " headers");
		}
	}

	private static InvalidParameterException invalid(String line, String allowed) {
		return new InvalidParameterException("headers", line, List.of(allowed));
	}

}
