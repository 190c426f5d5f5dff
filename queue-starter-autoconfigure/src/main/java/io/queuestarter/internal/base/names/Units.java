package io.queuestarter.internal.base.names;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.springframework.util.unit.DataSize;

/**
 * Reads the units of durations and sizes as people type them, such as {@code 5 mins} or
 * {@code 10mb}. Settings and operators' commands share it, so that a text means the same
 * in both.
 */
final class Units {

	/** A number, whose thousands may be set apart by spaces, and its unit. */
	private static final Pattern QUANTITY = Pattern.compile("(\\+?\\d+(?: \\d{3}){0,5}) *([a-z]+)");

	/** Maps a regular expression for the spellings of a unit to Spring Boot's suffix. */
	private static final Map<String, String> TIME_UNITS = Map.of("ns", "ns", "us", "us",
			"ms|msecs?|millis|milliseconds?", "ms", "s|secs?|seconds?", "s", "m|mins?|minutes?", "m", "h|hrs?|hours?",
			"h", "d|days?", "d");

	private Units() {
	}

	/** Rewrites a duration or size in Spring Boot's form. Other text stays as it is. */
	static String standardize(String text, Class<?> type) {
		Matcher quantity = QUANTITY.matcher(text.toLowerCase(Locale.ROOT));
		if (!quantity.matches()) {
			return text;
		}
		String number = quantity.group(1).replace(" ", "");
		String unit = quantity.group(2);
		if (type == DataSize.class && unit.matches("[kmg](i?b|i)?")) {
			return number + Character.toUpperCase(unit.charAt(0)) + "B";
		}
		return TIME_UNITS.entrySet()
			.stream()
			.filter((names) -> type == Duration.class && unit.matches(names.getKey()))
			.map((names) -> number + names.getValue())
			.findFirst()
			.orElse(text);
	}

}
