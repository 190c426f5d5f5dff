package io.queuestarter.listener;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.Arrays;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;

import io.queuestarter.QueueContext;
import io.queuestarter.handler.PortableConverter;

/**
 * Converts records for a method whose payload follows a {@link QueueContext} or the
 * headers. Spring Kafka takes the first parameter for the payload.
 *
 * @param converter converts the records
 * @param payload type of the payload
 */
record LaterPayloadConverter(RecordMessageConverter converter, Type payload) implements PortableConverter {

	/** Returns the converter itself if the method needs no other. */
	static RecordMessageConverter of(RecordMessageConverter converter, Method method) {
		Class<?>[] types = method.getParameterTypes();
		if (types.length < 2 || (types[0] != QueueContext.class && types[0] != MessageHeaders.class)) {
			return converter;
		}
		return Arrays.stream(method.getParameters())
			.filter(LaterPayloadConverter::isObject)
			.findFirst()
			.<RecordMessageConverter>map(
					(payload) -> new LaterPayloadConverter(converter, payload.getParameterizedType()))
			.orElse(converter);
	}

	private static boolean isObject(Parameter parameter) {
		Class<?> type = parameter.getType();
		return parameter.getAnnotations().length == 0 && !BeanUtils.isSimpleValueType(type)
				&& !type.getName().startsWith("org.") && !type.getName().startsWith("kotlin.")
				&& type != QueueContext.class && type != byte[].class;
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type first) {
		return this.converter.toMessage(record, acknowledgment, consumer, this.payload);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type first) {
		return PortableConverter.call(this.converter, record, acknowledgment, consumer, this.payload);
	}

	@Override
	public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
		return this.converter.fromMessage(message, topic);
	}

}
