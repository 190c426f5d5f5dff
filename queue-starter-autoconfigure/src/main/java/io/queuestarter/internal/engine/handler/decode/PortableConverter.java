package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Objects;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.util.ReflectionUtils;

/**
 * A converter for Spring Kafka 3 and 4, which declare {@code toMessage} with different
 * parameter types.
 */
public interface PortableConverter extends RecordMessageConverter {

	/**
	 * The method as the Spring Kafka at run time declares it.
	 */
	Method TO_MESSAGE = Objects
		.requireNonNull(BeanUtils.findDeclaredMethodWithMinimalParameters(RecordMessageConverter.class, "toMessage"));

	/**
	 * The method of Spring Kafka 3.
	 * @param record the record
	 * @param acknowledgment its acknowledgment
	 * @param consumer its consumer
	 * @param type type of the payload
	 * @return the message
	 */
	Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type type);

	/**
	 * Calls another converter.
	 * @param converter the converter
	 * @param arguments those of {@code toMessage}
	 * @return the message
	 */
	static Message<?> call(RecordMessageConverter converter, @Nullable Object... arguments) {
		return (Message<?>) Objects.requireNonNull(ReflectionUtils.invokeMethod(TO_MESSAGE, converter, arguments));
	}

}
