package io.queuestarter.internal.spring.listener;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;

import io.queuestarter.internal.engine.handler.RecordFiltering;

/**
 * Gets the interceptors with which OpenTelemetry's Java agent traces a listener. The
 * agent instruments Spring Kafka's container, but a queue calls its handlers on worker
 * threads, so it must call these interceptors itself. Without an agent, each method
 * returns its argument. <em>Thread-safe.</em>
 */
public final class TracingAgent {

	private static final Logger LOGGER = LoggerFactory.getLogger(TracingAgent.class);

	private static final String SINGLETONS = "io.opentelemetry.javaagent.instrumentation.spring.kafka.v2_7.SpringKafkaSingletons";

	private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

	private TracingAgent() {
	}

	/**
	 * Wraps an interceptor in the agent's. A dummy container does that, because the agent
	 * wraps the result of each container's {@code getRecordInterceptor()}.
	 */
	public static @Nullable RecordInterceptor<Object, Object> aroundRecords(
			@Nullable RecordInterceptor<Object, Object> own) {
		return new UnusedContainer().wrap(own);
	}

	/**
	 * Wraps a batch interceptor in the agent's. This needs reflection on the agent's
	 * classes, because for batches the agent hooks a private method of the poll loop.
	 */
	@SuppressWarnings("unchecked")
	public static @Nullable BatchInterceptor<Object, Object> aroundBatches(
			@Nullable BatchInterceptor<Object, Object> own) {
		RecordInterceptor<Object, Object> ofAgent = aroundRecords(null);
		if (ofAgent == null) {
			return own;
		}
		try {
			Object telemetry = Class.forName(SINGLETONS, true, ofAgent.getClass().getClassLoader())
				.getMethod("telemetry")
				.invoke(null);
			return (BatchInterceptor<Object, Object>) telemetry.getClass()
				.getMethod("createBatchInterceptor", BatchInterceptor.class)
				.invoke(telemetry, own);
		}
		catch (ReflectiveOperationException | LinkageError ex) {
			if (!HAS_WARNED.getAndSet(true)) {
				LOGGER.warn("The batches of queues get no span from this version of the tracing agent: {}",
						ex.toString());
			}
			return own;
		}
	}

	/**
	 * Wraps a batch handler that calls no interceptors itself, so that each call runs in
	 * a span.
	 */
	@SuppressWarnings("unchecked")
	static BatchAcknowledgingConsumerAwareMessageListener<Object, Object> trace(
			BatchAcknowledgingConsumerAwareMessageListener<Object, Object> handler) {
		BatchInterceptor<Object, Object> agent = aroundBatches(null);
		if (agent == null) {
			return handler;
		}
		return (records, acknowledgment, untyped) -> {
			Consumer<Object, Object> consumer = (Consumer<Object, Object>) Objects.requireNonNull(untyped);
			ConsumerRecords<Object, Object> polled = RecordFiltering.asPollResult(records);
			agent.intercept(polled, consumer);
			try {
				handler.onMessage(records, acknowledgment, consumer);
			}
			catch (Throwable ex) {
				agent.failure(polled, (ex instanceof Exception failure) ? failure : new ExecutionException(ex),
						consumer);
				throw ex;
			}
			agent.success(polled, consumer);
		};
	}

	/**
	 * A container that never starts. It is a subclass because {@code
	 * getRecordInterceptor()} is protected in Spring Kafka 3.
	 */
	private static final class UnusedContainer extends ConcurrentMessageListenerContainer<Object, Object> {

		UnusedContainer() {
			super(new DefaultKafkaConsumerFactory<>(Map.of()), new ContainerProperties("unused"));
		}

		@Nullable RecordInterceptor<Object, Object> wrap(@Nullable RecordInterceptor<Object, Object> own) {
			setRecordInterceptor(own);
			return getRecordInterceptor();
		}

	}

}
