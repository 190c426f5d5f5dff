package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Type;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;

import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.PortableConverter;

/**
 * Converts records to another type than the one that Spring Kafka infers.
 *
 * @param converter the converter
 * @param types the payloads of the handler
 */
record PayloadConverter(RecordMessageConverter converter, PayloadTypes types) implements PortableConverter {

	/** Returns the converter itself if the handler needs no other. */
	static RecordMessageConverter of(RecordMessageConverter converter, PayloadTypes types) {
		return types.areInferred() ? converter : new PayloadConverter(converter, types);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type inferred) {
		return this.types.check(this.converter.toMessage(record, acknowledgment, consumer, typeOf(record, inferred)),
				record);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type inferred) {
		return this.types.check(
				PortableConverter.call(this.converter, record, acknowledgment, consumer, typeOf(record, inferred)),
				record);
	}

	/** The application's own converter has its own rules for type headers. */
	private @Nullable Type typeOf(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		return (this.types instanceof HandlerClass && !(this.converter instanceof OnDemandMessageConverter)) ? inferred
				: this.types.of(record, inferred);
	}

	@Override
	public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
		return this.converter.fromMessage(message, topic);
	}

}
