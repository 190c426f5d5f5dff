package io.queuestarter.internal.base.names;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionException;
import org.springframework.util.unit.DataSize;

/**
 * Parses durations, sizes and numbers, including spellings such as {@code 5 mins} or
 * {@code 10mb}. Annotations, endpoints and the web page all use it. Settings use it if
 * Spring Boot's own parser refuses a text. So a text means the same everywhere.
 */
public final class ValueParser {

	/** A number, whose thousands may be set apart by spaces, and its unit. */
	private static final Pattern QUANTITY = Pattern.compile("(\\+?\\d+(?: \\d{3}){0,5}) *([a-z]+)");

	/** Maps a regular expression for the spellings of a unit to Spring Boot's suffix. */
	private static final Map<String, String> TIME_UNITS = Map.of("ns", "ns", "us", "us",
			"ms|msecs?|millis|milliseconds?", "ms", "s|secs?|seconds?", "s", "m|mins?|minutes?", "m", "h|hrs?|hours?",
			"h", "d|days?", "d");

	private ValueParser() {
	}

	/** Reads a text, or throws a {@link ConversionException}. */
	public static <T> T parse(String text, Class<T> type) {
		return Objects
			.requireNonNull(ApplicationConversionService.getSharedInstance().convert(standardize(text, type), type));
	}

	/**
	 * Returns nothing for an invalid text, because only the caller can say what is
	 * allowed.
	 */
	public static <T> Optional<T> tryParse(String text, Class<T> type) {
		try {
			return text.isBlank() ? Optional.empty() : Optional.of(parse(text.strip(), type));
		}
		catch (ConversionException ex) {
			return Optional.empty();
		}
	}

	/** Rewrites a duration or size in Spring Boot's form. Other text stays as it is. */
	private static String standardize(String text, Class<?> type) {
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
