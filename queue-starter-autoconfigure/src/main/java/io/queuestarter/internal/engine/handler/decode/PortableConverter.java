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
 * A message converter that works with both Spring Kafka 3 and 4. They declare {@code
 * toMessage} with different parameter types, so an implementation has both methods, and
 * calls other converters by reflection.
 */
public interface PortableConverter extends RecordMessageConverter {

	/** {@code toMessage} as the Spring Kafka version on the classpath declares it. */
	Method TO_MESSAGE = Objects
		.requireNonNull(BeanUtils.findDeclaredMethodWithMinimalParameters(RecordMessageConverter.class, "toMessage"));

	/** The method of Spring Kafka 3. */
	Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type type);

	/** Calls {@code toMessage} of any converter, in either version of Spring Kafka. */
	static Message<?> call(RecordMessageConverter converter, @Nullable Object... arguments) {
		return (Message<?>) Objects.requireNonNull(ReflectionUtils.invokeMethod(TO_MESSAGE, converter, arguments));
	}

}
