package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Reads and writes generated Protobuf classes. The library is optional, and its versions
 * 3 and 4 differ, so their methods are called by name.
 */
public final class Protobufs {

	private static final ClassValue<Optional<Method>> PARSERS = new ClassValue<>() {

		@Override
		protected Optional<Method> computeValue(Class<?> type) {
			return Optional
				.ofNullable(isMessage(type) ? ClassUtils.getStaticMethod(type, "parseFrom", byte[].class) : null);
		}

	};

	private Protobufs() {
	}

	private static boolean isMessage(Class<?> type) {
		return Stream.of(type.getInterfaces()).anyMatch(Protobufs::isMessage)
				|| type.getName().equals("com.google.protobuf.MessageLite")
				|| (type.getSuperclass() != null && isMessage(type.getSuperclass()));
	}

	/** Whether a class is a generated message. */
	public static boolean isGenerated(Class<?> type) {
		return PARSERS.get(type).isPresent();
	}

	/**
	 * The generated class that handler methods take as a parameter, or as a type argument
	 * such as that of a list; null unless there is exactly one such class.
	 */
	static @Nullable Class<?> takenBy(List<Method> methods) {
		List<Class<?>> types = methods.stream()
			.flatMap((method) -> Stream.of(method.getGenericParameterTypes()))
			.flatMap(Protobufs::classesIn)
			.filter(Protobufs::isGenerated)
			.distinct()
			.toList();
		return (types.size() == 1) ? types.get(0) : null;
	}

	private static Stream<Class<?>> classesIn(Type type) {
		return (type instanceof ParameterizedType generic)
				? Stream.of(generic.getActualTypeArguments()).flatMap(Protobufs::classesIn)
				: Stream.of(ResolvableType.forType(type).toClass());
	}

	/**
	 * The {@code toString()} of any object. A message is printed without octal escapes
	 * for non-ASCII characters, so that operators can search for them.
	 */
	static String print(Object value) {
		Class<?> message = ClassUtils.getAllInterfacesAsSet(value)
			.stream()
			.filter((type) -> type.getName().equals("com.google.protobuf.Message"))
			.findAny()
			.orElse(null);
		if (message == null) {
			return value.toString();
		}
		try {
			ClassLoader loader = message.getClassLoader();
			Object printer = ClassUtils.forName("com.google.protobuf.TextFormat", loader)
				.getMethod("printer")
				.invoke(null);
			Class<?> type = printer.getClass();
			return (String) type
				.getMethod("printToString", ClassUtils.forName("com.google.protobuf.MessageOrBuilder", loader))
				.invoke(type.getMethod("escapingNonAscii", boolean.class).invoke(printer, false), value);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("Protobuf could not print a " + value.getClass().getName(), ex);
		}
	}

	/**
	 * Parses a message, or throws a {@link ConversionException} if the bytes are invalid.
	 */
	static Object read(byte[] bytes, Class<?> type) {
		try {
			return PARSERS.get(type).orElseThrow().invoke(null, (Object) bytes);
		}
		catch (InvocationTargetException | IllegalAccessException ex) {
			if (ex.getCause() instanceof Error error) {
				throw error;
			}
			// The cause is not attached, because an IOException would be classified as
			// an outage.
			throw new ConversionException("The value is not valid Protobuf for " + type.getName() + ": "
					+ ((bytes.length > 0 && bytes[0] == 0)
							? "it begins with the id of a schema; configure the deserializer of its registry"
							: Objects.requireNonNullElse(ex.getCause(), ex).getMessage()),
					null);
		}
	}

	/** Returns the binary form of an instance of a generated class. */
	public static byte[] write(Object message) {
		return (byte[]) Objects.requireNonNull(
				ReflectionUtils.invokeMethod(ClassUtils.getMethod(message.getClass(), "toByteArray"), message));
	}

}
