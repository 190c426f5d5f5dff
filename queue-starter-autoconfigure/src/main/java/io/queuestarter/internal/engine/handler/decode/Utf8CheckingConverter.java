package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.nio.charset.CharacterCodingException;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;

/**
 * Refuses values that are not valid UTF-8 before one of Spring Kafka's JSON converters
 * reads them. A {@code StringDeserializer} silently replaces invalid bytes, and the
 * converter would accept the damaged text.
 *
 * @param converter the application's converter
 * @since 0.1.0
 */
public record Utf8CheckingConverter(RecordMessageConverter converter) implements PortableConverter {

	/** Adds the check to a JSON converter, and returns any other converter unchanged. */
	public static RecordMessageConverter around(RecordMessageConverter converter) {
		for (Class<?> type = converter.getClass(); type != null; type = type.getSuperclass()) {
			// Compared by name, because each version of Jackson has its own converter
			// class.
			if (type.getName().endsWith("JsonMessageConverter")) {
				return new Utf8CheckingConverter(converter);
			}
		}
		return converter;
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type type) {
		try {
			if (record instanceof TextRecord text) {
				text.utf8();
			}
		}
		catch (CharacterCodingException ex) {
			throw new ConversionException(JsonReader.NOT_UTF8, record, ex);
		}
		return PortableConverter.call(this.converter, record, acknowledgment, consumer, type);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type type) {
		return toMessage(record, (Object) acknowledgment, (Object) consumer, type);
	}

	@Override
	public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
		return this.converter.fromMessage(message, topic);
	}

}
