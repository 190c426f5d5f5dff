package io.queuestarter.internal.autoconfigure.beans;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Finds the application's mapper and feature settings, for both Jackson 2 (Spring Boot 3)
 * and Jackson 3 (Spring Boot 4).
 */
public final class JacksonSettings {

	private JacksonSettings() {
	}

	/**
	 * The mapper for payloads.
	 * @param <T> type of the mapper
	 * @param mappers beans of that type
	 * @return the only or the primary one
	 */
	public static <T> T mapper(ObjectProvider<T> mappers) {
		return ApplicationLookup.required(mappers, "Queues need one of Jackson's mappers to read JSON");
	}

	/**
	 * Whether the application sets a feature explicitly. It reads the properties, because
	 * a mapper does not show whether a value is its default.
	 * @param feature a {@code DeserializationFeature}
	 * @param environment properties of the application
	 * @return {@code true} if {@code spring.jackson.deserialization} has the feature
	 */
	public static boolean isSet(Enum<?> feature, Environment environment) {
		return Binder.get(environment)
			.bind("spring.jackson.deserialization", Bindable.mapOf(feature.getDeclaringClass(), Boolean.class))
			.map((features) -> features.containsKey(feature))
			.orElseGet(() -> false);
	}

}
