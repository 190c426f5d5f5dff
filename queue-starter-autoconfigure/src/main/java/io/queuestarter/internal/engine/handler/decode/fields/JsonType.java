package io.queuestarter.internal.engine.handler.decode.fields;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * How a mapper reads a type, whatever the version of Jackson is. No method creates a
 * payload. Two instances are equal if they have the same deserializer.
 * <em>Thread-safe.</em>
 */
interface JsonType {

	/** The declared type, with its generics. */
	Type type();

	/**
	 * The type of the elements of a collection or array, or of the values of a map; else
	 * null.
	 */
	@Nullable JsonType element() throws Exception;

	boolean isMap();

	boolean isBoolean();

	/**
	 * The type that reads the JSON in place of this one, such as the content of an
	 * {@code Optional} or the parameter of a delegating creator; else null.
	 */
	@Nullable JsonType delegate() throws Exception;

	/**
	 * Whether the application has put a deserializer around that of the delegate, such as
	 * one that converts the fields of an older version.
	 */
	boolean isWrapper();

	/** Where the JSON names the subtype, or null if the type is not polymorphic. */
	@Nullable TypeId typeId();

	/** The subtype with this id, or null if there is none. */
	@Nullable JsonType subtype(String id) throws Exception;

	/** The type that is read if the JSON names no known subtype. */
	JsonType defaultSubtype() throws Exception;

	/** The subtypes that the application has declared. */
	List<JsonType> subtypes() throws Exception;

	/**
	 * The properties, or null if Jackson does not assign them itself, as with a custom
	 * deserializer.
	 */
	@Nullable Bean bean() throws Exception;

	/**
	 * The place of a subtype's id.
	 *
	 * @param inclusion name of a constant of {@code JsonTypeInfo.As}
	 * @param field the field with the id, unless the value is wrapped
	 * @param ignoresCase whether the mapper finds that field in any case
	 */
	record TypeId(String inclusion, String field, boolean ignoresCase) {

		/** Stands for the inclusion if the names of the fields choose the subtype. */
		static final String DEDUCED = "DEDUCED";

		static TypeId of(@Nullable Enum<?> inclusion, @Nullable String field, boolean ignoresCase) {
			return new TypeId((inclusion != null) ? inclusion.name() : DEDUCED, (field != null) ? field : "",
					ignoresCase);
		}

		/** Whether the mapper takes a field for the id. */
		boolean isIn(String name) {
			return this.ignoresCase ? this.field.equalsIgnoreCase(name) : this.field.equals(name);
		}

		/** Whether the id is a field of the enclosing object. */
		boolean isExternal() {
			return this.inclusion.equals("EXTERNAL_PROPERTY");
		}

	}

	/**
	 * A class whose properties are set from the fields of a JSON object.
	 *
	 * @param properties with those of {@code @JsonUnwrapped} members
	 * @param ignored names that the application ignores on purpose
	 * @param takesAnyField whether a {@code @JsonAnySetter}, or an unwrapped member whose
	 * properties are unknown, gets the other fields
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

}
