package io.queuestarter.internal.base.repeatable;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collector;
import java.util.stream.Collectors;

/**
 * Creates unmodifiable copies that keep the order of their source. {@code Set.copyOf} and
 * {@code Map.copyOf} iterate in another order in each JVM, so a simulated test that used
 * them could not be repeated exactly.
 */
public final class OrderedCopy {

	private OrderedCopy() {
	}

	public static <T> Set<T> of(Collection<? extends T> elements) {
		return elements.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(elements));
	}

	public static <K, V> Map<K, V> of(Map<? extends K, ? extends V> entries) {
		return entries.isEmpty() ? Map.of() : Collections.unmodifiableMap(new LinkedHashMap<>(entries));
	}

	public static <T> Collector<T, ?, Set<T>> toSet() {
		return Collectors.collectingAndThen(Collectors.<T>toList(), (elements) -> of(elements));
	}

}
