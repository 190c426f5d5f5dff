package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.springframework.core.ResolvableType;

/**
 * Looks into the collections, maps, arrays and optionals that a handler returns, because
 * they may hold unfinished work.
 */
final class ResultContainers {

	/** A type may contain itself, as {@code Path} does. */
	private static final int MAX_TYPE_DEPTH = 5;

	private ResultContainers() {
	}

	/**
	 * The declared type of the innermost elements, or the type itself if it is no
	 * container.
	 */
	static Class<?> elementType(ResolvableType declared) {
		ResolvableType type = declared;
		for (int depth = 0; depth < MAX_TYPE_DEPTH; depth++) {
			Class<?> raw = type.toClass();
			if (type.isArray()) {
				type = type.getComponentType();
			}
			else if (Map.class.isAssignableFrom(raw)) {
				type = type.asMap().getGeneric(1);
			}
			else if (Iterable.class.isAssignableFrom(raw)) {
				type = type.as(Iterable.class).getGeneric(0);
			}
			else if (raw == Optional.class) {
				type = type.getGeneric(0);
			}
		}
		return type.toClass();
	}

	/** All objects that a value contains, at any depth, and each once. */
	static List<Object> contentsOf(Object value) {
		List<Object> found = new ArrayList<>(List.of(value));
		Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
		for (int index = 0; index < found.size(); index++) {
			for (Object element : elementsOf(found.get(index))) {
				if (element != null && seen.add(element)) {
					found.add(element);
				}
			}
		}
		return found.subList(1, found.size());
	}

	/**
	 * Only the JDK's own collections are read, because a JPA collection would be loaded.
	 */
	private static List<?> elementsOf(Object value) {
		if (value instanceof Object[] array) {
			return Arrays.asList(array);
		}
		if (value instanceof Optional<?> optional) {
			return optional.stream().toList();
		}
		if (!value.getClass().getName().startsWith("java.")) {
			return List.of();
		}
		try {
			Object elements = (value instanceof Map<?, ?> map) ? map.values() : value;
			return (elements instanceof Collection<?> collection) ? Arrays.asList(collection.toArray()) : List.of();
		}
		catch (RuntimeException ex) {
			// An unmodifiable view of a JPA collection fails without its session.
			return List.of();
		}
	}

}
