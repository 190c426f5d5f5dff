package io.queuestarter.internal.base.names;

import java.util.Objects;
import java.util.Optional;

import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionException;

/**
 * Parses durations, sizes and numbers, including spellings such as {@code 5 mins} or
 * {@code 10mb}. Annotations, endpoints and the web page all use it. Settings use it if
 * Spring Boot's own parser refuses a text. So a text means the same everywhere.
 */
public final class ValueParser {

	private ValueParser() {
	}

	/** Reads a text, or throws a {@link ConversionException}. */
	public static <T> T parse(String text, Class<T> type) {
		return Objects.requireNonNull(
				ApplicationConversionService.getSharedInstance().convert(Units.standardize(text, type), type));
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

}
