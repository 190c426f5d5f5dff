package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.TemporalAccessor;
import java.util.Date;
import java.util.Objects;
import java.util.regex.Pattern;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.names.TimeParser;

/**
 * Reads the times in headers and bare values, if they have only one meaning. Spring's
 * converters would take {@code 20270104093000} for milliseconds, and {@code 04/01/27} for
 * a date in the order of the host's country.
 */
final class WrittenTimes {

	/** Its digits give the unit. */
	private static final Pattern SINCE_1970 = Pattern.compile("[1-9]\\d{9}(\\d{3}){0,3}(\\.\\d+)?|0");

	/** Twelve digits, unless they may be a date and time, such as 202701040930. */
	private static final Pattern MILLIS_BEFORE_2001 = Pattern.compile("(?!19|20)[1-9]\\d{11}");

	private static final Pattern NUMBER = Pattern.compile("[+-]?[\\d.eE+]+");

	private WrittenTimes() {
	}

	static boolean isTime(Class<?> type) {
		return type == Date.class || (TemporalAccessor.class.isAssignableFrom(type)
				&& ClassUtils.hasMethod(type, "parse", CharSequence.class));
	}

	/**
	 * Reads a text without surrounding spaces.
	 * @param type one that {@link #isTime is a time}
	 * @throws DateTimeException if the text is no such time
	 */
	static Object parse(String text, Class<?> type) {
		if (type == Date.class) {
			return Date.from(toInstant(text));
		}
		if (type == Instant.class) {
			return toInstant(text);
		}
		Method iso = ClassUtils.getMethod(type, "parse", CharSequence.class);
		return Objects.requireNonNull(ReflectionUtils.invokeMethod(iso, null, text));
	}

	private static Instant toInstant(String text) {
		try {
			// Unlike the TimeParser, this keeps fractions of a millisecond.
			return Instant.parse(text);
		}
		catch (DateTimeException ex) {
			if (MILLIS_BEFORE_2001.matcher(text).matches()) {
				return Instant.ofEpochMilli(Long.parseLong(text));
			}
			if (NUMBER.matcher(text).matches() && !SINCE_1970.matcher(text).matches()) {
				throw ex;
			}
			return inAnotherForm(text);
		}
	}

	private static Instant inAnotherForm(String text) {
		try {
			return Instant.ofEpochMilli(TimeParser.toMillis(text));
		}
		catch (TimeParser.NoTimeException ex) {
			throw new DateTimeException("Not " + ex.getMessage(), ex);
		}
	}

}
