package io.queuestarter.listener;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueContext;
import io.queuestarter.handler.Protobufs;

/**
 * The payload of one method. Spring Kafka takes the first parameter for it, also if that
 * is a {@link QueueContext}, and does not resolve the type variables of a base class.
 */
final class HandlerMethod implements PayloadTypes {

	private final Method method;

	private final Class<?> bean;

	/** The payload, if it is not the first parameter. */
	private final @Nullable Type later;

	/** By inferred type. */
	private final Map<Type, Type> resolved = new ConcurrentHashMap<>();

	HandlerMethod(Method method, Class<?> bean) {
		this.method = method;
		this.bean = bean;
		Class<?>[] types = method.getParameterTypes();
		boolean isLater = types.length > 1 && (types[0] == QueueContext.class || types[0] == MessageHeaders.class);
		this.later = Stream.of(method.getParameters())
			.filter((parameter) -> isLater && isObject(parameter))
			.findFirst()
			.map(Parameter::getParameterizedType)
			.orElse(null);
	}

	private static boolean isObject(Parameter parameter) {
		Class<?> type = parameter.getType();
		return parameter.getAnnotations().length == 0 && !BeanUtils.isSimpleValueType(type)
				&& !type.getName().matches("(org\\.springframework|org\\.apache\\.kafka|kotlin)\\..*")
				&& type != QueueContext.class && type != byte[].class;
	}

	@Override
	public boolean areInferred() {
		return this.later == null && this.method.getDeclaringClass().getTypeParameters().length == 0;
	}

	@Override
	public @Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		Type declared = (this.later != null) ? this.later : inferred;
		return (declared != null)
				? this.resolved.computeIfAbsent(declared, (type) -> GenericTypeResolver.resolveType(type, this.bean))
				: null;
	}

	@Override
	public boolean areBinary() {
		return IntStream.range(0, this.method.getParameterCount())
			.filter((index) -> !this.method.getParameters()[index].isAnnotationPresent(Header.class))
			.anyMatch((index) -> isBinary(ResolvableType.forMethodParameter(this.method, index, this.bean)));
	}

	private static boolean isBinary(ResolvableType type) {
		Class<?> raw = type.toClass();
		return (raw == List.class || raw == Message.class) ? isBinary(type.getGeneric(0))
				: raw == byte[].class || Protobufs.isGenerated(raw);
	}

}
