package io.queuestarter.internal.view.report.transport;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The format of reports: writes a Java record as {@link Properties} text, and reads it
 * again. Unknown properties are ignored, and a missing primitive, collection or nullable
 * component is read as zero, empty or {@code null}. So versions can add such components.
 */
/*
 * The format is not JSON, because an application without a web server may have no JSON
 * library. A property is named by its path, such as partitions.0.name. The property of a
 * list or map itself is its size, such as partitions=3.
 */
public final class ReportText {

	private static final Map<Class<?>, Function<String, Object>> PARSERS = Map.of(String.class, (text) -> text,
			Object.class, (text) -> text, Integer.class, Integer::valueOf, Long.class, Long::valueOf, Boolean.class,
			Boolean::valueOf, Double.class, Double::valueOf, Instant.class, Instant::parse, Duration.class,
			Duration::parse);

	/** A cache, because reflection is slow. */
	private static final Map<Class<?>, Shape> SHAPES = new ConcurrentHashMap<>();

	/** Primitives with these values are not written. */
	private static final Set<Object> ZEROS = Set.of(0, 0L, 0.0, false);

	private final Properties properties = new Properties();

	private ReportText() {
	}

	public static byte[] write(Record report) {
		ReportText text = new ReportText();
		text.putAll("", report);
		StringWriter writer = new StringWriter();
		try {
			// By itself, it would allocate a buffer of 16 KB for each report.
			text.properties.store(new BufferedWriter(writer, 256), null);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		return writer.toString().getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Parses a report.
	 * @throws IllegalArgumentException if the bytes are not a record of this type
	 */
	public static <T extends Record> T read(byte[] bytes, Class<T> type) {
		ReportText text = new ReportText();
		try {
			text.properties.load(new StringReader(new String(bytes, StandardCharsets.UTF_8)));
			return text.record("", type);
		}
		catch (IOException | DateTimeException ex) {
			throw new IllegalArgumentException("Not a " + type.getSimpleName(), ex);
		}
	}

	private void putAll(String prefix, Record record) {
		for (Part part : Shape.of(record.getClass()).parts()) {
			Object value = ReflectionUtils.invokeMethod(part.accessor(), record);
			if (value != null && (part.isNullable() || !ZEROS.contains(value))) {
				put(prefix + part.name(), value);
			}
		}
	}

	private void put(String path, @Nullable Object value) {
		switch (value) {
			case null -> {
			}
			case Record record -> putAll(path + ".", record);
			case Map<?, ?> map -> put(path, List.copyOf(map.entrySet()));
			case Map.Entry<?, ?> entry -> {
				put(path + ".key", entry.getKey());
				put(path + ".value", entry.getValue());
			}
			case List<?> list -> {
				for (int index = 0; index < list.size(); index++) {
					put(path + "." + index, list.get(index));
				}
				put(path, list.isEmpty() ? null : list.size());
			}
			case Enum<?> constant -> this.properties.setProperty(path, constant.name());
			default -> this.properties.setProperty(path, value.toString());
		}
	}

	private <T> T record(String prefix, Class<T> type) {
		Shape shape = Shape.of(type);
		@Nullable Object[] arguments = shape.parts()
			.stream()
			.map((part) -> (part.isNullable() && !this.properties.containsKey(prefix + part.name())) ? null
					: get(prefix + part.name(), part.type()))
			.toArray();
		try {
			return type.cast(shape.constructor().newInstance(arguments));
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalArgumentException("Not a " + type.getSimpleName(), ex);
		}
	}

	/**
	 * Reads the value at a path. A list or map gets at most as many elements as there are
	 * properties, whatever size a damaged report claims.
	 */
	private Object get(String path, Type type) {
		if (type instanceof ParameterizedType generic) {
			Type[] parts = generic.getActualTypeArguments();
			Stream<String> paths = IntStream.range(0, Integer.parseInt(this.properties.getProperty(path, "0")))
				.limit(this.properties.size())
				.mapToObj((index) -> path + "." + index)
				.filter((each) -> !ReportedConstants.isRetired(this.properties, each));
			return (generic.getRawType() == List.class) ? paths.map((each) -> get(each, parts[0])).toList()
					: paths.collect(Collectors.toMap((each) -> get(each + ".key", parts[0]),
							(each) -> get(each + ".value", parts[1]), ReportText::sum, LinkedHashMap::new));
		}
		Class<?> plain = (Class<?>) type;
		if (plain.isRecord()) {
			return record(path + ".", plain);
		}
		String text = this.properties.getProperty(path, plain.isPrimitive() ? "0" : null);
		if (text == null) {
			throw new IllegalArgumentException("'" + path + "' is missing");
		}
		return plain.isEnum() ? ReportedConstants.read(this.properties, path, plain)
				: Objects.requireNonNull(PARSERS.get(ClassUtils.resolvePrimitiveIfNecessary(plain))).apply(text);
	}

	/**
	 * Merges two values with the same map key. That happens if several enum constants of
	 * a later version are read as the same fallback.
	 */
	private static Object sum(Object first, Object second) {
		return (first instanceof Integer one && second instanceof Integer other) ? one + other : first;
	}

	private record Shape(Constructor<?> constructor, List<Part> parts) {

		static Shape of(Class<?> type) {
			return SHAPES.computeIfAbsent(type,
					(added) -> new Shape(BeanUtils.getResolvableConstructor(type),
							Stream.of(type.getRecordComponents())
								.map((part) -> new Part(part.getName(), part.getGenericType(), part.getAccessor(),
										part.getAnnotatedType().isAnnotationPresent(Nullable.class)))
								.toList()));
		}

	}

	private record Part(String name, Type type, Method accessor, boolean isNullable) {
	}

}
