package io.queuestarter.internal.engine.handler.decode.fields;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Finds the properties of one class by the names of fields. A name <em>resembles</em>
 * another if they differ only in case and separators. <em>Thread-safe.</em>
 */
final class Spellings {

	/** The bit that no field sets, so a field that has it always gets a closer look. */
	private static final long ALWAYS_UNSET = Long.MIN_VALUE;

	/** The number of unknown names that are recognized as fast as the known ones. */
	private static final int UNKNOWN_NAMES = 200;

	/** Other signs have a meaning, as in {@code @type} or {@code tax%}. */
	private static final String SEPARATORS = "_-. :/";

	/** Java's getters drop this prefix, but records and Kotlin keep it. */
	private static final Pattern BOOLEAN_PREFIX = Pattern.compile("^([iI]s(?=\\p{Lu})|(?i:is)[_-])");

	private final JsonType.Bean bean;

	private final List<Slot> slots = new ArrayList<>();

	private final Map<String, Slot> byName = new HashMap<>();

	private final Map<String, List<Slot>> byFolded = new HashMap<>();

	private final Map<String, List<Slot>> booleans = new HashMap<>();

	private final Set<String> externalIds = new HashSet<>();

	private final NameCache<Meaning> seen;

	Spellings(JsonType.Bean bean, Shapes shapes) {
		this.bean = bean;
		for (JsonType.Property property : bean.properties()) {
			if (bean.ignored().contains(property.name())) {
				continue;
			}
			Slot slot = new Slot(property.name(), shapes.of(bean, property),
					1L << Math.min(this.slots.size(), Long.SIZE - 1));
			this.slots.add(slot);
			this.byName.put(property.name(), slot);
			Stream.concat(Stream.of(property.name()), property.aliases().stream()).forEach((name) -> {
				this.byName.putIfAbsent(name, slot);
				this.byFolded.computeIfAbsent(fold(name), (key) -> new ArrayList<>()).add(slot);
			});
			JsonType.TypeId id = property.type().typeId();
			if (id != null && id.isExternal()) {
				this.externalIds.add(id.field());
			}
			if (property.type().isBoolean()) {
				this.booleans.computeIfAbsent(withoutPrefix(property.name()), (key) -> new ArrayList<>()).add(slot);
			}
		}
		// A name that has only separators resembles nothing.
		this.byFolded.remove("");
		this.seen = new NameCache<>(this.byName.size() + UNKNOWN_NAMES, this::meaningOf);
	}

	/**
	 * A leading underscore stays, because stores mark their own fields with it, as in
	 * {@code _version}. So does the case of a single letter, as in {@code t} and
	 * {@code T}.
	 */
	static String fold(String name) {
		StringBuilder folded = new StringBuilder(name.startsWith("_") ? "_" : "");
		for (int index = 0; index < name.length(); index++) {
			if (SEPARATORS.indexOf(name.charAt(index)) < 0) {
				folded.append(name.charAt(index));
			}
		}
		return (folded.length() == 1) ? name : folded.toString().toLowerCase(Locale.ROOT);
	}

	private static String withoutPrefix(String name) {
		Matcher prefix = BOOLEAN_PREFIX.matcher(name);
		return fold(prefix.find() ? name.substring(prefix.end()).toLowerCase(Locale.ROOT) : name);
	}

	JsonType.Bean bean() {
		return this.bean;
	}

	List<Slot> slots() {
		return this.slots;
	}

	/** Looks up the name between two indexes. */
	Meaning find(JsonText json, int start, int end) {
		return this.seen.get(json, start, end);
	}

	private Meaning meaningOf(String name) {
		Slot exact = named(name);
		if (exact != null) {
			return new Meaning(exact.shape(), exact.bit() & ~ALWAYS_UNSET, 0);
		}
		long resembles = Envelopes.SIGNS.contains(name) ? ALWAYS_UNSET : 0;
		for (Slot slot : this.byFolded.getOrDefault(fold(name), List.of())) {
			resembles |= slot.bit();
		}
		for (Slot slot : this.booleans.getOrDefault(withoutPrefix(name), List.of())) {
			resembles |= slot.bit();
		}
		return new Meaning(null, 0, resembles);
	}

	/**
	 * Whether the mapper also needs a field that no property takes: for a
	 * {@code @JsonAnySetter}, or as the id of a property's subtype.
	 */
	boolean needs(String name) {
		return this.bean.takesAnyField() || this.externalIds.contains(name);
	}

	/** The property with exactly this name or alias, or null. */
	@Nullable Slot named(String name) {
		return this.byName.get(name);
	}

	/** The property to which the mapper gives a field, or null. */
	@Nullable Slot taking(String name) {
		Slot exact = named(name);
		return (exact != null || !this.bean.ignoresCase()) ? exact
				: this.byName.keySet()
					.stream()
					.filter(name::equalsIgnoreCase)
					.findFirst()
					.map(this.byName::get)
					.orElse(null);
	}

	/**
	 * The properties whose name or alias a field resembles. For {@code true} and
	 * {@code false}, a leading "is" does not count.
	 */
	List<Slot> resembling(JsonText.Field field) {
		List<Slot> alike = this.byFolded.get(fold(field.name()));
		if (alike != null) {
			return alike;
		}
		return (field.kind() == 't' || field.kind() == 'f')
				? this.booleans.getOrDefault(withoutPrefix(field.name()), List.of()) : List.of();
	}

	/**
	 * A property that a field can set.
	 *
	 * @param shape of its value
	 * @param bit stands for it in a set; from the 64th property on, {@link #ALWAYS_UNSET}
	 */
	record Slot(String name, Shape shape, long bit) {
	}

	/**
	 * What the name of a field means to the class.
	 *
	 * @param shape of its value; null unless it is a property's exact name or alias
	 * @param sets the bit of that property
	 * @param resembles the bits of the properties that any other name may be meant for
	 */
	record Meaning(@Nullable Shape shape, long sets, long resembles) {
	}

}
