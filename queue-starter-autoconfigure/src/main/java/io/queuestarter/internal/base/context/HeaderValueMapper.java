package io.queuestarter.internal.base.context;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;

/**
 * Maps the value of a header to the name of a lane or zone. <em>Immutable.</em>
 * <p>
 * The value is compared with the configured values and patterns in up to three steps,
 * until something matches: as it was sent; without surrounding spaces and quotes; and
 * ignoring case. In the last step, '_' also equals '-' for configured values, so {@code
 * "LOAD_TEST"} finds {@code load-test}. Patterns match text only, never binary values. A
 * header with a {@code null} value counts as absent.
 */
public final class HeaderValueMapper {

	/**
	 * The character that stands for bytes that are not valid UTF-8. It marks a binary
	 * value.
	 */
	private static final char REPLACEMENT_CHARACTER = '\uFFFD';

	/**
	 * A value with more bytes matches nothing, not even a configured value. Matching runs
	 * on the consumer thread, and some patterns take very long for long values.
	 */
	private static final int MAX_BYTES = 256;

	private final String header;

	private final Map<String, String> namesByValue = new LinkedHashMap<>();

	private final Map<String, Pattern> patterns = new LinkedHashMap<>();

	/**
	 * Names by {@link #fold folded} value. More than one name makes a value ambiguous.
	 */
	private final Map<String, Set<String>> namesByFoldedValue = new HashMap<>();

	private final Map<String, Pattern> caseInsensitivePatterns = new LinkedHashMap<>();

	private final @Nullable String unknownName;

	/**
	 * Creates a mapping.
	 * @param header key of the header
	 * @param rules header values by name; a name without values matches itself
	 * @param unknownName name for values without exactly one match, and for records whose
	 * headers have several names; {@code null} to use an unmapped value as the name
	 * @throws IllegalArgumentException if a value belongs to several names
	 */
	public HeaderValueMapper(String header, Map<String, Values> rules, @Nullable String unknownName) {
		this.header = header;
		this.unknownName = unknownName;
		rules.forEach((name, values) -> {
			if (values.pattern() != null) {
				this.patterns.put(name, values.pattern());
				this.caseInsensitivePatterns.put(name, Pattern.compile(values.pattern().pattern(),
						values.pattern().flags() | Pattern.CASE_INSENSITIVE));
			}
			for (String value : values.of(name)) {
				this.namesByFoldedValue.computeIfAbsent(fold(value), (same) -> new HashSet<>()).add(name);
				String other = this.namesByValue.put(value, name);
				if (other != null && !other.equals(name)) {
					throw new IllegalArgumentException(
							"value '" + value + "' belongs to both '" + other + "' and '" + name + "'");
				}
			}
		});
	}

	/** Key of the header. */
	public String header() {
		return this.header;
	}

	/**
	 * Returns the lane or zone that the headers of a record name, or {@code null} if the
	 * header is absent. Other spellings of the header's key count only if the exact key
	 * has no value.
	 */
	public @Nullable String nameIn(Headers headers) {
		String found = null;
		Header[] all = headers.toArray();
		boolean isExact = LenientHeaders.hasExactly(all, this.header);
		for (Header candidate : all) {
			if ((isExact ? candidate.key().equals(this.header) : LenientHeaders.isNamed(candidate.key(), this.header))
					&& candidate.value() != null) {
				String name = nameOf(candidate.value());
				if (found != null && !found.equals(name)) {
					return this.unknownName;
				}
				found = name;
			}
		}
		return found;
	}

	private @Nullable String nameOf(byte[] bytes) {
		if (bytes.length > MAX_BYTES) {
			return (this.unknownName != null) ? this.unknownName
					: Text.printable(new String(bytes, 0, MAX_BYTES, StandardCharsets.UTF_8));
		}
		return nameOf(new String(bytes, StandardCharsets.UTF_8));
	}

	/**
	 * Returns the one name that a value matches, or else {@code unknownName}. If that is
	 * null, as for zones, a value that matches nothing is its own name.
	 */
	private @Nullable String nameOf(String value) {
		String name = this.namesByValue.get(value);
		if (name != null) {
			return name;
		}
		try {
			Set<String> found = candidates(value);
			if (found.size() == 1) {
				return found.iterator().next();
			}
			return (this.unknownName != null || !found.isEmpty()) ? this.unknownName
					: Text.printable(LenientHeaders.bare(value));
		}
		catch (StackOverflowError ex) {
			// The value is too long for a pattern with repeated alternatives.
			return this.unknownName;
		}
	}

	private Set<String> candidates(String value) {
		Set<String> found = matches(this.patterns, value);
		if (!found.isEmpty()) {
			return found;
		}
		String plain = LenientHeaders.bare(value);
		String name = this.namesByValue.get(plain);
		found = (name != null) ? Set.of(name) : matches(this.patterns, plain);
		if (found.isEmpty()) {
			found = matches(this.caseInsensitivePatterns, plain);
			found.addAll(this.namesByFoldedValue.getOrDefault(fold(plain), Set.of()));
		}
		return found;
	}

	private static Set<String> matches(Map<String, Pattern> rules, String value) {
		Set<String> found = new HashSet<>();
		if (value.indexOf(REPLACEMENT_CHARACTER) < 0) {
			rules.forEach((name, pattern) -> {
				if (pattern.matcher(value).matches()) {
					found.add(name);
				}
			});
		}
		return found;
	}

	/**
	 * Normalizes a value, so that an enum constant such as {@code LOAD_TEST} equals
	 * {@code load-test}.
	 */
	private static String fold(String value) {
		return LenientHeaders.bare(value).toLowerCase(Locale.ROOT).replace('_', '-');
	}

	/**
	 * Header values of one name.
	 *
	 * @param exact the values
	 * @param pattern pattern for further values, or {@code null}; it must match the whole
	 * value
	 */
	public record Values(List<String> exact, @Nullable Pattern pattern) {

		List<String> of(String name) {
			return (this.exact.isEmpty() && this.pattern == null) ? List.of(name) : this.exact;
		}

	}

}
