package io.queuestarter.internal.engine.failure;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Reads properties of objects whose libraries are no dependencies of ours. A property is
 * named in lower case: {@code statuscode} stands for the method {@code getStatusCode()}
 * or {@code statusCode()}, unless it is private or a fluent setter. <em>Thread-safe.</em>
 */
final class Accessors {

	private static final Pattern PREFIX = Pattern.compile("^(get|is)(?=[A-Z])");

	private static final ClassValue<Map<String, Method>> METHODS = new ClassValue<>() {

		@Override
		protected Map<String, Method> computeValue(Class<?> type) {
			return find(type);
		}

	};

	private Accessors() {
	}

	/** The value, or null if there is no such accessor, or if it throws. */
	static @Nullable Object read(@Nullable Object target, String property) {
		Method method = (target != null) ? METHODS.get(target.getClass()).get(property) : null;
		Object value = (target != null && method != null) ? invoke(method, target) : null;
		if (value instanceof OptionalInt number) {
			return number.isPresent() ? number.getAsInt() : null;
		}
		return (value instanceof Optional<?> optional) ? optional.orElse(null) : value;
	}

	private static @Nullable Object invoke(Method method, Object target) {
		try {
			// A module may export only the interface, as with the JDK's HttpResponse.
			return (method.trySetAccessible() ? method
					: ClassUtils.getInterfaceMethodIfPossible(method, target.getClass()))
				.invoke(target);
		}
		catch (ReflectiveOperationException | RuntimeException ex) {
			return null;
		}
	}

	/** The values that are not null, in the order of their properties. */
	static List<Object> readAll(Object target, String... properties) {
		List<Object> values = new ArrayList<>();
		for (String property : properties) {
			Object value = read(target, property);
			if (value != null) {
				values.add(value);
			}
		}
		return values;
	}

	static boolean hasAny(Object target, String... properties) {
		return Stream.of(properties).anyMatch(METHODS.get(target.getClass())::containsKey);
	}

	/** Whether an accessor exists, and returns an optional value. */
	static boolean isOptional(Object target, String property) {
		Method method = METHODS.get(target.getClass()).get(property);
		Object value = (method != null) ? invoke(method, target) : null;
		return value instanceof Optional || value instanceof OptionalInt;
	}

	/**
	 * Name of the class that declares an accessor, or null if there is no such accessor.
	 */
	static @Nullable String declarerOf(Object target, String property) {
		Method method = METHODS.get(target.getClass()).get(property);
		return (method != null) ? method.getDeclaringClass().getName() : null;
	}

	private static Map<String, Method> find(Class<?> type) {
		Class<?> parent = type.getSuperclass();
		Map<String, Method> methods = (parent != null) ? new HashMap<>(METHODS.get(parent)) : new HashMap<>();
		// Sorted, so that each JVM chooses alike between getCode() and code().
		Stream.concat(loadable(type::getDeclaredMethods), loadable(type::getMethods))
			.filter((method) -> method.getParameterCount() == 0 && method.getReturnType() != void.class
					&& (method.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) == 0 && !isFluent(method))
			.sorted(Comparator.comparing(Method::getName))
			.forEach((method) -> methods.put(PREFIX.matcher(method.getName()).replaceFirst("").toLowerCase(Locale.ROOT),
					method));
		return methods;
	}

	/**
	 * Whether a method may return its own object, as {@code retryable()} does after it
	 * has set a flag. Calling it would change the exception.
	 */
	private static boolean isFluent(Method method) {
		Class<?> result = method.getReturnType();
		return !PREFIX.matcher(method.getName()).find()
				&& ((result != Object.class)
						? result.isAssignableFrom(method.getDeclaringClass())
								|| method.getDeclaringClass().isAssignableFrom(result)
						: method.getTypeParameters().length > 0);
	}

	private static Stream<Method> loadable(Supplier<Method[]> methods) {
		try {
			return Stream.of(methods.get());
		}
		catch (LinkageError ex) {
			// A signature names a class of an optional library that is missing.
			return Stream.empty();
		}
	}

}
