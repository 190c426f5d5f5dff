package io.queuestarter.internal.control.browse;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Limits the distinct names under which dead letters are counted, because their writers
 * choose them. <em>Not thread-safe.</em>
 */
public final class CountedNames {

	/** Stands for all further names. The page knows it, too. */
	static final String OTHERS = "(others)";

	static final int MOST = 200;

	private final Map<String, String> names = new HashMap<>();

	/**
	 * Chooses the name to count under.
	 * @param name an exception, reason or topic
	 * @return an equal text that all counts share, or the one for all others
	 */
	public String of(String name) {
		return (this.names.size() < MOST && !name.equals(OTHERS))
				? this.names.computeIfAbsent(name, Function.identity()) : this.names.getOrDefault(name, OTHERS);
	}

}
