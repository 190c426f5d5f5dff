package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * How the application's mapper reads a type, whatever the version of Jackson is. No
 * method creates a payload. <em>Not thread-safe.</em>
 */
public interface JsonType {

	/**
	 * The type of the elements of a collection or array, or of the values of a map; else
	 * null.
	 */
	@Nullable JsonType element() throws Exception;

	/** The type within an {@code Optional} or another reference; else null. */
	@Nullable JsonType referenced() throws Exception;

	/** Where the JSON names the subtype, or null if the type is not polymorphic. */
	@Nullable TypeId typeId();

	/** The subtype with this id, or null if there is none. */
	@Nullable JsonType subtype(String id) throws Exception;

	/**
	 * The properties, or null if Jackson does not assign them itself, as with a custom
	 * deserializer.
	 */
	@Nullable Bean bean();

	/**
	 * The place of a subtype's id.
	 *
	 * @param inclusion name of a constant of {@code JsonTypeInfo.As}
	 * @param field the field with the id, unless the value is wrapped
	 */
	record TypeId(String inclusion, @Nullable String field) {
	}

	/**
	 * A class whose properties are set from the fields of a JSON object.
	 *
	 * @param ignored names that the application ignores on purpose
	 * @param takesAnyField whether it has a {@code @JsonAnySetter}
	 */
	record Bean(Class<?> type, List<Property> properties, Set<String> ignored, boolean ignoresCase,
			boolean takesAnyField) {
	}

	/**
	 * A property that the mapper can set.
	 *
	 * @param name the field that the mapper expects, after its naming strategy
	 */
	record Property(String name, List<String> aliases, JsonType type) {
	}

	/** The mapper that reads the payloads. <em>Thread-safe.</em> */
	interface Source {

		JsonType typeOf(Type type) throws Exception;

		/** Parses JSON into maps and lists, without the application's deserializers. */
		@Nullable Object parse(byte[] json) throws Exception;

	}

}
