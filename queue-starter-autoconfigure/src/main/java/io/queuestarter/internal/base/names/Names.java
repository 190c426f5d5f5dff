package io.queuestarter.internal.base.names;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Compares the names of queues and lanes as they are written in different places.
 * {@code trip-billing}, {@code tripBilling} and {@code TRIP_BILLING} are the same name.
 */
public final class Names {

	private static final Pattern SEPARATORS = Pattern.compile("[^\\p{L}\\p{N}]");

	private Names() {
	}

	/**
	 * Reduces a name to what all its spellings have in common: its letters and digits, in
	 * lower case.
	 */
	public static String fold(String name) {
		return SEPARATORS.matcher(name).replaceAll("").toLowerCase(Locale.ROOT);
	}

	/**
	 * Finds the key under which a queue is configured: its exact id, or else another
	 * spelling of that id.
	 * @param keys the keys of {@code kafka-queue.listeners}
	 * @param ids ids of all queues; a key that is the exact id of one queue never
	 * configures another queue
	 */
	public static Optional<String> keyOf(String id, Collection<String> keys, Collection<String> ids) {
		return keys.contains(id) ? Optional.of(id)
				: keys.stream().filter((key) -> fold(key).equals(fold(id)) && !ids.contains(key)).findFirst();
	}

}
