package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.AbstractFilteringMessageListener;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

/**
 * The code that a queue or lane calls, as Spring Kafka has adapted it.
 *
 * @param adapter resolves arguments and calls a method
 * @param filter discards records, or {@code null}
 * @param methods the methods that it may call
 * @param types their payloads
 */
record Handler(Object adapter, @Nullable RecordFilterStrategy<Object, Object> filter, List<Method> methods,
		PayloadTypes types) {

	/**
	 * Takes the filter out of Spring Kafka's listener, which has no public getter for it.
	 * There it would run after the inbox, and change the indexes of a batch.
	 */
	@SuppressWarnings("unchecked")
	static Handler of(MessageListenerContainer container, List<Method> methods, PayloadTypes types) {
		Object listener = Objects.requireNonNull(container.getContainerProperties().getMessageListener());
		if (listener instanceof AbstractFilteringMessageListener<?, ?, ?> filtering) {
			return new Handler(filtering.getDelegate(),
					(RecordFilterStrategy<Object, Object>) new DirectFieldAccessor(filtering)
						.getPropertyValue("recordFilterStrategy"),
					methods, types);
		}
		return new Handler(listener, null, methods, types);
	}

}
