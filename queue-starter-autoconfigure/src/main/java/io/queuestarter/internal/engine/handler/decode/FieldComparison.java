package io.queuestarter.internal.engine.handler.decode;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;

/**
 * Walks through the JSON of one record and its type together, and collects the fields
 * that are dropped by mistake. <em>Not thread-safe.</em>
 */
final class FieldComparison {

	private static final int MAX_DEPTH = 32;

	/** Objects and arrays that are visited in one record. */
	private static final int MAX_VISITS = 1000;

	/**
	 * Elements that are visited in one list or map, so that the fields after it get their
	 * turn.
	 */
	private static final int MAX_ELEMENTS = 50;

	private final Map<JsonType, Optional<JsonType.Bean>> beans = new HashMap<>();

	private final Map<String, Mistake> mistakes = new LinkedHashMap<>();

	private int visits;

	private FieldComparison() {
	}

	static List<Mistake> of(@Nullable Object json, JsonType type) throws Exception {
		FieldComparison comparison = new FieldComparison();
		comparison.visit(json, type, 0, true);
		return List.copyOf(comparison.mistakes.values());
	}

	private void visit(@Nullable Object json, JsonType type, int depth, boolean isOutermost) throws Exception {
		Collection<?> values = (json instanceof Map<?, ?> fields) ? fields.values()
				: (json instanceof List<?> list) ? list : null;
		if (values == null || depth > MAX_DEPTH || this.visits++ >= MAX_VISITS) {
			return;
		}
		JsonType referenced = type.referenced();
		JsonType element = type.element();
		if (referenced != null) {
			visit(json, referenced, depth + 1, isOutermost);
		}
		else if (element != null) {
			for (Object value : values.stream().limit(MAX_ELEMENTS).toList()) {
				visit(value, element, depth + 1, isOutermost);
			}
		}
		else {
			FieldMatch match = match(json, type);
			if (match != null) {
				collect(match, isOutermost);
				for (JsonType.Property property : match.assigned().keySet()) {
					visit(match.assigned().get(property), property.type(), depth + 1, false);
				}
			}
		}
	}

	/**
	 * Matches an object with the subtype that it names, or else with the declared type.
	 */
	private @Nullable FieldMatch match(@Nullable Object json, JsonType type) throws Exception {
		JsonType.TypeId place = type.typeId();
		String typeField = (place != null) ? place.field() : null;
		Object id = null;
		Object content = json;
		if (place != null && json instanceof List<?> pair && pair.size() == 2) {
			id = pair.get(0);
			content = pair.get(1);
		}
		else if (place != null && json instanceof Map<?, ?> outer && !outer.isEmpty()) {
			boolean isWrapped = place.inclusion().equals("WRAPPER_OBJECT");
			id = isWrapped ? outer.keySet().iterator().next() : outer.get(typeField);
			content = isWrapped ? outer.get(id) : outer;
		}
		JsonType subtype = (id != null) ? type.subtype(id.toString()) : null;
		JsonType.Bean bean = this.beans
			.computeIfAbsent((subtype != null) ? subtype : type, (key) -> Optional.ofNullable(key.bean()))
			.orElse(null);
		return (bean != null && content instanceof Map<?, ?> fields) ? FieldMatch.of(fields, bean, typeField) : null;
	}

	private void collect(FieldMatch match, boolean isOutermost) {
		String type = match.bean().type().getName();
		String envelope = isOutermost ? Envelopes.declarationFor(match) : null;
		if (envelope != null) {
			add(new Mistake(type,
					"the content of an envelope is dropped, because the envelope itself is read as " + type,
					"Take the envelope as the parameter, such as " + envelope
							+ ", with @JsonIgnoreProperties(ignoreUnknown = true)"));
			return;
		}
		match.misnamed()
			.forEach((property, field) -> add(new Mistake(type + "#" + property,
					"field '" + Text.printable(field) + "' is dropped while property '" + property + "' of " + type
							+ " stays unset",
					"The mapper's naming strategy may differ from the sender's. Give the class the sender's with @JsonNaming, from the mapper's version of Jackson. "
							+ "Or, for reading only, name each such field on the record component, setter or constructor parameter, as in @JsonAlias(\""
							+ Text.printable(field) + "\")")));
	}

	private void add(Mistake mistake) {
		this.mistakes.putIfAbsent(mistake.subject(), mistake);
	}

	/**
	 * Something that is dropped, described without values.
	 *
	 * @param subject the class or property; it has no text of the record, so there are
	 * few subjects
	 */
	record Mistake(String subject, String fact, String cure) {
	}

}
