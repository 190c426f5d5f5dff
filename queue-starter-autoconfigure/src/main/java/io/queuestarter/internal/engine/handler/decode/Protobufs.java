package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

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

	/**
	 * Whether a class is a generated message.
	 * @param type any class
	 * @return {@code true} if {@link #write} takes its instances
	 */
	public static boolean isGenerated(Class<?> type) {
		return PARSERS.get(type).isPresent();
	}

	/** Fails with a {@link ConversionException} if the bytes are no such message. */
	static Object read(byte[] bytes, Class<?> type) {
		try {
			return PARSERS.get(type).orElseThrow().invoke(null, (Object) bytes);
		}
		catch (InvocationTargetException | IllegalAccessException ex) {
			if (ex.getCause() instanceof Error error) {
				throw error;
			}
			// Not the cause itself: an IOException would look like an outage.
			throw new ConversionException("The value is not valid Protobuf for " + type.getName() + ": "
					+ ((bytes.length > 0 && bytes[0] == 0)
							? "it begins with the id of a schema; configure the deserializer of its registry"
							: Objects.requireNonNullElse(ex.getCause(), ex).getMessage()),
					null);
		}
	}

	/**
	 * Writes a message.
	 * @param message an instance of a generated class
	 * @return its binary form
	 */
	public static byte[] write(Object message) {
		return (byte[]) Objects.requireNonNull(
				ReflectionUtils.invokeMethod(ClassUtils.getMethod(message.getClass(), "toByteArray"), message));
	}

}
