package io.queuestarter.internal.engine.handler.decode.type;

import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * What the application has configured about the types of one queue's records. Most of it
 * is in the properties of Spring's JSON deserializer.
 *
 * @param queue id of the queue
 * @param usesHeader {@code spring.json.use.type.headers}
 * @param mapping the consumer's aliases
 * @param sentMapping the producer's aliases, which the application's own records may have
 * @param trustedPackages the patterns in {@code spring.json.trusted.packages}
 * @param defaultType {@code spring.json.value.default.type}, or {@code null}
 */
public record TypeSettings(String queue, boolean usesHeader, TypeMapping mapping, TypeMapping sentMapping,
		List<String> trustedPackages, @Nullable Class<?> defaultType) {

	static final String TRUSTED_PACKAGES = "spring.json.trusted.packages";

	static final String USE_HEADERS = "spring.json.use.type.headers";

	/** Reads the properties of the queue's consumer and the application's producer. */
	public static TypeSettings of(String queue, Map<String, Object> consumer, Map<String, Object> producer) {
		TypeMapping mapping = TypeMapping.of(consumer, "queue '" + queue + "'");
		boolean isShared = Objects.equals(consumer.get(TypeMapping.PROPERTY), producer.get(TypeMapping.PROPERTY));
		return new TypeSettings(queue,
				Boolean.parseBoolean(Objects.toString(consumer.get(USE_HEADERS), "true").strip()), mapping,
				isShared ? mapping : TypeMapping.of(producer, "the producer"),
				List.of(StringUtils.tokenizeToStringArray(Objects.toString(consumer.get(TRUSTED_PACKAGES), ""), ",")),
				classOf(consumer.get("spring.json.value.default.type")));
	}

	private static @Nullable Class<?> classOf(@Nullable Object property) {
		if (property instanceof Class<?> type) {
			return type;
		}
		return (property != null) ? TypeMapping.load(property.toString().strip()) : null;
	}

}
