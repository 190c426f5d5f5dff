package io.queuestarter.internal.spring.listener.payload;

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
 * Wraps a message converter, so that it converts to the type that the handler takes where
 * Spring Kafka would infer another type or none. There are two {@code toMessage} methods,
 * because the signature differs between versions of Spring Kafka.
 *
 * @param types chooses the type for each record
 */
public record PayloadConverter(RecordMessageConverter converter, PayloadTypes types) implements PortableConverter {

	/** Wraps a converter, unless the inferred type is always right. */
	public static RecordMessageConverter of(RecordMessageConverter converter, PayloadTypes types) {
		return types.areInferred() ? converter : new PayloadConverter(converter, types);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type inferred) {
		return this.types
			.fitToHandler(this.converter.toMessage(record, acknowledgment, consumer, typeOf(record, inferred)), record);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type inferred) {
		return this.types.fitToHandler(
				PortableConverter.call(this.converter, record, acknowledgment, consumer, typeOf(record, inferred)),
				record);
	}

	/**
	 * For a class with {@code @KafkaHandler} methods, only the built-in converter gets
	 * the chosen type. A converter of the application has its own rules for type headers.
	 */
	private @Nullable Type typeOf(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		return (this.types instanceof ClassPayloadTypes && !(this.converter instanceof OnDemandMessageConverter))
				? inferred : this.types.of(record, inferred);
	}

	@Override
	public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
		return this.converter.fromMessage(message, topic);
	}

}
