package io.queuestarter.internal.autoconfigure.beans;

import org.springframework.beans.factory.ObjectProvider;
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
	 * Whether the application lets a whole number cut off a fraction.
	 * @param environment properties of the application
	 * @return {@code true} only if it has set that explicitly
	 */
	public static boolean allowsFractions(Environment environment) {
		return isSet("accept-float-as-int", true, environment);
	}

	/**
	 * Whether the application lets text follow the first JSON value.
	 * @param environment properties of the application
	 * @return {@code true} only if it has set that explicitly
	 */
	public static boolean allowsTrailingText(Environment environment) {
		return isSet("fail-on-trailing-tokens", false, environment);
	}

	/**
	 * Reads the properties, because a mapper does not show whether a value is its
	 * default.
	 */
	private static boolean isSet(String feature, boolean value, Environment environment) {
		return Binder.get(environment)
			.bind("spring.jackson.deserialization." + feature, Boolean.class)
			.map((set) -> set == value)
			.orElseGet(() -> false);
	}

}
