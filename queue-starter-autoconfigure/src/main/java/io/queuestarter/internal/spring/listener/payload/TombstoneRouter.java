package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.kafka.listener.adapter.ConsumerRecordMetadata;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ClassUtils;

/**
 * Passes a tombstone to the {@code @KafkaHandler} method with a nullable payload. Spring
 * Kafka selects a method by the class of the payload, and a tombstone has none. So this
 * class poses as a further method, which takes {@link KafkaNull}. <em>Thread-safe.</em>
 */
public final class TombstoneRouter extends InvocableHandlerMethod {

	private static final Method SIGNATURE = ClassUtils.getMethod(Tombstones.class, "take", KafkaNull.class,
			ConsumerRecordMetadata.class);

	private final ClassPayloadTypes types;

	private final Map<Method, InvocableHandlerMethod> handlers;

	private TombstoneRouter(ClassPayloadTypes types, Map<Method, InvocableHandlerMethod> handlers) {
		super((Tombstones) (payload, metadata) -> {
			throw new IllegalStateException("Only its signature is used");
		}, SIGNATURE);
		this.types = types;
		this.handlers = handlers;
	}

	/**
	 * Adds a router to an endpoint, and returns the factory that the endpoint must use.
	 */
	public static MessageHandlerMethodFactory addTo(MultiMethodKafkaListenerEndpoint<?, ?> endpoint,
			ClassPayloadTypes types, MessageHandlerMethodFactory factory) {
		// Spring Kafka itself chooses a method whose generic payload is erased to Object.
		if (types.hasErasedPayload()) {
			return factory;
		}
		endpoint.setMethods(Stream.concat(endpoint.getMethods().stream(), Stream.of(SIGNATURE)).distinct().toList());
		return (bean, method) -> method.equals(SIGNATURE) ? new TombstoneRouter(types, handlersOf(bean, types, factory))
				: factory.createInvocableHandlerMethod(bean, method);
	}

	private static Map<Method, InvocableHandlerMethod> handlersOf(Object bean, ClassPayloadTypes types,
			MessageHandlerMethodFactory factory) {
		return types.nullableMethods()
			.stream()
			.collect(Collectors.toMap(Function.identity(), (method) -> factory.createInvocableHandlerMethod(bean,
					AopUtils.selectInvocableMethod(method, bean.getClass()))));
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		ConsumerRecord<?, ?> record = (ConsumerRecord<?, ?>) Stream.of(providedArgs)
			.filter(ConsumerRecord.class::isInstance)
			.findFirst()
			.orElseThrow();
		return Objects.requireNonNull(this.handlers.get(this.types.methodForTombstone(record)))
			.invoke(message, providedArgs);
	}

	/**
	 * With its second parameter, Spring Kafka provides metadata for any chosen method.
	 */
	interface Tombstones {

		void take(KafkaNull payload, ConsumerRecordMetadata metadata);

	}

}
