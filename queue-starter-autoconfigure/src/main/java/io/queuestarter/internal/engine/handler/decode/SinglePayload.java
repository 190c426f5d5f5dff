package io.queuestarter.internal.engine.handler.decode;

import java.util.Collection;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.ConversionException;

/**
 * Refuses a record that a deserializer or converter has turned into several objects, if
 * the handler takes one. Spring would pass only the first. <em>Thread-safe.</em>
 *
 * @param type the class of the handler's payload
 * @param values has the application's converters, which may take all objects
 */
public record SinglePayload(Class<?> type, ElementConverter values) {

	/** Returns null if the handler takes a batch, a container or any object. */
	public static @Nullable SinglePayload of(Signature signature, ElementConverter values) {
		Class<?> type = Signature.classOf(signature.payload());
		return (signature.takesBatch() || type == Object.class || type.isArray() || type == Optional.class
				|| Iterable.class.isAssignableFrom(type)) ? null : new SinglePayload(type, values);
	}

	void check(Object payload) {
		int count = (payload instanceof Collection<?> several) ? several.size()
				: (payload instanceof Object[] array) ? array.length : 1;
		if (count > 1 && !this.type.isInstance(payload)
				&& !this.values.converters().get().canConvert(payload.getClass(), this.type)) {
			throw new ConversionException("The value has " + count + " elements, but one " + this.type.getTypeName()
					+ " is expected. To read them all, take a List and set batch = \"false\"", null);
		}
	}

}
