package io.queuestarter.internal.engine.handler.decode.fields;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.fields.JsonText.Field;
import io.queuestarter.internal.engine.handler.decode.fields.Spellings.Meaning;
import io.queuestarter.internal.engine.handler.decode.fields.Spellings.Slot;

/**
 * Walks through the JSON of one record and its type together, and renames the fields that
 * resemble a property without a field. All other bytes stay, so the mapper reads numbers,
 * errors and its own annotations as it would have. <em>Not thread-safe.</em>
 */
/*
 * Each object is passed once, which follows the exact names and creates nothing. Only if
 * a name resembles a property that is still unset at its end, its fields are listed
 * afterwards, because an exact name wins wherever it stands.
 */
final class FieldWalk {

	/** Jackson refuses deeper JSON by default. */
	private static final int MAX_DEPTH = 1000;

	/** Limits the misnamed objects within each other, because each needs much stack. */
	private static final int MAX_RENAMES = 100;

	/** Limits what the copies of nested fields may add, as a multiple of the record. */
	private static final int MAX_GROWTH = 16;

	private static final Pattern NEEDS_ESCAPE = Pattern.compile("[\"'\\\\\\p{Cntrl}]");

	private final JsonText json;

	private final List<Edit> edits = new ArrayList<>();

	/** Whether a misnamed field at the current place also stays under its own name. */
	private boolean keepsOriginals;

	private int depth;

	/** The number of enclosing objects that have properties. */
	private int beans;

	/** The number of enclosing objects whose fields are being renamed. */
	private int renames;

	private long copied;

	private @Nullable String conflict;

	private @Nullable String envelope;

	/**
	 * Walks through a record.
	 * @param keepsOriginals whether a misnamed field also stays under its own name
	 */
	FieldWalk(byte[] bytes, Shape root, boolean keepsOriginals) {
		this.json = new JsonText(bytes);
		this.keepsOriginals = keepsOriginals;
		// Jackson also detects UTF-16 and UTF-32, which have a zero among the first
		// bytes.
		if (this.json.at(1) != 0 && root.parts().mayHaveProperties()) {
			value(this.json.first(), root);
		}
	}

	/** The class and field for which the record is ambiguous, or null. */
	@Nullable String conflict() {
		return this.conflict;
	}

	/** The class, and the envelope whose content the mapper would drop; or null. */
	@Nullable String envelope() {
		return this.envelope;
	}

	/** Returns the same array if no field is misnamed. */
	byte[] result() {
		byte[] bytes = this.json.bytes();
		if (this.edits.isEmpty()) {
			return bytes;
		}
		this.edits.sort(Comparator.comparingInt(Edit::start).thenComparingInt(Edit::end));
		ByteArrayOutputStream result = new ByteArrayOutputStream(bytes.length);
		int index = 0;
		for (Edit edit : this.edits) {
			result.write(bytes, index, edit.start() - index);
			result.writeBytes(edit.name().getBytes(StandardCharsets.UTF_8));
			result.write(bytes, edit.copyStart(), edit.copyEnd() - edit.copyStart());
			if (edit.copyEnd() > edit.copyStart()) {
				result.write(',');
			}
			index = edit.end();
		}
		result.write(bytes, index, bytes.length - index);
		return result.toByteArray();
	}

	/** Visits the value that starts at an index, and returns the index after it. */
	private int value(int start, Shape shape) {
		return value(start, shape, -1, null);
	}

	/**
	 * Visits a value.
	 * @param parent index of the object that has the value as a field, or -1
	 * @param typeField the field that has named the value's subtype
	 */
	private int value(int start, Shape shape, int parent, @Nullable String typeField) {
		byte kind = this.json.at(start);
		if (!this.json.isContainer(start) || this.depth >= MAX_DEPTH) {
			return this.json.end(start);
		}
		Shape.Parts parts = shape.parts();
		Spellings bean = parts.bean();
		Shape element = parts.element();
		Shape.Subtypes subtypes = parts.subtypes();
		boolean keptOriginals = this.keepsOriginals;
		this.keepsOriginals |= parts.hasWrapper();
		this.depth++;
		int end;
		if (bean != null && kind == '{') {
			end = object(start, bean, typeField);
		}
		else if (subtypes != null) {
			end = polymorphic(start, shape, subtypes, parent);
		}
		else if (element != null && parts.mayHaveProperties()) {
			// A mapper may accept a single object for a list.
			end = (kind == '{' && !parts.isMap()) ? value(start, element) : elements(start, element);
		}
		else {
			end = this.json.end(start);
		}
		this.depth--;
		this.keepsOriginals = keptOriginals;
		return end;
	}

	/** Passes the keys of a map like elements, because a string has no fields. */
	private int elements(int start, Shape element) {
		int index = this.json.next(start + 1);
		while (this.json.hasItem(index)) {
			index = this.json.next(value(index, element));
		}
		return this.json.close(index);
	}

	private int object(int start, Spellings bean, @Nullable String typeField) {
		this.beans++;
		long set = 0;
		long resembled = 0;
		int index = this.json.next(start + 1);
		while (this.json.hasItem(index)) {
			int nameEnd = this.json.end(index);
			Meaning name = bean.find(this.json, index, nameEnd);
			Shape shape = name.shape();
			set |= name.sets();
			resembled |= name.resembles();
			index = this.json.next(nameEnd);
			index = this.json.next((shape != null && this.json.isContainer(index)) ? value(index, shape, start, null)
					: this.json.end(index));
		}
		if ((resembled & ~set) != 0) {
			this.renames++;
			rename(start, bean, typeField);
			this.renames--;
		}
		this.beans--;
		return this.json.close(index);
	}

	private void rename(int object, Spellings bean, @Nullable String typeField) {
		List<Field> fields = this.json.fields(object);
		FieldMatch match = FieldMatch.of(fields, bean, typeField);
		if (match.conflict() != null) {
			this.conflict = match.type().getName() + " " + match.conflict()
					+ ". Send the property's exact name, or choose its field with @JsonProperty";
			return;
		}
		if (this.renames > MAX_RENAMES) {
			refuseNesting(match);
			return;
		}
		match.misnamed().forEach((slot, field) -> {
			if (this.keepsOriginals || bean.needs(field.name())) {
				keep(field, match);
			}
			int quotes = this.json.isQuoted(field.start()) ? 1 : 0;
			this.edits.add(new Edit(field.start() + quotes, field.nameEnd() - quotes, escape(slot.name()), 0, 0));
			visit(field, slot, object);
		});
		// A mapper that ignores case takes fields that the first pass has skipped.
		fields.stream()
			.filter((field) -> bean.named(field.name()) == null)
			.forEach((field) -> visit(field, bean.taking(field.name()), object));
		String declaration = (this.beans == 1 && this.envelope == null) ? Envelopes.declarationFor(match) : null;
		if (declaration != null) {
			this.envelope = match.type().getName()
					+ ", because its content is in an envelope. Take the envelope as the parameter, such as "
					+ declaration
					+ ", with @JsonIgnoreProperties(ignoreUnknown = true). For Kafka Connect, you can set schemas.enable=false instead";
		}
	}

	private void visit(Field field, @Nullable Slot slot, int object) {
		if (slot != null) {
			value(field.value(), slot.shape(), object, null);
		}
	}

	private void keep(Field field, FieldMatch match) {
		this.edits.add(new Edit(field.start(), field.start(), "", field.start(), field.end()));
		this.copied += field.end() - field.start();
		if (this.copied > (long) MAX_GROWTH * this.json.bytes().length) {
			refuseNesting(match);
		}
	}

	private void refuseNesting(FieldMatch match) {
		this.conflict = match.type().getName() + ": its misnamed fields are nested too deeply. Send their exact names";
	}

	private static String escape(String name) {
		return NEEDS_ESCAPE.matcher(name)
			.replaceAll((found) -> Matcher
				.quoteReplacement(String.format(Locale.ROOT, "\\u%04x", (int) found.group().charAt(0))));
	}

	private int polymorphic(int start, Shape shape, Shape.Subtypes subtypes, int parent) {
		JsonType.TypeId place = subtypes.id();
		int first = this.json.next(start + 1);
		boolean isObject = this.json.at(start) == '{';
		if (place.isExternal() && parent >= 0) {
			Field id = idField(parent, place, null);
			return value(start, shape.subtype(subtypes, (id != null) ? id.text() : null));
		}
		if (isObject ? place.inclusion().equals("WRAPPER_OBJECT") : this.json.isQuoted(first)) {
			int idEnd = this.json.end(first);
			return this.json.close(value(this.json.next(idEnd), shape.subtype(subtypes, this.json.text(first, idEnd))));
		}
		if (!isObject) {
			return value(start, subtypes.fallback());
		}
		if (place.inclusion().equals(JsonType.TypeId.DEDUCED)) {
			return value(start, deduce(this.json.fields(start), subtypes));
		}
		Field id = idField(start, place, subtypes.fallback().parts().bean());
		if (id != null && !place.isIn(id.name())) {
			// The field also stays, because a property may have its name.
			this.edits.add(new Edit(start + 1, start + 1, '"' + escape(place.field()) + "\":", id.value(), id.end()));
		}
		return value(start, shape.subtype(subtypes, (id != null) ? id.text() : null), -1,
				(id != null) ? place.field() : null);
	}

	/**
	 * The field with the id of a subtype, or else one with a text that resembles it.
	 * @param fallback the class that is read without an id, whose own fields are no id
	 */
	private @Nullable Field idField(int object, JsonType.TypeId place, @Nullable Spellings fallback) {
		int index = this.json.next(object + 1);
		while (this.json.hasItem(index)) {
			Field field = this.json.field(index);
			if (place.isIn(field.name())) {
				return field;
			}
			index = this.json.next(field.end());
		}
		String folded = Spellings.fold(place.field());
		List<Field> alike = unknownTo(fallback, this.json.fields(object)).stream()
			.filter((field) -> this.json.isQuoted(field.value()) && Spellings.fold(field.name()).equals(folded))
			.toList();
		for (Field field : alike) {
			if (!field.hasValueOf(alike.get(0))) {
				this.conflict = "its type " + FieldMatch.differing(place.field(), alike.get(0), field)
						+ ". Send the property's exact name";
			}
		}
		return alike.isEmpty() ? null : alike.get(0);
	}

	/** The fields that a class neither takes nor ignores on purpose. */
	private static List<Field> unknownTo(@Nullable Spellings bean, List<Field> fields) {
		return fields.stream()
			.filter((field) -> bean == null
					|| (bean.taking(field.name()) == null && !bean.bean().ignored().contains(field.name())))
			.toList();
	}

	/**
	 * Narrows the subtypes by each exact name, as Jackson does. If that leaves several,
	 * the names that resemble a property decide, unless the default subtype has them.
	 */
	private static Shape deduce(List<Field> fields, Shape.Subtypes subtypes) {
		List<Shape> left = subtypes.candidates();
		for (Field field : fields) {
			left = narrow(left, (bean) -> bean.taking(field.name()) != null);
		}
		for (Field field : unknownTo(subtypes.fallback().parts().bean(), fields)) {
			left = narrow(left, (bean) -> !bean.resembling(field).isEmpty());
		}
		return (left.size() == 1) ? left.get(0) : subtypes.fallback();
	}

	private static List<Shape> narrow(List<Shape> candidates, Predicate<Spellings> hasField) {
		if (candidates.size() == 1) {
			return candidates;
		}
		List<Shape> left = candidates.stream().filter((shape) -> {
			Spellings bean = shape.parts().bean();
			return bean != null && hasField.test(bean);
		}).toList();
		return left.isEmpty() ? candidates : left;
	}

	/**
	 * Replaces the bytes from start to end by a name. If the range to copy is not empty,
	 * its bytes and a comma follow.
	 */
	private record Edit(int start, int end, String name, int copyStart, int copyEnd) {
	}

}
