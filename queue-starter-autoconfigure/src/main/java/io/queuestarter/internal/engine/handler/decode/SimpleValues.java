package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConversionService;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Utf8;

/**
 * Reads values such as a {@code UUID}, a date or an enum, if they were sent as JSON.
 * Spring converts only their bare text. <em>Thread-safe.</em>
 *
 * @param converters the application's converters, which come first
 */
record SimpleValues(JsonReader reader, Supplier<ConversionService> converters) {

	private static final Pattern JSON_START = Pattern.compile("\\s*+[\"\\[{]");

	/** With or without quotes. */
	private static final Pattern NUMBER = Pattern.compile("[\\s\"]*+[+-]?\\d++(\\.\\d*+)?([eE][+-]?\\d++)?[\\s\"]*+");

	/**
	 * Reads text or bytes.
	 * @param isSentType whether the type header names this type
	 * @return the object, or the unchanged value if it is no JSON of that type; Spring
	 * then converts or refuses it
	 */
	Object read(Object value, Class<?> type, boolean isSentType) {
		Object read = fromJson(value, type, isSentType);
		// If the header has chosen the type, the parameter may accept text, and Spring
		// would pass it on. It would also guess the format of a time.
		return (isSentType || WrittenTimes.isTime(type)) ? new ElementConverter(this.converters).convert(read, type)
				: read;
	}

	private Object fromJson(Object value, Class<?> type, boolean isSentType) {
		String text = (value instanceof byte[] bytes) ? Utf8.textOf(bytes) : (String) value;
		if (text == null) {
			return value;
		}
		// Spring removes all white space from a number, and would read "1 2" as 12.
		if (isNumber(type) && StringUtils.containsWhitespace(text.strip()) && byApplication(value, type) == null) {
			throw new ConversionException("The value is not one number, because it has white space inside", null);
		}
		boolean isDoubtful = !isSentType && mayBeEncodedAsNumber(text, type);
		boolean looksLikeJson = isDoubtful || JSON_START.matcher(text).lookingAt();
		if (!isSentType && (!looksLikeJson || CharSequence.class.isAssignableFrom(type))) {
			return value;
		}
		Object converted = byApplication(value, type);
		if (converted != null) {
			return converted;
		}
		try {
			byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
			Object read = this.reader.read(bytes, type);
			// Jackson would take 20261224 for a count of days, and 1 for the second
			// constant of an enum. So a number counts only if the mapper writes it that
			// way.
			return (read != null && (!isDoubtful || Arrays.equals(this.reader.json().write(read), bytes))) ? read
					: value;
		}
		catch (Exception ex) {
			return value;
		}
	}

	private static boolean isNumber(Class<?> type) {
		return Number.class.isAssignableFrom(ClassUtils.resolvePrimitiveIfNecessary(type));
	}

	private static boolean mayBeEncodedAsNumber(String text, Class<?> type) {
		return !type.isPrimitive() && !Number.class.isAssignableFrom(type) && NUMBER.matcher(text).matches();
	}

	/** Returns null if the application has no converter that accepts the value. */
	private @Nullable Object byApplication(Object value, Class<?> type) {
		ConversionService own = this.converters.get();
		try {
			return (!type.isInstance(value) && own.canConvert(value.getClass(), type)) ? own.convert(value, type)
					: null;
		}
		catch (ConversionFailedException ex) {
			return null;
		}
	}

}
