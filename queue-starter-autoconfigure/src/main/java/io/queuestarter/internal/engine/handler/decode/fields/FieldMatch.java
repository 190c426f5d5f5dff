package io.queuestarter.internal.engine.handler.decode.fields;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.handler.decode.fields.JsonText.Field;
import io.queuestarter.internal.engine.handler.decode.fields.Spellings.Slot;

/**
 * Says which fields of one JSON object reach a property of its class, and which do not.
 *
 * @param misnamed the field for each property that has none with its exact name
 * @param unset names of the properties without any field
 * @param dropped the fields that no property takes, except those ignored on purpose
 * @param conflict why the misnamed fields cannot be assigned with certainty, or null
 */
record FieldMatch(Spellings spellings, Map<Slot, Field> misnamed, List<String> unset, Map<String, Field> dropped,
		@Nullable String conflict) {

	/**
	 * Matches exact names as the mapper does, and then the names that resemble them.
	 * @param typeField the field that names the subtype, which needs no property
	 */
	static FieldMatch of(List<Field> fields, Spellings spellings, @Nullable String typeField) {
		List<Slot> free = new ArrayList<>(spellings.slots());
		free.removeIf((slot) -> slot.name().equals(typeField));
		List<Field> unknown = new ArrayList<>();
		for (Field field : fields) {
			Slot slot = spellings.taking(field.name());
			if (slot != null) {
				free.remove(slot);
			}
			else if (!spellings.bean().ignored().contains(field.name()) && !field.name().equals(typeField)) {
				unknown.add(field);
			}
		}
		Map<Slot, Field> misnamed = new LinkedHashMap<>();
		Map<String, Field> dropped = new LinkedHashMap<>();
		String conflict = null;
		for (Field field : unknown) {
			List<Slot> slots = spellings.resembling(field).stream().distinct().filter(free::contains).toList();
			Field earlier = slots.isEmpty() ? null : misnamed.putIfAbsent(slots.get(0), field);
			if (slots.size() > 1) {
				conflict = at(slots.get(0).name()) + "The field '" + Text.printable(field.name())
						+ "' resembles both that property and '" + slots.get(1).name() + "'";
			}
			else if (earlier != null && !earlier.hasValueOf(field)) {
				conflict = differing(slots.get(0).name(), earlier, field);
			}
			else if (slots.isEmpty() && !spellings.bean().takesAnyField()) {
				dropped.put(field.name(), field);
			}
		}
		free.removeAll(misnamed.keySet());
		return new FieldMatch(spellings, misnamed, free.stream().map(Slot::name).toList(), dropped, conflict);
	}

	/** Describes two fields that compete for a property. */
	static String differing(String property, Field first, Field second) {
		return at(property) + "The fields '" + Text.printable(first.name()) + "' and '" + Text.printable(second.name())
				+ "' both resemble that property, and have different values";
	}

	private static String at(String property) {
		return "at field '" + property + "'. ";
	}

	Class<?> type() {
		return this.spellings.bean().type();
	}

}
