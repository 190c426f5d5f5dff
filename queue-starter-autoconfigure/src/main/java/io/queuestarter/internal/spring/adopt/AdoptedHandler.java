package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.TaskInSlot;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.inbox.LaneInbox;
import io.queuestarter.internal.spring.listener.Handler;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.observe.ListenerObservers;

/**
 * The handler of an adopted listener, a {@code @KafkaListener} that runs as a queue. It
 * calls Spring Kafka's adapter, and does what the listener's container would do around
 * each call, such as interceptors and error handling.
 *
 * @param plain the listener with its original container
 * @param adapter Spring Kafka's adapter, which calls the method
 * @param watched that adapter with wrappers that report filtered records and swallowed
 * failures
 * @param rule applies the listener's error handler; {@code null} if the queue's retry
 * settings apply instead
 * @param ownObserver observes the calls, or {@code null}
 * @param decorators the task decorators of the listener's executor
 * @param calls tracks the running calls
 */
record AdoptedHandler(PlainListener plain, Object adapter, WatchedAdapter watched, @Nullable ErrorHandlerRule rule,
		@Nullable AttemptObserver ownObserver, ExecutorDecorators decorators, RunningCalls calls) implements Handler {

	/** Creates a handler for the settings that the listener's container has now. */
	static AdoptedHandler of(PlainListener plain, boolean followsErrorHandler, BeanFactory beans) {
		ReplyTemplate.install(plain.adapter(), plain.registration());
		WatchedAdapter watched = WatchedAdapter.of(plain.adapter());
		AttemptObserver observer = new ListenerObservers(beans).of(plain.properties());
		if (observer != null) {
			observer.prepare(watched.listener());
		}
		return new AdoptedHandler(plain, plain.adapter(), watched,
				followsErrorHandler ? new ErrorHandlerRule(plain) : null, observer,
				ExecutorDecorators.of(plain.properties().getListenerTaskExecutor()), new RunningCalls());
	}

	@Override
	public boolean callsInterceptors() {
		return true;
	}

	@Override
	@SuppressWarnings("unchecked")
	public @Nullable RecordInterceptor<Object, Object> interceptor(@Nullable RecordInterceptor<Object, Object> common) {
		return (this.plain.interceptor() instanceof RecordInterceptor<?, ?> own)
				? (RecordInterceptor<Object, Object>) own : null;
	}

	@Override
	public @Nullable AttemptObserver observer(@Nullable AttemptObserver common) {
		return this.ownObserver;
	}

	@Override
	public List<Method> methods() {
		return this.plain.registration().methods();
	}

	@Override
	public boolean decidesFailures() {
		return this.rule != null;
	}

	@Override
	public AcknowledgingConsumerAwareMessageListener<Object, Object> recordListener(LaneEngine lane,
			@Nullable LaneInbox inbox) {
		return new RecordCalls(this, lane, inbox);
	}

	@Override
	public BatchAcknowledgingConsumerAwareMessageListener<Object, Object> batchListener(LaneEngine lane,
			HandlerEnvironment environment,
			UnaryOperator<BatchAcknowledgingConsumerAwareMessageListener<Object, Object>> inbox) {
		BatchCalls batches = new BatchCalls(this, lane, environment);
		BatchAcknowledgingConsumerAwareMessageListener<Object, Object> guarded = inbox.apply(batches);
		boolean isAtomic = lane.settings().inbox() != null || this.plain.definition().hasAnyTransaction();
		return batches.withThreadState(
				(this.rule != null) ? new BatchErrorHandling(guarded, this.rule, lane, isAtomic) : guarded);
	}

	/**
	 * Groups the records by partition, as a poll does. An index then means the same
	 * record in a list and in {@code ConsumerRecords}.
	 */
	@Override
	public List<TaskInSlot<Delivery>> arrange(List<TaskInSlot<Delivery>> batch) {
		return batch.stream()
			.collect(Collectors.groupingBy((taken) -> taken.task().source(), LinkedHashMap::new, Collectors.toList()))
			.values()
			.stream()
			.flatMap(List::stream)
			.toList();
	}

	@Override
	public boolean hasRecoverer() {
		return this.rule != null && this.rule.settings().hasRecoverer();
	}

	@Override
	public @Nullable RecordMessageConverter converter() {
		return (this.plain.registration()
			.ownFactory() instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory)
					? new ApplicationFactory(this.plain.id(), factory).converter(this.plain.takesBatch()) : null;
	}

}
