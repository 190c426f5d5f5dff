package io.queuestarter.context;

import java.util.Map;

import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.context.CurrentContext;

/**
 * Adds the lane and zone headers of the current record to the records that its handler
 * sends. Traffic therefore stays in its lane and zone downstream.
 * <p>
 * Existing headers are kept. Only records sent on the handler's thread are changed.
 * <p>
 * If a queue has lanes, Spring Boot's producer factory registers this interceptor. For
 * other producers, add the class to {@code interceptor.classes}.
 *
 * @since 0.1.0
 */
public final class ContextInterceptor implements ProducerInterceptor<Object, Object> {

	/**
	 * Copies the record, because the handler may send the same object again for another
	 * lane.
	 */
	@Override
	public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
		QueueContext current = CurrentContext.get();
		if (current == null) {
			return record;
		}
		ProducerRecord<Object, Object> sent = new ProducerRecord<>(record.topic(), record.partition(),
				record.timestamp(), record.key(), record.value(), record.headers());
		current.copyTo(sent.headers());
		return sent;
	}

	@Override
	public void onAcknowledgement(@Nullable RecordMetadata metadata, @Nullable Exception exception) {
	}

	@Override
	public void close() {
	}

	@Override
	public void configure(Map<String, ?> configs) {
	}

}
