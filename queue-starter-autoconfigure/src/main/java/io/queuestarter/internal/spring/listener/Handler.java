package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.UnaryOperator;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.TaskInSlot;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.inbox.LaneInbox;

/**
 * The code that a queue or lane calls for its records: an annotated method, a dead-letter
 * listener, or an adopted listener (a plain {@code @KafkaListener} that runs as a queue).
 * {@link QueueBinding} asks these methods when it builds the chain that a worker thread
 * runs: deserializers, interceptors and filter, inbox, handler. The default methods suit
 * an annotated method.
 */
public interface Handler {

	/** Spring Kafka's listener, which resolves arguments and calls a method. */
	Object adapter();

	/** The application's methods that the adapter may call. */
	List<Method> methods();

	/**
	 * Whether the handler takes binary payloads. If so, the queue does not use a
	 * configured {@code StringDeserializer} for values, because that would damage them.
	 */
	default boolean needsBytes() {
		return false;
	}

	/** Discards records before the adapter gets them. */
	default @Nullable RecordFilterStrategy<Object, Object> filter() {
		return null;
	}

	/**
	 * Whether the handler calls the interceptors of a container itself, including those
	 * of a tracing agent. If not, the queue calls them around the handler.
	 */
	default boolean callsInterceptors() {
		return false;
	}

	/**
	 * The interceptor that runs around each record, whoever calls it.
	 * @param common the interceptor of the queue's container factory
	 */
	default @Nullable RecordInterceptor<Object, Object> interceptor(
			@Nullable RecordInterceptor<Object, Object> common) {
		return common;
	}

	/**
	 * The observer of this handler's attempts.
	 * @param common the observer that queues use by default
	 */
	default @Nullable AttemptObserver observer(@Nullable AttemptObserver common) {
		return common;
	}

	/**
	 * Whether the error handler of an adopted listener's container decides what follows a
	 * failure. If not, the queue's retry settings decide.
	 */
	default boolean decidesFailures() {
		return false;
	}

	/**
	 * The listener that a lane calls for each record.
	 * @param inbox the inbox of the lane, or {@code null} if the queue has none
	 */
	@SuppressWarnings("unchecked")
	default AcknowledgingConsumerAwareMessageListener<Object, Object> recordListener(LaneEngine lane,
			@Nullable LaneInbox inbox) {
		var listener = (AcknowledgingConsumerAwareMessageListener<Object, Object>) adapter();
		return (inbox != null) ? inbox.guard(listener) : listener;
	}

	/**
	 * The listener that a lane calls for each batch.
	 * @param inbox wraps a listener in the inbox's transaction, if the queue has an inbox
	 */
	@SuppressWarnings("unchecked")
	default BatchAcknowledgingConsumerAwareMessageListener<Object, Object> batchListener(LaneEngine lane,
			HandlerEnvironment environment,
			UnaryOperator<BatchAcknowledgingConsumerAwareMessageListener<Object, Object>> inbox) {
		return inbox.apply((BatchAcknowledgingConsumerAwareMessageListener<Object, Object>) adapter());
	}

	/** Puts the records of a batch into the order in which the handler gets them. */
	default List<TaskInSlot<Delivery>> arrange(List<TaskInSlot<Delivery>> batch) {
		return batch;
	}

	/** Wraps each consumer that joins the queue's group. */
	default Consumer<byte[], byte[]> wrap(Consumer<byte[], byte[]> consumer) {
		return consumer;
	}

	/**
	 * Whether the recoverer of an adopted listener's error handler gets the failed
	 * records, so that they are not dead-lettered. Startup then warns if the queue has a
	 * dead-letter listener.
	 */
	default boolean hasRecoverer() {
		return false;
	}

	/**
	 * The converter of an adapter that the queue has not built, or null. A dead-letter
	 * listener uses it to convert a letter as the handler converted the record.
	 */
	default @Nullable RecordMessageConverter converter() {
		return null;
	}

}
