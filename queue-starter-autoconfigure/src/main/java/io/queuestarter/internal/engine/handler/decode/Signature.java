package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.Payload;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;

/**
 * Finds the type to which the values of records must be converted for a handler method.
 * Spring Kafka's own inference fails for wildcards, type variables, {@code @Valid} and a
 * leading {@link QueueContext} parameter.
 *
 * @param method the handler
 * @param bean class of its bean, which binds the type variables of a base class
 * @param takesBatch whether a {@code List} parameter has one element for each record
 * @since 0.1.0
 */
public record Signature(Method method, Class<?> bean, boolean takesBatch) {

	/** Classes of the frameworks, which are never a payload. */
	private static final Pattern INFRASTRUCTURE = Pattern
		.compile("(org\\.springframework\\.(kafka|messaging)|org\\.apache\\.kafka\\.clients|kotlin\\.coroutines)\\..*");

	/**
	 * The annotations that a payload parameter may have. Any other annotation may belong
	 * to an argument resolver of the application.
	 */
	private static final Pattern PAYLOAD_ANNOTATIONS = Pattern
		.compile("jakarta\\.validation\\..*|.*[.$](Valid\\w*|Nullable|No[nt][Nn]ull)");

	/**
	 * Type of one payload, also within a {@code Message} or a batch.
	 * @return {@code null} if the method takes none
	 */
	public @Nullable Type payload() {
		return parameters().filter((parameter) -> rank(parameter) >= 0)
			.sorted(Comparator.comparingInt(this::rank))
			.flatMap((parameter) -> Stream.ofNullable(payloadIn(typePerRecord(parameter))))
			.findFirst()
			.orElse(null);
	}

	/**
	 * Type of the value of a {@code ConsumerRecord} parameter, also within a batch.
	 * @return {@code null} if the method takes none
	 */
	public @Nullable Type recordValue() {
		return parameters().map(this::typePerRecord)
			.filter((type) -> classOf(type) == ConsumerRecord.class)
			.map((type) -> argument(type, 1))
			.findFirst()
			.orElse(null);
	}

	/**
	 * The type of the payload, or else of a record's value; {@code Object} if the method
	 * declares none.
	 */
	public Type valueType() {
		Type payload = payload();
		return (payload != null) ? payload : Objects.requireNonNullElse(recordValue(), Object.class);
	}

	/**
	 * Whether the method gets the value, but none of its parameters declares a type for
	 * it.
	 */
	public boolean takesAnyValue() {
		List<Type> values = parameters()
			.filter((parameter) -> !parameter.hasParameterAnnotation(Header.class)
					&& !parameter.hasParameterAnnotation(Headers.class))
			.flatMap((parameter) -> Stream.ofNullable(valueIn(typePerRecord(parameter))))
			.toList();
		return !values.isEmpty() && values.stream().allMatch((type) -> type == Object.class);
	}

	/**
	 * Whether a parameter gets the value, as a payload or inside a message or record.
	 */
	public boolean getsValue(MethodParameter parameter) {
		return rank(parameter) >= 0
				&& (parameter.getParameterType() == ConsumerRecords.class || valueIn(typePerRecord(parameter)) != null);
	}

	/** Whether a parameter is a {@code Message<T>} of a generic base class. */
	public boolean takesMessageOfVariable() {
		return Stream.of(this.method.getGenericParameterTypes())
			.anyMatch((type) -> classOf(type) == Message.class && type instanceof ParameterizedType generic
					&& generic.getActualTypeArguments()[0] instanceof TypeVariable);
	}

	private @Nullable Type valueIn(Type type) {
		if (classOf(type) == ConsumerRecord.class) {
			return argument(type, 1);
		}
		return (classOf(type) == Message.class) ? argument(type, 0) : payloadIn(type);
	}

	/**
	 * Whether the method needs the bytes of a value, whatever annotations its parameter
	 * has.
	 * @return {@code true} for an array of bytes or a Protobuf message
	 */
	public boolean isBinary() {
		Stream<Type> payloads = parameters().filter((parameter) -> !parameter.hasParameterAnnotation(Header.class))
			.flatMap((parameter) -> Stream.ofNullable(payloadIn(typePerRecord(parameter))));
		return payloads.anyMatch(Signature::isBinaryType) || (payload() == null && isBinaryType(recordValue()));
	}

	private static boolean isBinaryType(@Nullable Type type) {
		return classOf(type) == byte[].class || Protobufs.isGenerated(classOf(type));
	}

	/**
	 * The method's parameters, including the annotations that an interface declares for
	 * them.
	 */
	private Stream<MethodParameter> parameters() {
		return Stream.of(new AnnotatedMethod(this.method).getMethodParameters());
	}

	/**
	 * Ranks a candidate for the payload: 0 for {@code @Payload} or the list of a batch, 1
	 * without annotations, and 2 with only validation or nullness annotations. The lowest
	 * rank wins; -1 means that the parameter is no payload.
	 */
	private int rank(MethodParameter parameter) {
		if (parameter.hasParameterAnnotation(Payload.class) || (this.takesBatch
				&& parameter.getParameterType() == List.class && !parameter.hasParameterAnnotation(Header.class))) {
			return 0;
		}
		if (!parameter.hasParameterAnnotations()) {
			return 1;
		}
		return Stream.of(parameter.getParameterAnnotations())
			.allMatch((annotation) -> PAYLOAD_ANNOTATIONS.matcher(annotation.annotationType().getName()).matches()) ? 2
					: -1;
	}

	private Type typePerRecord(MethodParameter parameter) {
		Type type = resolve(parameter.getGenericParameterType());
		return (this.takesBatch && classOf(type) == List.class) ? argument(type, 0) : type;
	}

	private @Nullable Type payloadIn(Type type) {
		Class<?> raw = classOf(type);
		if (raw == Message.class) {
			return (argument(type, 0) != Object.class) ? argument(type, 0) : null;
		}
		return (raw == QueueContext.class || raw == QueueDeadLetter.class
				|| INFRASTRUCTURE.matcher(raw.getName()).matches()) ? null : type;
	}

	private Type argument(Type type, int index) {
		return (type instanceof ParameterizedType generic) ? resolve(generic.getActualTypeArguments()[index])
				: Object.class;
	}

	/**
	 * Resolves type variables and wildcards. Wildcards are common, because Kotlin
	 * compiles {@code List<Event>} to {@code List<? extends Event>}.
	 */
	private Type resolve(Type type) {
		if (type instanceof WildcardType wildcard) {
			return resolve(wildcard.getUpperBounds()[0]);
		}
		Type bound = resolveVariables(type, this.bean);
		return (bound instanceof TypeVariable<?> variable) ? variable.getBounds()[0] : bound;
	}

	/**
	 * Replaces type variables by their types in a class. A variable is looked up first,
	 * because Spring 6 would reduce a {@code T} of {@code Map<String, Trip>} to
	 * {@code Map}.
	 */
	public static Type resolveVariables(Type type, Class<?> bean) {
		Type bound = (type instanceof TypeVariable<?>) ? GenericTypeResolver.getTypeVariableMap(bean).get(type) : null;
		return GenericTypeResolver.resolveType((bound instanceof ParameterizedType) ? bound : type, bean);
	}

	/** The raw class of a type, or {@code Object} if it is unknown. */
	public static Class<?> classOf(@Nullable Type type) {
		return ResolvableType.forType(type).toClass();
	}

}
