package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.TaskInSlot;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.listener.ApplicationFactory;
import io.queuestarter.internal.spring.listener.Handler;

/**
 * The handler of an adopted listener: Spring Kafka's adapter, with what its container did
 * around each call.
 *
 * @param plain the listener
 * @param watched its adapter
 * @param rule follows its error handler; {@code null} for the queue's rule
 */
record AdoptedHandler(PlainListener plain, WatchedAdapter watched, @Nullable ErrorHandlerRule rule) implements Handler {

	@Override
	public Object adapter() {
		return this.plain.adapter();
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
	public AcknowledgingConsumerAwareMessageListener<Object, Object> records(LaneEngine lane,
			UnaryOperator<AcknowledgingConsumerAwareMessageListener<Object, Object>> inbox) {
		return new RecordCalls(this.plain, this.watched, this.rule, lane, inbox);
	}

	@Override
	public BatchAcknowledgingConsumerAwareMessageListener<Object, Object> batches(LaneEngine lane,
			UnaryOperator<BatchAcknowledgingConsumerAwareMessageListener<Object, Object>> inbox) {
		BatchCalls calls = new BatchCalls(this.plain, this.watched, lane);
		BatchAcknowledgingConsumerAwareMessageListener<Object, Object> guarded = inbox.apply(calls);
		boolean isAtomic = lane.settings().inbox() != null || this.plain.definition().hasAnyTransaction();
		return calls.withThreadState(
				(this.rule != null) ? new BatchErrorHandling(guarded, this.rule, lane, isAtomic) : guarded);
	}

	/**
	 * As in a poll. An index then means the same in a list and in
	 * {@code ConsumerRecords}.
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
		return this.rule != null && this.rule.hasRecoverer();
	}

	@Override
	public @Nullable RecordMessageConverter converter() {
		return (this.plain.registration().factory() instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory)
				? new ApplicationFactory(this.plain.id(), factory).converter(this.plain.takesBatch()) : null;
	}

}
