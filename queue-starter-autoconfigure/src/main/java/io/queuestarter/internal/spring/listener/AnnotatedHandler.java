package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.AbstractFilteringMessageListener;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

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
		if (listener instanceof AbstractFilteringMessageListener<?, ?, ?> filtering) {
			return new AnnotatedHandler(filtering.getDelegate(),
					(RecordFilterStrategy<Object, Object>) PrivateField.LISTENER_FILTER.of(filtering), methods,
					needsBytes);
		}
		return new AnnotatedHandler(listener, null, methods, needsBytes);
	}

}
