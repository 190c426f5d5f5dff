package io.queuestarter.internal.engine.handler.decode;

import java.time.DateTimeException;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.format.support.DefaultFormattingConversionService;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.internal.base.names.Utf8;

/**
 * Converts a value that a handler takes as an element of a batch, or inside a {@code
 * ConsumerRecord}. Spring converts and checks only the parameter itself, so a {@code
 * List<Long>} would otherwise hold strings. <em>Thread-safe.</em>
 *
 * @param converters the application's own converters
 * @since 0.1.0
 */
public record ElementConverter(Supplier<ConversionService> converters) {

	private static final ConversionService STANDARD = new DefaultFormattingConversionService();

	/**
	 * Converts text or bytes to the type that the handler takes. Objects that a
	 * deserializer has created stay as they are.
	 * @param value the value after the message converter
	 * @throws ConversionException if the value cannot be converted
	 */
	public Object convert(Object value, Class<?> type) {
		if (!isNeeded(value, type)) {
			return value;
		}
		ConversionService own = this.converters.get();
		boolean isOwn = own.canConvert(value.getClass(), type);
		Object source = (!isOwn && value instanceof byte[] bytes) ? textOf(bytes) : value;
		try {
			if (!isOwn && WrittenTimes.isTime(type) && !((String) source).isBlank()) {
				return WrittenTimes.parse(((String) source).strip(), type);
			}
			return Objects.<Object>requireNonNullElse((isOwn ? own : STANDARD).convert(source, type),
					KafkaNull.INSTANCE);
		}
		catch (ConversionFailedException | ConverterNotFoundException | DateTimeException ex) {
			throw new ConversionException("The value does not fit " + type.getTypeName(), ex);
		}
	}

	/** Decodes a value for a handler, which must not get damaged text. */
	static String textOf(byte[] value) {
		String text = Utf8.textOf(value);
		if (text == null) {
			throw new ConversionException("The value is not valid UTF-8", null);
		}
		return text;
	}

	/**
	 * Whether a value is still text or bytes, although the handler takes another type. A
	 * tombstone needs no conversion.
	 */
	public static boolean isNeeded(@Nullable Object value, Class<?> type) {
		return (value instanceof String || value instanceof byte[]) && !type.isInstance(value);
	}

}
