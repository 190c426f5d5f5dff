package io.queuestarter.internal.engine.handler.decode.fields;

import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.converter.ConversionException;

/**
 * Prepares JSON for one mapper, so that it reads {@code payment_id} into a property
 * {@code paymentId} that would otherwise stay unset. It changes the bytes, because the
 * mapper belongs to the application, and Jackson has no hook that sees each unknown
 * field. <em>Thread-safe.</em>
 */
public final class FieldNames {

	private static final Logger LOGGER = LoggerFactory.getLogger(FieldNames.class);

	private final Object mapper;

	private final Map<Type, Shape> roots = new ConcurrentHashMap<>();

	private final Shapes shapes = new Shapes();

	/**
	 * Creates the names of a mapper, which does not change.
	 * @param mapper an {@code ObjectMapper} of Jackson 2 or 3
	 */
	public FieldNames(Object mapper) {
		this.mapper = mapper;
	}

	/**
	 * Renames the misnamed fields of a key or value.
	 * @param part "key" or "value"
	 * @param keepsOriginals whether a misnamed field also stays under its own name
	 * @return the same array if no field is misnamed
	 * @throws ConversionException if it is not certain which field a property should get,
	 * or if the mapper would drop the content of an envelope
	 */
	public byte[] correct(String part, byte[] json, Type type, boolean keepsOriginals) {
		FieldWalk walk = new FieldWalk(json, rootOf(type), keepsOriginals);
		if (walk.conflict() != null) {
			throw new ConversionException("The " + part + " does not fit " + walk.conflict(), null);
		}
		if (walk.envelope() != null) {
			throw new ConversionException("The " + part + " does not fit " + walk.envelope(), null);
		}
		return walk.result();
	}

	/**
	 * Whether a class takes a field as one of any name, as with {@code @JsonAnySetter},
	 * and not as a property.
	 */
	public boolean takesAsKey(Class<?> type, String name) {
		Spellings bean = rootOf(type).ownProperties();
		return bean != null && bean.bean().takesAnyField() && bean.taking(name) == null;
	}

	private Shape rootOf(Type type) {
		Shape root = this.roots.get(type);
		if (root == null) {
			root = new Shape(describe(type), this.shapes);
			this.roots.put(type, root);
		}
		return root;
	}

	private @Nullable JsonType describe(Type type) {
		try {
			// Compares names, because each version of Jackson is optional.
			for (Class<?> each = this.mapper.getClass(); each != null; each = each.getSuperclass()) {
				if (each.getName().equals("tools.jackson.databind.ObjectMapper")) {
					return Jackson3Type.of(this.mapper, type);
				}
			}
			return Jackson2Type.of(this.mapper, type);
		}
		catch (Exception ex) {
			// The mapper fails next, and a converter of the application may take over.
			LOGGER.debug("The mapper cannot read {}", type.getTypeName(), ex);
			return null;
		}
		catch (LinkageError ex) {
			Shape.reportUnknown(ex);
			return null;
		}
	}

}
