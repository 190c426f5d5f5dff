package io.queuestarter.internal.spring.adopt;

import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.KafkaConsumerBackoffManager;
import org.springframework.kafka.listener.KafkaListenerErrorHandler;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AbstractFilteringMessageListener;
import org.springframework.kafka.listener.adapter.BatchMessagingMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.BatchToRecordAdapter;
import org.springframework.kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.Message;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;

/**
 * Spring Kafka's adapter of a {@code @KafkaListener} that runs as a queue, with a wrapper
 * around each part that can drop a record or swallow a failure: filter, advice chain,
 * {@code errorHandler} and {@code BatchToRecordAdapter}. Otherwise the queue would report
 * such records as processed. The wrappers only report to the thread's
 * {@link WatchedCall}, and change no behaviour.
 *
 * @param listener the adapter to call
 * @param hasFilter whether a filter reports the records that pass
 */
record WatchedAdapter(Object listener, boolean hasFilter) {

	/**
	 * Wraps the annotation's {@code errorHandler}. Call it before the endpoint creates
	 * its adapter.
	 */
	static void watchErrorHandler(MethodKafkaListenerEndpoint<?, ?> endpoint) {
		if (PrivateField.LISTENER_ERROR_HANDLER.of(endpoint) instanceof KafkaListenerErrorHandler handler) {
			endpoint.setErrorHandler(new WatchedErrorHandler(handler));
		}
	}

	/**
	 * Rebuilds the layers of an adapter with wrappers. The original adapter keeps working
	 * as before.
	 */
	static WatchedAdapter of(Object adapter) {
		Object target = AopProxyUtils.getSingletonTarget(adapter);
		// The adapter is the proxy of the container's advice chain.
		if (target != null && adapter instanceof Advised advised && !advised.isFrozen()) {
			WatchedAdapter inner = of(target);
			ProxyFactory proxy = new ProxyFactory(inner.listener);
			proxy.addAdvisors(advised.getAdvisors());
			proxy.addAdvice((MethodInterceptor) WatchedAdapter::proceed);
			return new WatchedAdapter(proxy.getProxy(adapter.getClass().getClassLoader()), inner.hasFilter);
		}
		if (adapter.getClass() == KafkaBackoffAwareMessageListenerAdapter.class) {
			return ofRetryTopics((KafkaBackoffAwareMessageListenerAdapter<?, ?>) adapter);
		}
		watchBatchToRecord(adapter);
		return new WatchedAdapter(WatchedFilter.wrapFilterOf(adapter),
				adapter instanceof AbstractFilteringMessageListener);
	}

	private static WatchedAdapter ofRetryTopics(KafkaBackoffAwareMessageListenerAdapter<?, ?> adapter) {
		WatchedAdapter inner = of(adapter.getDelegate());
		return new WatchedAdapter(withBackOffOf(adapter, (MessageListener<?, ?>) inner.listener), inner.hasFilter);
	}

	/**
	 * Copies an adapter that holds records back until they are due, for another listener.
	 */
	static MessageListener<?, ?> withBackOffOf(KafkaBackoffAwareMessageListenerAdapter<?, ?> adapter,
			MessageListener<?, ?> listener) {
		return new KafkaBackoffAwareMessageListenerAdapter<>(listener,
				(KafkaConsumerBackoffManager) PrivateField.BACK_OFF_MANAGER.required(adapter),
				(String) PrivateField.BACK_OFF_LISTENER.required(adapter),
				(String) PrivateField.BACK_OFF_HEADER.required(adapter),
				(Clock) PrivateField.BACK_OFF_CLOCK.required(adapter));
	}

	/**
	 * Notes the listener's failure before the container's advice chain can retry or
	 * recover it.
	 */
	private static @Nullable Object proceed(MethodInvocation invocation) throws Throwable {
		Optional<WatchedCall> current = WatchedCall.current();
		current.ifPresent((call) -> call.failed(null));
		try {
			return invocation.proceed();
		}
		catch (Throwable ex) {
			current.ifPresent((call) -> call.failed(ex));
			throw ex;
		}
	}

	@SuppressWarnings("unchecked")
	private static void watchBatchToRecord(Object adapter) {
		if (adapter instanceof DelegatingMessageListener<?> outer) {
			watchBatchToRecord(outer.getDelegate());
		}
		else if (adapter instanceof BatchMessagingMessageListenerAdapter
				&& PrivateField.BATCH_TO_RECORD.of(adapter) instanceof BatchToRecordAdapter<?, ?> own
				&& !isWatched(own)) {
			((BatchMessagingMessageListenerAdapter<Object, Object>) adapter)
				.setBatchToRecordAdapter(watched((BatchToRecordAdapter<Object, Object>) own));
		}
	}

	private static boolean isWatched(BatchToRecordAdapter<?, ?> adapter) {
		return adapter.getClass().getNestHost() == WatchedAdapter.class;
	}

	/**
	 * Notes the failure of each record of a batch separately. The records for which the
	 * application's adapter never calls the listener count as filtered.
	 */
	private static BatchToRecordAdapter<Object, Object> watched(BatchToRecordAdapter<Object, Object> own) {
		return (messages, records, acknowledgment, consumer, callback) -> {
			WatchedCall call = WatchedCall.current().orElse(null);
			if (call == null) {
				own.adapt(messages, records, acknowledgment, consumer, callback);
				return;
			}
			Set<ConsumerRecord<Object, Object>> called = ConcurrentHashMap.newKeySet();
			own.adapt(messages, records, acknowledgment, consumer, (record, manual, client, message) -> {
				called.add(record);
				call.runFor(record, () -> callback.invoke(record, manual, client, message));
			});
			call.passed(List.copyOf(called));
		};
	}

	private record WatchedErrorHandler(KafkaListenerErrorHandler delegate) implements KafkaListenerErrorHandler {

		@Override
		public Object handleError(Message<?> message, ListenerExecutionFailedException error) {
			return this.delegate.handleError(message, error);
		}

		/** Only this overload reports, because the adapter calls no other. */
		@Override
		public @Nullable Object handleError(Message<?> message, ListenerExecutionFailedException error,
				@Nullable Consumer<?, ?> consumer, @Nullable Acknowledgment acknowledgment) {
			if (error.getCause() instanceof AttemptEndedException) {
				throw error;
			}
			WatchedCall.current().ifPresent((call) -> call.failed(error));
			return this.delegate.handleError(message, error, consumer, acknowledgment);
		}

	}

}
