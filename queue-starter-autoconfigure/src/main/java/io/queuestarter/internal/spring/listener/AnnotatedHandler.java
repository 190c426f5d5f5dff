package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.AbstractFilteringMessageListener;
import org.springframework.kafka.listener.adapter.BatchMessagingMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * The handler of a {@code @QueueListener} or {@code @QueueLaneListener}.
 *
 * @param adapter Spring Kafka's listener, which resolves arguments and calls a method
 * @param filter discards records, or {@code null}
 * @param methods the methods that the adapter may call
 * @param needsBytes whether their payloads are binary, so that a {@code
 * StringDeserializer} would damage them
 */
public record AnnotatedHandler(Object adapter, @Nullable RecordFilterStrategy<Object, Object> filter,
		List<Method> methods, boolean needsBytes) implements Handler {

	/**
	 * Takes the adapter from a container, and separates the filter from it. Inside Spring
	 * Kafka's listener, the filter would run after the inbox, and change the indexes of a
	 * batch.
	 */
	@SuppressWarnings("unchecked")
	public static Handler of(MessageListenerContainer container, List<Method> methods, boolean needsBytes) {
		Object listener = Objects.requireNonNull(container.getContainerProperties().getMessageListener());
		Object adapter = listener;
		RecordFilterStrategy<Object, Object> filter = null;
		if (listener instanceof AbstractFilteringMessageListener<?, ?, ?> filtering) {
			adapter = filtering.getDelegate();
			filter = (RecordFilterStrategy<Object, Object>) PrivateField.LISTENER_FILTER.of(filtering);
		}
		if (adapter instanceof BatchMessagingMessageListenerAdapter) {
			declareElements(adapter, methods.get(0));
		}
		return new AnnotatedHandler(adapter, filter, methods, needsBytes);
	}

	/**
	 * Tells the adapter that a list holds messages or records. Spring Kafka overlooks a
	 * parameter with an annotation such as {@code @Valid}, and would pass bare payloads.
	 */
	private static void declareElements(Object adapter, Method method) {
		for (Parameter parameter : method.getParameters()) {
			Class<?> element = ResolvableType.forType(parameter.getParameterizedType())
				.as(List.class)
				.getGeneric(0)
				.toClass();
			if (!parameter.isAnnotationPresent(Header.class)
					&& (element == Message.class || element == ConsumerRecord.class)) {
				((element == Message.class) ? PrivateField.TAKES_MESSAGES : PrivateField.TAKES_RECORDS).set(adapter,
						true);
			}
		}
	}

}
