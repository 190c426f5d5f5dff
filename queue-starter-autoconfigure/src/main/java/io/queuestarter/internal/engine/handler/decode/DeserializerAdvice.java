package io.queuestarter.internal.engine.handler.decode;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.Text;

/**
 * Says how to configure the deserializer of keys or values. Of a record, it quotes only
 * the class name in its type header.
 *
 * @param part "key" or "value"
 * @param deserializer the class in use
 */
record DeserializerAdvice(String part, Class<?> deserializer) {

	private static final String KAFKA = "org.apache.kafka.common.serialization.";

	private static final String JACKSON_2 = "org.springframework.kafka.support.serializer.JsonDeserializer";

	private static final String JACKSON_3 = "org.springframework.kafka.support.serializer.JacksonJsonDeserializer";

	/** The number of bytes that Kafka's serializers write. */
	private static final Map<String, Integer> WIDTHS = Map.of("java.lang.Long", 8, "java.lang.Integer", 4,
			"java.lang.Short", 2, "java.lang.Double", 8, "java.lang.Float", 4);

	/** The other types for which Kafka has a deserializer. */
	private static final Set<String> SIMPLE = Set.of("java.lang.String", "java.util.UUID", "byte[]",
			"java.nio.ByteBuffer", "org.apache.kafka.common.utils.Bytes");

	private static final Pattern UNTRUSTED = Pattern.compile("(?s)The class '(.*)' is not in the trusted packages");

	private static final Pattern MISSING = Pattern
		.compile("(?s)failed to resolve class name\\. Class not found \\[(.*)]");

	/**
	 * Whether bytes look like a number from Kafka's serializer for a type, and not like
	 * text.
	 */
	static boolean isBinaryNumber(String type, byte[] bytes) {
		return bytes.length == WIDTHS.getOrDefault(type, -1) && !isText(bytes);
	}

	private static boolean isText(byte[] bytes) {
		return IntStream.range(0, bytes.length).allMatch((index) -> bytes[index] >= ' ');
	}

	/** Advice for a deserializer that has created another type than the handler takes. */
	String forType(String declared, String created, byte[] bytes) {
		return "The handler takes the " + this.part + " as " + declared + ", but " + this.deserializer.getName()
				+ " created " + created + ". " + cureFor(declared, bytes);
	}

	private String cureFor(String type, byte[] bytes) {
		if (isSpringJson()) {
			return "If that is another kind of message, give it a @KafkaHandler method, or skip it with a filter. Only if it is the same kind, "
					+ "map the sender's type with spring.json.type.mapping, or set the consumer properties spring.json.use.type.headers=false and "
					+ defaultType() + removal();
		}
		if (SIMPLE.contains(type) || isBinaryNumber(type, bytes)) {
			return setting(KAFKA + ClassUtils.getShortName(type.replace("byte[]", "ByteArray")) + "Deserializer");
		}
		if (bytes.length > 0 && bytes[0] == '{') {
			boolean hasJackson3 = Stream.of("tools.jackson.databind.ObjectMapper", JACKSON_3)
				.allMatch((name) -> ClassUtils.isPresent(name, DeserializerAdvice.class.getClassLoader()));
			return setting(hasJackson3 ? JACKSON_3 : JACKSON_2) + ". Also set the consumer property " + defaultType()
					+ "=" + type;
		}
		return (isText(bytes) ? "It was sent as text, so take it as a String, or set " : "Set ") + this.part
				+ ".deserializer in the 'properties' of @QueueListener to a class that reads the sender's format";
	}

	private String setting(String className) {
		return "Add properties = \"" + this.part + ".deserializer=" + className
				+ "\" to @QueueListener, or set spring.kafka.consumer." + this.part
				+ "-deserializer to that class for all listeners";
	}

	/** Advice for a deserializer that has thrown, if it is Spring Kafka's for JSON. */
	Optional<String> forFailure(List<Throwable> errors) {
		return errors.stream()
			.filter((error) -> isSpringJson())
			.flatMap((error) -> Stream.ofNullable(causeIn(String.valueOf(Errors.messageOf(error)))))
			.findFirst()
			.map((cause) -> "The " + this.part + " deserializer " + this.deserializer.getName() + " " + cause
					+ removal());
	}

	private @Nullable String causeIn(String message) {
		Matcher untrusted = UNTRUSTED.matcher(message);
		if (untrusted.lookingAt()) {
			return "refuses the type '" + Text.printable(untrusted.group(1))
					+ "', which is not in the trusted packages. Add its package to the consumer property spring.json.trusted.packages, or map it with spring.json.type.mapping";
		}
		Matcher missing = MISSING.matcher(message);
		if (missing.lookingAt()) {
			return "needs the class '" + Text.printable(missing.group(1))
					+ "', which is not on the classpath. Map it to your class with the consumer property spring.json.type.mapping";
		}
		if (message.startsWith("No type information") || message.startsWith("failed to convert Message content")) {
			return "finds no type information in the record's headers. Set the consumer property " + defaultType();
		}
		return message.startsWith("Can't deserialize data")
				? "finds JSON that is malformed, or does not fit the class that it has chosen. Compare the record with its type header and "
						+ defaultType()
				: null;
	}

	private String defaultType() {
		return "spring.json." + this.part + ".default.type";
	}

	private String removal() {
		return this.part.equals("key") ? ""
				: ". Or let the queue read the JSON as the method's parameter: remove spring.kafka.consumer.value-deserializer, or set properties = \"value.deserializer="
						+ KAFKA + "StringDeserializer\" on @QueueListener. Filters and interceptors then get text";
	}

	/** Compares names, because Jackson is optional. */
	private boolean isSpringJson() {
		for (Class<?> type = this.deserializer; type != null; type = type.getSuperclass()) {
			if (type.getName().equals(JACKSON_2) || type.getName().equals(JACKSON_3)) {
				return true;
			}
		}
		return false;
	}

}
