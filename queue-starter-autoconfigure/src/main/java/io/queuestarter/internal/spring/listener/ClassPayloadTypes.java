package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.Protobufs;

/**
 * Chooses the payload type of each record for a {@code @QueueListener} class, which has
 * one {@link KafkaHandler} method for each type. Text and bytes are converted to the type
 * that the record's type header names. Only the parameter types of these methods count,
 * so no record can make the queue load another class.
 */
final class ClassPayloadTypes implements PayloadTypes {

	private final Class<?> bean;

	private final List<ResolvableType> types;

	private final boolean hasDefault;

	/** The supertype that {@link #parentOf} has found, or null. */
	private final @Nullable Class<?> parent;

	/**
	 * The type of a record without a type header; null to leave its value unconverted.
	 */
	private final @Nullable Type typeWithoutHeader;

	ClassPayloadTypes(List<Method> methods, Class<?> bean) {
		this.bean = bean;
		this.types = methods.stream().flatMap((method) -> payloadOf(method, bean).stream()).toList();
		this.hasDefault = methods.stream()
			.map((method) -> AnnotationUtils.findAnnotation(method, KafkaHandler.class))
			.anyMatch((handler) -> handler != null && handler.isDefault());
		List<ResolvableType> payloads = this.types.stream()
			.filter((type) -> type.toClass() != Object.class && type.toClass() != KafkaNull.class)
			.toList();
		this.parent = parentOf(payloads);
		this.typeWithoutHeader = (this.parent == null && payloads.size() == 1 && !this.hasDefault)
				? typeOf(payloads.get(0)) : this.parent;
	}

	/**
	 * The type of a method's payload: its first parameter that is neither a header nor a
	 * framework type such as {@code Acknowledgment}. {@code KafkaNull}, the payload of a
	 * tombstone, does count.
	 */
	private static Optional<ResolvableType> payloadOf(Method method, Class<?> bean) {
		return IntStream.range(0, method.getParameterCount())
			.filter((index) -> !method.getParameters()[index].isAnnotationPresent(Header.class)
					&& !method.getParameters()[index].isAnnotationPresent(Headers.class))
			.mapToObj((index) -> ResolvableType.forMethodParameter(method, index, bean))
			.filter((type) -> type.toClass() == KafkaNull.class || (type.toClass() != QueueContext.class
					&& !type.toClass().getName().matches("(org\\.springframework|org\\.apache\\.kafka|kotlin)\\..*")))
			.findFirst();
	}

	/**
	 * A common supertype of all payloads that has {@code @JsonTypeInfo}, so that the JSON
	 * itself names the subtype.
	 */
	private static @Nullable Class<?> parentOf(List<ResolvableType> payloads) {
		return payloads.stream()
			.limit(1)
			.flatMap((first) -> MergedAnnotations.from(first.toClass(), SearchStrategy.TYPE_HIERARCHY)
				.stream("com.fasterxml.jackson.annotation.JsonTypeInfo"))
			.map((annotation) -> (Class<?>) Objects.requireNonNull(annotation.getSource()))
			.filter((parent) -> payloads.stream().allMatch((type) -> parent.isAssignableFrom(type.toClass())))
			.findFirst()
			.orElse(null);
	}

	private Type typeOf(ResolvableType payload) {
		return GenericTypeResolver.resolveType(payload.getType(), this.bean);
	}

	@Override
	public boolean areInferred() {
		return false;
	}

	@Override
	public @Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		String name = LenientHeaders.text(record.headers(), JsonPayloads.TYPE_HEADER);
		if (name == null) {
			return this.typeWithoutHeader;
		}
		List<ResolvableType> named = matching((type) -> type.getName().equals(name));
		if (named.isEmpty()) {
			// The producer's class may be in another package.
			String simple = Names.fold(name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$')) + 1));
			named = matching((type) -> Names.fold(type.getSimpleName()).equals(simple));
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
		if (this.hasDefault || !matching((type) -> type.isInstance(message.getPayload())).isEmpty()) {
			return message;
		}
		String name = LenientHeaders.text(record.headers(), JsonPayloads.TYPE_HEADER);
		String what = (record.value() == null) ? "a tombstone" : (name != null)
				? "the type '" + Text.printable(name) + "'"
				: message.getPayload().getClass().getSimpleName() + " without the header " + JsonPayloads.TYPE_HEADER;
		throw new ConversionException("No @KafkaHandler method of " + this.bean.getSimpleName() + " takes " + what
				+ ", only " + this.types.stream().map((type) -> type.toClass().getSimpleName()).sorted().toList()
				+ ". Add a method, or one with isDefault = true", null);
	}

}
