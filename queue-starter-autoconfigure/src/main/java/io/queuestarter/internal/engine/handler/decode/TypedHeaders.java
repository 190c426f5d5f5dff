package io.queuestarter.internal.engine.handler.decode;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.format.annotation.DateTimeFormat;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.ValueConstants;
import org.springframework.messaging.handler.annotation.support.HeaderMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolverComposite;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

import io.queuestarter.internal.base.names.Utf8;
import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Resolves the {@code @Header} parameters of a queue's handler, so that text arrives as
 * its value. Spring would read the text "1234" as a binary {@code int}, and take only the
 * first byte for a {@code double}. <em>Thread-safe.</em>
 */
public final class TypedHeaders extends HeaderMethodArgumentResolver {

	/** The types that Spring Kafka reads from binary numbers, with their bytes. */
	private static final Map<Class<?>, Integer> WIDTHS = Map.of(Byte.class, 1, Short.class, 2, Integer.class, 4,
			Long.class, 8);

	private static final Pattern DIGITS = Pattern.compile("[+-]?\\d++");

	/**
	 * Other ways to write a number. From four bytes on, a binary number hardly ever looks
	 * like that.
	 */
	private static final Pattern NUMBER = Pattern
		.compile("[\\s\"]*+[+-]?(0[xX]\\p{XDigit}++|\\.?\\d[\\d.,]*+([eE][+-]?\\d++)?)[\\s\"]*+");

	private static final Pattern NOT_ONE_NUMBER = Pattern.compile("\\S\\s++\\S|^[^xX#]*+(?<=[dDfF])$");

	/** Not that of 1.000, which some languages write for a thousand. */
	private static final Pattern ZERO_FRACTION = Pattern.compile("(?<=\\d)\\.00?$");

	private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

	/**
	 * Text that hardly any binary number resembles: what other languages write for a
	 * missing or wrong value, a word as long as a {@code long}, or digits with
	 * separators.
	 */
	private static final Pattern NO_BINARY = Pattern
		.compile("(?i:\\s*+(null|none|nil|nan|n/a|true|false)\\s*+)|[A-Za-z][a-z ]{7}|[A-Z ]{8}|\\d[\\d /:-]{3,}");

	private final ConversionService spring;

	private final Supplier<ConversionService> converters;

	private final @Nullable JsonPayloads json;

	private TypedHeaders(ConversionService spring, @Nullable ConfigurableBeanFactory beans,
			Supplier<ConversionService> converters, @Nullable JsonPayloads json) {
		super(spring, beans);
		this.spring = spring;
		this.converters = converters;
		this.json = json;
	}

	/**
	 * Replaces Spring's resolver in one method, and returns that method. A resolver of
	 * the application stays.
	 * @param converters the application's own converters
	 * @param json looks up the mapper for the values that Spring Kafka has written as
	 * JSON
	 */
	public static InvocableHandlerMethod addTo(InvocableHandlerMethod method, Supplier<ConversionService> converters,
			Supplier<@Nullable JsonPayloads> json) {
		if (Stream.of(method.getMethodParameters()).anyMatch((each) -> each.hasParameterAnnotation(Header.class))) {
			var resolvers = (HandlerMethodArgumentResolverComposite) PrivateField.ARGUMENT_RESOLVERS.required(method);
			method.setMessageMethodArgumentResolvers(new HandlerMethodArgumentResolverComposite()
				.addResolvers(resolvers.getResolvers()
					.stream()
					.map((resolver) -> (resolver.getClass() != HeaderMethodArgumentResolver.class) ? resolver
							: new TypedHeaders((ConversionService) PrivateField.HEADER_CONVERTERS.required(resolver),
									(ConfigurableBeanFactory) PrivateField.HEADER_BEANS.of(resolver), converters,
									json.get()))
					.toList()));
		}
		return method;
	}

	@Override
	protected @Nullable Object resolveArgumentInternal(MethodParameter parameter, Message<?> message, String name)
			throws Exception {
		Object value = super.resolveArgumentInternal(parameter, message, name);
		if (name.startsWith(KafkaHeaders.PREFIX)
				&& !(value instanceof String && WrittenTimes.isTime(parameter.getNestedParameterType()))) {
			return value;
		}
		Class<?> type = parameter.getNestedParameterType();
		Object converted;
		try {
			converted = (value != null) ? convert(value, new TypeDescriptor(parameter)) : null;
		}
		catch (RuntimeException ex) {
			throw refusal(name, type, ex);
		}
		Header header = Objects.requireNonNull(parameter.getParameterAnnotation(Header.class));
		// Spring would take an empty value for false, and retry a missing int.
		if (converted == null && type.isPrimitive() && header.defaultValue().equals(ValueConstants.DEFAULT_NONE)) {
			if (value != null) {
				throw refusal(name, type, null);
			}
			if (type != boolean.class) {
				handleMissingValue(name, parameter, message);
			}
		}
		return converted;
	}

	/**
	 * Leaves out the causes that quote the value. Any other cause stays, because it may
	 * show that a converter of the application has met an outage.
	 */
	private static ConversionException refusal(String name, Class<?> type, @Nullable Throwable error) {
		Throwable cause = error;
		while (cause instanceof ConversionFailedException) {
			cause = cause.getCause();
		}
		boolean isOfValue = cause instanceof IllegalArgumentException || cause instanceof DateTimeException;
		return new ConversionException(
				"Header '" + name + "' must be a valid " + type.getTypeName() + ", but its value does not convert. "
						+ (WrittenTimes.isTime(type) ? "Send it in ISO 8601, name its format with @DateTimeFormat"
								: "Send it as text")
						+ ", or take the header as a String or byte[]",
				isOfValue ? null : cause);
	}

	/**
	 * Returns null for an empty value, which then counts as missing. Bytes that Spring
	 * converts correctly may stay bytes.
	 */
	private @Nullable Object convert(Object value, TypeDescriptor target) {
		Class<?> type = target.getObjectType();
		TypeDescriptor element = (value instanceof List && target.isCollection()) ? target.getElementTypeDescriptor()
				: null;
		if (element != null) {
			// The handler may change the list, as in a plain listener.
			return ((List<?>) value).stream()
				.map((each) -> (each != null) ? convert(each, element) : null)
				.collect(Collectors.toCollection(ArrayList::new));
		}
		if (type.isInstance(value)) {
			return value;
		}
		if (value instanceof byte[] bytes) {
			return fromBytes(bytes, target);
		}
		if (value instanceof String text) {
			return fromText(text, target, false);
		}
		// Spring Kafka does not read the JSON of an enum, a time or a BigDecimal. Each
		// version of Jackson has its own class for that.
		if (value.getClass().getSimpleName().equals("NonTrustedHeaderType")) {
			Object bytes = PropertyAccessorFactory.forBeanPropertyAccess(value).getPropertyValue("headerValue");
			return (bytes != null) ? fromText(textOf((byte[]) bytes), target, true) : null;
		}
		// Spring would cut 12.5 to 12.
		if (value instanceof Number number && isNumber(type)) {
			return fromText(isWhole(type) ? asDigits(number) : number.toString(), target, false);
		}
		boolean isSince1970 = value instanceof Long && isPlainTime(target);
		return (type != byte[].class && !isSince1970 && this.spring.canConvert(TypeDescriptor.forObject(value), target))
				? bySpring(value, target) : fromText(value.toString(), target, false);
	}

	/** Java writes a {@code double} of ten million as 1.0E7, although it is whole. */
	private static String asDigits(Number number) {
		double value = number.doubleValue();
		boolean isFloating = (number instanceof Double || number instanceof Float) && Double.isFinite(value);
		return (isFloating && JsonPayloads.isWhole(BigDecimal.valueOf(value))) ? Long.toString(number.longValue())
				: number.toString();
	}

	private @Nullable Object fromBytes(byte[] bytes, TypeDescriptor target) {
		Class<?> type = target.getObjectType();
		if (type == String.class || type == ByteBuffer.class || type == Byte[].class) {
			return bytes;
		}
		if (this.converters.get().canConvert(byte[].class, type)) {
			return this.converters.get().convert(bytes, type);
		}
		Integer width = WIDTHS.get(type);
		// If Spring can convert one byte to the type, it takes the array for a list.
		boolean isBinary = (width != null) ? (bytes.length == width && !isText(bytes))
				: (this.spring.canConvert(byte[].class, type)
						&& !this.spring.canConvert(TypeDescriptor.valueOf(Byte.class), target));
		return isBinary ? bySpring(bytes, target) : fromText(textOf(bytes), target, false);
	}

	private static boolean isText(byte[] bytes) {
		String text = new String(bytes, StandardCharsets.ISO_8859_1);
		return ((bytes.length < Integer.BYTES) ? DIGITS : NUMBER).matcher(text).matches()
				|| NO_BINARY.matcher(text).matches();
	}

	private static String textOf(byte[] bytes) {
		String text = Utf8.textOf(bytes);
		if (text == null) {
			throw new IllegalArgumentException("Not UTF-8");
		}
		return text;
	}

	/**
	 * Converts text with or without quotes.
	 * @param isJson whether the record says that the text is JSON
	 */
	private @Nullable Object fromText(String sent, TypeDescriptor target, boolean isJson) {
		Class<?> type = target.getObjectType();
		if (type == byte[].class) {
			return sent.getBytes(StandardCharsets.UTF_8);
		}
		boolean isText = type.isInstance(sent);
		boolean isOwn = !isText && this.converters.get().canConvert(String.class, type);
		String json = (isText || isOwn || type == Character.class) ? sent : sent.strip();
		String text = unquote(json);
		if (isText || text.isEmpty()) {
			return isText ? text : null;
		}
		if (isOwn) {
			return bySpring(text, target);
		}
		// Spring would trim the bytes of a binary value away, and read 1 as no boolean.
		if (CONTROL.matcher(text).find() && (isNumber(type) || text.trim().isEmpty())) {
			throw new IllegalArgumentException("No text");
		}
		// Spring would split a JSON array at its commas, and keep the brackets.
		if (json.startsWith("[") && (target.isCollection() || target.isArray())) {
			return fromJson(json, target);
		}
		try {
			return isNumber(type) ? toNumber(text, target)
					: isPlainTime(target) ? WrittenTimes.parse(text, type) : bySpring(text, target);
		}
		catch (ConversionFailedException | ConverterNotFoundException | DateTimeException ex) {
			// Jackson would take 1 for the second constant of an enum.
			if (isNumber(type) || (!isJson && NUMBER.matcher(text).matches())) {
				throw ex;
			}
			return fromJson((isJson || "{[\"".indexOf(json.charAt(0)) >= 0) ? json : '"' + json + '"', target);
		}
	}

	/** Whether Spring's formats for times must not apply. */
	private static boolean isPlainTime(TypeDescriptor target) {
		return WrittenTimes.isTime(target.getType()) && !target.hasAnnotation(DateTimeFormat.class);
	}

	private String unquote(String text) {
		if (text.length() < 2 || !text.startsWith("\"") || !text.endsWith("\"")) {
			return text;
		}
		return (text.indexOf('\\') < 0) ? text.substring(1, text.length() - 1)
				: (String) fromJson(text, TypeDescriptor.valueOf(String.class));
	}

	private static boolean isNumber(Class<?> type) {
		return Number.class.isAssignableFrom(type);
	}

	private static boolean isWhole(Class<?> type) {
		return WIDTHS.containsKey(type) || type == BigInteger.class;
	}

	/** As in a payload, a whole number may be written as 25.0. */
	private @Nullable Object toNumber(String text, TypeDescriptor target) {
		// Spring would read "1 2" as 12, and "12d" as 12.0.
		if (NOT_ONE_NUMBER.matcher(text).find()) {
			throw new IllegalArgumentException("Not one number");
		}
		Object number = bySpring(isWhole(target.getObjectType()) ? ZERO_FRACTION.matcher(text).replaceFirst("") : text,
				target);
		if (((number instanceof Double wide && wide.isInfinite())
				|| (number instanceof Float narrow && narrow.isInfinite())) && !text.endsWith("Infinity")) {
			throw new IllegalArgumentException("Out of range");
		}
		return number;
	}

	private @Nullable Object bySpring(Object value, TypeDescriptor target) {
		return this.spring.convert(value, TypeDescriptor.forObject(value), target);
	}

	private Object fromJson(String text, TypeDescriptor target) {
		Object value;
		try {
			value = (this.json != null) ? new JsonReader(this.json).read(text.getBytes(StandardCharsets.UTF_8),
					target.getResolvableType().getType()) : null;
		}
		catch (Exception ex) {
			throw new IllegalArgumentException("No JSON of this type", ex);
		}
		if (value == null) {
			throw new IllegalArgumentException("No JSON of this type");
		}
		return value;
	}

}
