package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Knows which objects a deserializer and its {@link DeserializerCopy copy} may both use,
 * because they cannot carry a part of one record into another.
 */
final class SharedValues {

	/** Immutable and thread-safe types, by name because some are optional. */
	private static final Pattern TYPES = Pattern.compile(String.join("|",
			"java.lang.(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double|Enum|ClassLoader|Thread(Local)?)",
			"java.lang.reflect.(Type|Member)", "java.(math|time)\\..*", "java.net.(URI|URL|http.HttpClient)",
			"java.nio.(ByteOrder|charset.Charset|file.Path)", "java.security.Key", "javax.sql.DataSource",
			"java.util.(UUID|Locale|HexFormat|Base64.Decoder|regex.Pattern|logging.Logger)",
			"java.util.concurrent.(CountDownLatch|Semaphore|Executor|Future)", "org.slf4j.Logger",
			"org.apache.commons.logging.Log", "org.springframework.core.log.LogAccessor",
			"org.springframework.web.client.Rest(Client|Template)", "io.micrometer.core.instrument.Meter(Registry)?",
			"(com.fasterxml|tools).jackson.databind.Object(Mapper|Reader)",
			"org.apache.avro.(Schema|generic.GenericData|io.DecoderFactory|message.BinaryMessageDecoder)",
			// A datum reader is copied, because it has setters. Its caches are not.
			"org.apache.avro.(generic.GenericDatumReader.ReaderCache|io.FastReaderBuilder.*)",
			"com.google.protobuf.(Parser|MessageLite|Descriptors.GenericDescriptor)"));

	private static final int MAX_DEPTH = 4;

	private SharedValues() {
	}

	static boolean isThreadSafe(@Nullable Class<?> type) {
		return type != null && (TYPES.matcher(type.getName()).matches() || isThreadSafe(type.getSuperclass())
				|| Stream.of(type.getInterfaces()).anyMatch(SharedValues::isThreadSafe));
	}

	/** Whether it is the result of {@code List.of}, {@code emptyMap} or the like. */
	static boolean isFixedCollection(Object value) {
		return value.getClass().getName().matches("java.util.(ImmutableCollections|Collections.(Empty|Singleton)).*");
	}

	/**
	 * Whether the value of a static field is constant, or made for several threads.
	 * Static fields cannot be copied.
	 */
	static boolean isSafeAsStatic(@Nullable Object value) throws IllegalAccessException {
		return isSafeAsStatic(value, 0);
	}

	private static boolean isSafeAsStatic(@Nullable Object value, int depth) throws IllegalAccessException {
		if (value == null || isThreadSafe(value.getClass()) || isFixedCollection(value)
				|| value.getClass().getName().startsWith("java.util.concurrent.")) {
			return true;
		}
		if (value.getClass().isArray() || depth == MAX_DEPTH) {
			return false;
		}
		for (Field field : fieldsOf(value.getClass(), false)) {
			if (!Modifier.isFinal(field.getModifiers()) || !field.trySetAccessible()
					|| !isSafeAsStatic(field.get(value), depth + 1)) {
				return false;
			}
		}
		return true;
	}

	/** The static or the other fields of a class and its superclasses. */
	static List<Field> fieldsOf(Class<?> type, boolean areStatic) {
		List<Field> fields = new ArrayList<>();
		ReflectionUtils.doWithFields(type, fields::add,
				(field) -> Modifier.isStatic(field.getModifiers()) == areStatic);
		return fields;
	}

}
