package io.queuestarter.internal.control.browse.count;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Limits the number of distinct names, such as exception classes, by which dead letters
 * are counted. The names come from record headers, so there could be any number of them.
 * After 200 names, all new names are counted as {@code (others)}. <em>Not
 * thread-safe.</em>
 */
public final class CountedNames {

	/** Replaces all names beyond the limit. The web page relies on this text. */
	static final String OTHERS = "(others)";

	static final int MAX_NAMES = 200;

	private final Map<String, String> names = new HashMap<>();

	/**
	 * Returns the name to count under: one shared instance of the given name, or
	 * {@link #OTHERS}.
	 */
	public String of(String name) {
		return (this.names.size() < MAX_NAMES && !name.equals(OTHERS))
				? this.names.computeIfAbsent(name, Function.identity()) : this.names.getOrDefault(name, OTHERS);
	}

}
