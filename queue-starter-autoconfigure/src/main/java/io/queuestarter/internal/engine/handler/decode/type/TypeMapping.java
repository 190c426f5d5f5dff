package io.queuestarter.internal.engine.handler.decode.type;

import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.log.Text;

/**
 * The aliases of classes in a Kafka client's property {@code spring.json.type.mapping}.
 *
 * @param classes the classes by their alias
 */
public record TypeMapping(Map<String, Class<?>> classes) {

	/** Header with the class of a payload or its alias, as Spring Kafka writes it. */
	public static final String HEADER = "__TypeId__";

	static final String PROPERTY = "spring.json.type.mapping";

	private static final Logger LOGGER = LoggerFactory.getLogger(TypeMapping.class);

	/**
	 * Reads the property. A wrong entry is left out with a warning, because an
	 * application without a JSON serializer or deserializer runs in spite of it.
	 * @param client whose properties they are, for that warning
	 */
	public static TypeMapping of(Map<String, Object> properties, String client) {
		// If a class has two aliases, Spring's serializer writes the last in hash order.
		Map<String, Class<?>> classes = new HashMap<>();
		for (String entry : StringUtils.tokenizeToStringArray(Objects.toString(properties.get(PROPERTY), ""), ",")) {
			String[] parts = StringUtils.tokenizeToStringArray(entry, ":");
			Class<?> type = (parts.length == 2) ? load(parts[1]) : null;
			if (type != null) {
				classes.put(parts[0], type);
			}
			else {
				LOGGER.warn("The entry '{}' in {} of {} is ignored. Write an alias, a colon and a class on the "
						+ "classpath, as in trip:com.acme.Trip", Text.printable(entry), PROPERTY, client);
			}
		}
		return new TypeMapping(classes);
	}

	/**
	 * Loads a class with the thread's loader, but does not initialize it. Returns null if
	 * there is no such class.
	 */
	static @Nullable Class<?> load(String name) {
		try {
			return ClassUtils.forName(name, null);
		}
		catch (ClassNotFoundException | LinkageError | IllegalArgumentException | UnsupportedOperationException ex) {
			return null;
		}
	}

	/**
	 * Whether a header may name this class of the JDK: a single value, such as a number
	 * or a date.
	 */
	public static boolean isValue(Class<?> type) {
		return (BeanUtils.isSimpleValueType(type) || type.getPackageName().equals("java.time")) && type != Class.class
				&& Modifier.isPublic(type.getModifiers());
	}

	/** The alias of a class, or null if it has none. */
	public @Nullable String aliasOf(Class<?> type) {
		String alias = null;
		for (Map.Entry<String, Class<?>> entry : this.classes.entrySet()) {
			if (entry.getValue().getName().equals(type.getName())) {
				alias = entry.getKey();
			}
		}
		return alias;
	}

}
