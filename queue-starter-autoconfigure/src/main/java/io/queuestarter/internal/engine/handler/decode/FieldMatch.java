package io.queuestarter.internal.engine.handler.decode;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Names;

/**
 * Says which fields of one JSON object reach a property of its class, and which do not.
 *
 * @param assigned the value of each property that has a field
 * @param unset names of the other properties
 * @param dropped the fields that no property takes, except those ignored on purpose
 */
record FieldMatch(JsonType.Bean bean, Map<JsonType.Property, @Nullable Object> assigned, List<String> unset,
		Map<String, @Nullable Object> dropped) {

	private static final Pattern BOOLEAN_PREFIX = Pattern.compile("^([iI]s(?=\\p{Lu})|(?i:is)[_-])");

	/**
	 * Matches fields and properties as the mapper does.
	 * @param typeField the field that names the subtype, which needs no property
	 */
	static FieldMatch of(Map<?, ?> fields, JsonType.Bean bean, @Nullable String typeField) {
		Map<String, JsonType.Property> byName = bean.ignoresCase() ? new TreeMap<>(String.CASE_INSENSITIVE_ORDER)
				: new HashMap<>();
		for (JsonType.Property property : bean.properties()) {
			byName.put(property.name(), property);
			property.aliases().forEach((alias) -> byName.putIfAbsent(alias, property));
		}
		Map<JsonType.Property, @Nullable Object> assigned = new LinkedHashMap<>();
		Map<String, @Nullable Object> dropped = new LinkedHashMap<>();
		for (Map.Entry<?, ?> field : fields.entrySet()) {
			String name = String.valueOf(field.getKey());
			JsonType.Property property = byName.get(name);
			if (property != null) {
				assigned.put(property, field.getValue());
			}
			else if (!bean.takesAnyField() && !bean.ignored().contains(name) && !name.equals(typeField)) {
				dropped.put(name, field.getValue());
			}
		}
		List<String> unset = bean.properties()
			.stream()
			.filter((property) -> !assigned.containsKey(property))
			.map(JsonType.Property::name)
			.filter((name) -> !bean.ignored().contains(name))
			.toList();
		return new FieldMatch(bean, assigned, unset, dropped);
	}

	/**
	 * Maps unset properties to the dropped field whose name differs at most in case,
	 * separators and a leading "is".
	 */
	Map<String, String> misnamed() {
		if (this.unset.isEmpty() || this.dropped.isEmpty()) {
			return Map.of();
		}
		Map<String, String> bySpelling = new HashMap<>();
		this.unset.forEach((name) -> spellings(name).forEach((spelling) -> bySpelling.putIfAbsent(spelling, name)));
		Map<String, String> found = new LinkedHashMap<>();
		for (String field : this.dropped.keySet()) {
			spellings(field).flatMap((spelling) -> Stream.ofNullable(bySpelling.get(spelling)))
				.findFirst()
				.ifPresent((property) -> found.putIfAbsent(property, field));
		}
		return found;
	}

	private static Stream<String> spellings(String name) {
		return Stream.of(name, BOOLEAN_PREFIX.matcher(name).replaceFirst("")).distinct().map(Names::fold);
	}

}
