package io.queuestarter.internal.engine.handler.decode.fields;

import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Shares the shapes of one mapper, so that a recursive class has a limited number of
 * them, whatever paths its records take. <em>Thread-safe.</em>
 */
final class Shapes {

	private final Map<JsonType, Shape> byType = new ConcurrentHashMap<>();

	private final Map<Place, Shape> byPlace = new ConcurrentHashMap<>();

	Shape of(JsonType type) {
		return this.byType.computeIfAbsent(type, (same) -> new Shape(type, this));
	}

	/**
	 * The shape of a property's value. Its deserializer cannot be the key, because
	 * Jackson creates a new one whenever it unwraps a class.
	 */
	Shape of(JsonType.Bean bean, JsonType.Property property) {
		return this.byPlace.computeIfAbsent(new Place(bean.type(), property.name(), property.type().type()),
				(same) -> new Shape(property.type(), this));
	}

	private record Place(Class<?> bean, String property, Type type) {
	}

}
