package io.queuestarter.internal.engine.handler.decode.fields;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.Errors;

/**
 * Caches what a mapper expects at one place in the JSON. It asks the mapper only when a
 * record has an object or array there, because types may be recursive.
 * <em>Thread-safe.</em>
 */
final class Shape {

	private static final Logger LOGGER = LoggerFactory.getLogger(Shape.class);

	/** Limits the cache, because senders choose the ids. */
	private static final int MAX_IDS = 1000;

	private final @Nullable JsonType type;

	private final Shapes shapes;

	private final Map<String, Shape> byId = new ConcurrentHashMap<>();

	/** Volatile; threads that race create equivalent parts. */
	private volatile @Nullable Parts parts;

	/**
	 * Creates a shape.
	 * @param type null if the JSON must stay as it is
	 */
	Shape(@Nullable JsonType type, Shapes shapes) {
		this.type = type;
		this.shapes = shapes;
	}

	Parts parts() {
		Parts known = this.parts;
		if (known == null) {
			try {
				known = (this.type != null) ? partsOf(this.type, false) : Parts.NONE;
			}
			catch (Exception | LinkageError ex) {
				reportUnknown(ex);
				known = Parts.NONE;
			}
			this.parts = known;
		}
		return known;
	}

	/**
	 * The properties of a root, also within a root name, if the JSON names no subtype.
	 */
	@Nullable Spellings ownProperties() {
		Shape wrapped = parts().element();
		Shape value = (wrapped != null) ? wrapped : this;
		Subtypes subtypes = value.parts().subtypes();
		return ((subtypes != null) ? subtypes.fallback() : value).parts().bean();
	}

	static void reportUnknown(Throwable error) {
		LOGGER.warn("Could not find the properties of a payload's class, so its fields need their exact names", error);
	}

	private Parts partsOf(JsonType declared, boolean hasWrapper) throws Exception {
		JsonType.TypeId id = declared.typeId();
		if (id != null) {
			List<JsonType> candidates = id.inclusion().equals(JsonType.TypeId.DEDUCED) ? declared.subtypes()
					: List.of();
			return new Parts(null, null, false, new Subtypes(declared, id, this.shapes.of(declared.defaultSubtype()),
					candidates.stream().map(this.shapes::of).toList()), hasWrapper);
		}
		JsonType delegate = declared.delegate();
		if (delegate != null) {
			return partsOf(delegate, hasWrapper || declared.isWrapper());
		}
		JsonType.Bean bean = declared.bean();
		JsonType element = declared.element();
		return new Parts((bean != null) ? new Spellings(bean, this.shapes) : null,
				(element != null) ? this.shapes.of(element) : null, declared.isMap(), null, hasWrapper);
	}

	/** The subtype with an id, or else the default one. */
	Shape subtype(Subtypes subtypes, @Nullable String id) {
		Shape shape = (id != null) ? this.byId.get(id) : subtypes.fallback();
		if (id != null && shape == null) {
			shape = resolve(subtypes, id);
			if (this.byId.size() < MAX_IDS && shape != subtypes.fallback()) {
				this.byId.put(id, shape);
			}
		}
		return (shape != null) ? shape : subtypes.fallback();
	}

	private Shape resolve(Subtypes subtypes, String id) {
		try {
			JsonType subtype = subtypes.base().subtype(id);
			return (subtype != null) ? this.shapes.of(subtype) : subtypes.fallback();
		}
		catch (Exception | LinkageError ex) {
			LOGGER.debug("The mapper has no subtype for a record's id: {}", Errors.describe(ex));
			return subtypes.fallback();
		}
	}

	/**
	 * At most one of bean, element and subtypes is present.
	 *
	 * @param element the elements of a list, or the values of a map
	 * @param hasWrapper whether a deserializer of the application sees the JSON first
	 */
	record Parts(@Nullable Spellings bean, @Nullable Shape element, boolean isMap, @Nullable Subtypes subtypes,
			boolean hasWrapper) {

		static final Parts NONE = new Parts(null, null, false, null, false);

		/** Whether the JSON here may have fields for the properties of a class. */
		boolean mayHaveProperties() {
			return isObject() || (this.element != null
					&& (this.element.parts().isObject() || this.element.parts().element != null));
		}

		private boolean isObject() {
			return this.bean != null || this.subtypes != null;
		}

	}

	/**
	 * The choices for a polymorphic type.
	 *
	 * @param fallback is read if the JSON names no known subtype
	 * @param candidates empty unless the subtype is deduced
	 */
	record Subtypes(JsonType base, JsonType.TypeId id, Shape fallback, List<Shape> candidates) {
	}

}
