package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.MessageBuilder;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.NullablePayloads;
import io.queuestarter.internal.engine.handler.decode.Protobufs;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.handler.decode.type.SentType;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;
import io.queuestarter.internal.engine.handler.decode.type.TypeRule;

/**
 * Chooses the payload type of each record for a {@code @QueueListener} class, which has
 * one {@link KafkaHandler} method for each type. The record's type header selects a
 * method, and the {@link TypeRule} then reads the record for that method's parameter.
 */
public final class ClassPayloadTypes implements PayloadTypes {

	private final Class<?> bean;

	private final List<ResolvableType> types;

	private final Supplier<TypeRule> rule;

	private final ElementConverter elements;

	private final boolean hasDefault;

	/** Whether a method gets other records as text or bytes, and may read them itself. */
	private final boolean takesText;

	/** {@code Object} if a method gets other records of any type, or else null. */
	private final @Nullable Type typeOfOthers;

	/** The supertype that {@link #parentOf} has found, or null. */
	private final @Nullable Class<?> parent;

	/**
	 * The type of a record without a type header; null to leave its value unconverted.
	 */
	private final @Nullable Type typeWithoutHeader;

	/**
	 * The methods with a nullable payload, and its class. Empty if Spring Kafka finds a
	 * method for tombstones by itself.
	 */
	private final Map<Method, Class<?>> nullable = new LinkedHashMap<>();

	public ClassPayloadTypes(List<Method> methods, Class<?> bean, Supplier<TypeRule> rule, ElementConverter elements) {
		this.bean = bean;
		this.rule = rule;
		this.elements = elements;
		this.types = methods.stream().flatMap((method) -> payloadOf(method, bean).stream()).toList();
		Optional<Signature> fallback = methods.stream()
			.filter(ClassPayloadTypes::isDefault)
			.findFirst()
			.map((method) -> new Signature(method, bean, false));
		this.hasDefault = fallback.isPresent();
		this.takesText = !matching(ClassPayloadTypes::isText).isEmpty()
				|| fallback.filter((method) -> isText(Signature.classOf(method.valueType()))).isPresent();
		this.typeOfOthers = (fallback.filter((method) -> method.payload() == Object.class || method.takesAnyValue())
			.isPresent() || (!this.hasDefault && !matching(Object.class::equals).isEmpty())) ? Object.class : null;
		List<ResolvableType> payloads = this.types.stream()
			.filter((type) -> type.toClass() != Object.class && type.toClass() != KafkaNull.class)
			.toList();
		this.parent = parentOf(payloads);
		this.typeWithoutHeader = (this.parent == null && payloads.size() == 1 && !this.hasDefault)
				? typeOf(payloads.get(0)) : this.parent;
		boolean hasTaker = !matching((type) -> type.isAssignableFrom(KafkaNull.class)).isEmpty() || methods.stream()
			.filter(ClassPayloadTypes::isDefault)
			.anyMatch((method) -> isNullable(method, bean)
					|| payloadOf(method, bean).filter((type) -> type.toClass() != Optional.class).isEmpty());
		methods.stream()
			.filter((method) -> !hasTaker && isNullable(method, bean))
			.forEach((method) -> this.nullable.put(method, payloadOf(method, bean).orElseThrow().toClass()));
	}

	private static boolean isNullable(Method method, Class<?> bean) {
		MethodParameter[] parameters = new AnnotatedMethod(method).getMethodParameters();
		return payloadIndexOf(method, bean).stream()
			.mapToObj((index) -> parameters[index])
			.anyMatch(NullablePayloads::takesTombstones);
	}

	/** Whether tombstones need a {@link TombstoneRouter}. */
	public boolean routesTombstones() {
		return !this.nullable.isEmpty();
	}

	/** Whether a nullable payload is a type variable without a bound. */
	boolean hasErasedPayload() {
		return this.nullable.keySet()
			.stream()
			.anyMatch((method) -> method.getParameterTypes()[payloadIndexOf(method, this.bean)
				.orElseThrow()] == Object.class);
	}

	Set<Method> nullableMethods() {
		return this.nullable.keySet();
	}

	/**
	 * The method for the type that a tombstone's header names, or else the only method
	 * with a nullable payload.
	 * @throws ConversionException if that does not select exactly one such method
	 */
	Method methodForTombstone(ConsumerRecord<?, ?> record) {
		String name = LenientHeaders.text(record.headers(), TypeMapping.HEADER);
		Type byClass = (name != null) ? byClass(this.rule.get().classNamedIn(record.headers())) : null;
		Class<?> named = Signature.classOf((byClass != null || name == null) ? byClass : byName(name));
		boolean isNamed = !matching(named::equals).isEmpty();
		List<Method> takers = this.nullable.keySet()
			.stream()
			.filter((method) -> !isNamed || this.nullable.get(method) == named)
			.toList();
		if (takers.size() == 1) {
			return takers.get(0);
		}
		throw new ConversionException(takers.isEmpty()
				? "The record is a tombstone, but the parameter for " + named.getSimpleName() + " is not @Nullable"
				: "The record is a tombstone, and several @KafkaHandler methods of " + this.bean.getSimpleName()
						+ " are @Nullable. Name the type in the header " + TypeMapping.HEADER
						+ ", or add a method that takes KafkaNull",
				null);
	}

	private static boolean isDefault(Method method) {
		KafkaHandler handler = AnnotationUtils.findAnnotation(method, KafkaHandler.class);
		return handler != null && handler.isDefault();
	}

	private static boolean isText(Class<?> type) {
		return type == String.class || type == CharSequence.class || type == byte[].class;
	}

	/**
	 * The type of a method's payload: its first parameter that is neither a header nor a
	 * framework type such as {@code Acknowledgment}. {@code KafkaNull}, the payload of a
	 * tombstone, does count.
	 */
	private static Optional<ResolvableType> payloadOf(Method method, Class<?> bean) {
		return payloadIndexOf(method, bean).stream()
			.mapToObj((index) -> ResolvableType.forMethodParameter(method, index, bean))
			.findFirst();
	}

	private static OptionalInt payloadIndexOf(Method method, Class<?> bean) {
		return IntStream.range(0, method.getParameterCount())
			.filter((index) -> !method.getParameters()[index].isAnnotationPresent(Header.class)
					&& !method.getParameters()[index].isAnnotationPresent(Headers.class))
			.filter((index) -> isPayload(ResolvableType.forMethodParameter(method, index, bean).toClass()))
			.findFirst();
	}

	private static boolean isPayload(Class<?> type) {
		return type == KafkaNull.class || (type != QueueContext.class
				&& !type.getName().matches("(org\\.springframework|org\\.apache\\.kafka|kotlin)\\..*"));
	}

	/**
	 * A common supertype of all payloads that has {@code @JsonTypeInfo}, so that the JSON
	 * itself names the subtype.
	 */
	private static @Nullable Class<?> parentOf(List<ResolvableType> payloads) {
		return payloads.stream()
			.limit(1)
			.flatMap((first) -> MergedAnnotations.from(first.toClass(), SearchStrategy.TYPE_HIERARCHY)
				.stream(TypeRule.JSON_TYPE_INFO))
			.map((annotation) -> (Class<?>) Objects.requireNonNull(annotation.getSource()))
			.filter((parent) -> payloads.stream().allMatch((type) -> parent.isAssignableFrom(type.toClass())))
			.findFirst()
			.orElse(null);
	}

	private Type typeOf(ResolvableType payload) {
		return Signature.resolveVariables(payload.getType(), this.bean);
	}

	@Override
	public boolean areInferred() {
		return false;
	}

	@Override
	public @Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		TypeRule current = this.rule.get();
		SentType sent = current.sentTypeOf(record);
		Type byClass = (sent != null) ? byClass(sent.known()) : null;
		if (sent != null && (byClass != null || sent.isSpecific())) {
			if (byClass == null && this.typeOfOthers == null && !this.hasDefault) {
				throw noMethodFor(typeNamed(sent.name()), "");
			}
			return (byClass != null) ? byClass : this.typeOfOthers;
		}
		Type byName = byName(LenientHeaders.text(record.headers(), TypeMapping.HEADER));
		if (byName != null) {
			return byName;
		}
		if (sent != null && sent.known() == null && this.takesText) {
			current.warnOfUnknown(sent);
		}
		return this.typeOfOthers;
	}

	/** The most specific parameter that takes a class, not counting {@code Object}. */
	private @Nullable Type byClass(@Nullable Class<?> sent) {
		if (sent == null) {
			return null;
		}
		List<ResolvableType> takers = matching((type) -> type != Object.class && type.isAssignableFrom(sent));
		if (takers.isEmpty()) {
			// An alias may name the supertype, and leave the subtype to the JSON.
			return (this.parent != null && sent.isAssignableFrom(this.parent)) ? this.parent : null;
		}
		return typeOf(takers.stream().reduce((one, other) -> one.isAssignableFrom(other) ? other : one).orElseThrow());
	}

	private @Nullable Type byName(@Nullable String name) {
		if (name == null) {
			return this.typeWithoutHeader;
		}
		List<ResolvableType> named = matching((type) -> type.getName().equals(name));
		if (named.isEmpty()) {
			named = matching((type) -> SentType.hasSimpleNameOf(name, type));
		}
		return (named.size() == 1) ? typeOf(named.get(0)) : this.parent;
	}

	private List<ResolvableType> matching(Predicate<Class<?>> condition) {
		return this.types.stream().filter((type) -> condition.test(type.toClass())).toList();
	}

	@Override
	public boolean areBinary() {
		return !matching(Protobufs::isGenerated).isEmpty();
	}

	@Override
	public Message<?> fitToHandler(Message<?> message, ConsumerRecord<?, ?> record) {
		if (this.hasDefault || (message.getPayload() instanceof KafkaNull && routesTombstones())
				|| !matching((type) -> type.isInstance(message.getPayload())).isEmpty()) {
			return message;
		}
		String name = LenientHeaders.text(record.headers(), TypeMapping.HEADER);
		Class<?> named = Signature.classOf(byName(name));
		if (BeanUtils.isSimpleValueType(named) && ElementConverter.isNeeded(message.getPayload(), named)) {
			// Spring selects the method before it converts bare text, such as a number.
			return MessageBuilder.createMessage(this.elements.convert(message.getPayload(), named),
					message.getHeaders());
		}
		if (record.value() == null) {
			throw noMethodFor("a tombstone", ", or mark a parameter as @Nullable");
		}
		throw noMethodFor(
				(name != null) ? typeNamed(name)
						: message.getPayload().getClass().getSimpleName() + " without the header " + TypeMapping.HEADER,
				"");
	}

	private static String typeNamed(String name) {
		return "the type '" + Text.printable(name) + "'";
	}

	private ConversionException noMethodFor(String what, String otherCure) {
		return new ConversionException("No @KafkaHandler method of " + this.bean.getSimpleName() + " takes " + what
				+ ", only " + this.types.stream().map((type) -> type.toClass().getSimpleName()).sorted().toList()
				+ ". Add a method, or one with isDefault = true" + otherCure, null);
	}

}
