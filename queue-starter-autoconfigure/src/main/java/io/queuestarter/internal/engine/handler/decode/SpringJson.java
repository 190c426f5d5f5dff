package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.handler.decode.fields.FieldNames;

/**
 * Corrects the names of fields for one class of Spring Kafka's JSON deserializers or
 * converters. For that, it chooses the type of a record as that class will. It uses
 * reflection, because each version of Jackson has its own classes. Their fields are not
 * in {@code PrivateField}, because such a class cannot be inspected without its Jackson.
 * <em>Thread-safe.</em>
 */
final class SpringJson {

	private static final Logger LOGGER = LoggerFactory.getLogger(SpringJson.class);

	private final Map<Object, FieldNames> byMapper = new ConcurrentHashMap<>();

	private final Field mapper;

	private final Field typeMapper;

	private final Method precedence;

	private final Method typeOfHeaders;

	/** Null for a converter, as is the resolver. */
	private final @Nullable Field defaultType;

	private final @Nullable Field resolver;

	private final @Nullable Method resolve;

	private SpringJson(Class<?> reader) {
		Field ofJackson3 = field(reader, "jsonMapper");
		this.mapper = Objects.requireNonNull((ofJackson3 != null) ? ofJackson3 : field(reader, "objectMapper"),
				"objectMapper");
		this.typeMapper = Objects.requireNonNull(field(reader, "typeMapper"), "typeMapper");
		this.precedence = ClassUtils.getMethod(this.typeMapper.getType(), "getTypePrecedence");
		this.typeOfHeaders = ClassUtils.getMethod(this.typeMapper.getType(), "toJavaType", Headers.class);
		this.defaultType = field(reader, "targetType");
		Field found = field(reader, "typeResolver");
		this.resolver = found;
		this.resolve = (found != null)
				? ClassUtils.getMethod(found.getType(), "resolveType", String.class, byte[].class, Headers.class)
				: null;
	}

	/**
	 * Returns null unless Spring Kafka has written the method that reads. A subclass that
	 * overrides it may read another format, such as one JSON value for each line.
	 */
	static @Nullable SpringJson of(@Nullable Method read) {
		return (read != null && TrailingText.isSpringsReader(read.getDeclaringClass()))
				? new SpringJson(read.getDeclaringClass()) : null;
	}

	private static @Nullable Field field(Class<?> reader, String name) {
		Field field = ReflectionUtils.findField(reader, name);
		if (field != null) {
			ReflectionUtils.makeAccessible(field);
		}
		return field;
	}

	/**
	 * Returns the bytes that a deserializer should get.
	 * @param part "key" or "value"
	 * @throws ConversionException if the names are ambiguous
	 */
	byte[] forDeserializer(Object deserializer, String part, String topic, Headers headers, byte[] json) {
		Object function = valueOf(this.resolver, deserializer);
		Type type = typeFor(deserializer, function, topic, headers, json);
		if (type == null) {
			return json;
		}
		// The application's function may look for a field under the sender's name.
		byte[] corrected = namesOf(deserializer).correct(part, json, type, function != null);
		if (function != null && corrected != json
				&& !type.equals(typeFor(deserializer, function, topic, headers, corrected))) {
			throw new ConversionException("The " + part + " does not fit its type: with the exact names of its fields, "
					+ "the deserializer chooses another one. Name the sender's fields with @JsonAlias", null);
		}
		return corrected;
	}

	private @Nullable Type typeFor(Object deserializer, @Nullable Object function, String topic, Headers original,
			byte[] json) {
		// The function may remove a header that it needs when the deserializer calls it.
		Headers headers = (function != null) ? new RecordHeaders(original.toArray()) : original;
		try {
			Object type = (function != null && this.resolve != null)
					? ReflectionUtils.invokeMethod(this.resolve, function, topic, json, headers) : null;
			if (type == null && prefersHeaders(deserializer)) {
				type = typeIn(headers, deserializer);
			}
			return (Type) ((type != null) ? type : valueOf(this.defaultType, deserializer));
		}
		catch (RuntimeException ex) {
			return unknown(ex);
		}
	}

	/**
	 * Returns the bytes that a converter should get.
	 * @param declared the type that the handler takes
	 * @throws ConversionException if the names are ambiguous
	 */
	byte[] forConverter(Object converter, ConsumerRecord<?, ?> record, byte[] json, @Nullable Type declared) {
		Type type;
		try {
			Type sent = (declared == null || prefersHeaders(converter)) ? typeIn(record.headers(), converter) : null;
			type = (sent != null) ? sent : declared;
		}
		catch (RuntimeException ex) {
			type = unknown(ex);
		}
		return (type != null) ? namesOf(converter).correct("value", json, type, false) : json;
	}

	/** Spring's class meets the same failure next, and reports it in its own way. */
	private static @Nullable Type unknown(RuntimeException error) {
		LOGGER.debug("A record has no type: {}", Errors.describe(error));
		return null;
	}

	private boolean prefersHeaders(Object reader) {
		return String.valueOf(ReflectionUtils.invokeMethod(this.precedence, valueOf(this.typeMapper, reader)))
			.equals("TYPE_ID");
	}

	private @Nullable Type typeIn(Headers headers, Object reader) {
		return (Type) ReflectionUtils.invokeMethod(this.typeOfHeaders, valueOf(this.typeMapper, reader), headers);
	}

	private FieldNames namesOf(Object reader) {
		return this.byMapper.computeIfAbsent(Objects.requireNonNull(valueOf(this.mapper, reader)), FieldNames::new);
	}

	private static @Nullable Object valueOf(@Nullable Field field, Object reader) {
		return (field != null) ? ReflectionUtils.getField(field, reader) : null;
	}

}
