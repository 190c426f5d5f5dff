package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Type;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;

/**
 * The payloads that the handler of a queue takes.
 */
sealed interface PayloadTypes permits HandlerMethod, HandlerClass {

	/** Whether the type that Spring Kafka infers is right for every record. */
	boolean areInferred();

	/** The type to which a record is converted. */
	@Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred);

	/** Whether a payload is an array of bytes or a Protobuf message. */
	boolean areBinary();

	/** Returns the message for a method, or fails with a {@code ConversionException}. */
	default Message<?> check(Message<?> message, ConsumerRecord<?, ?> record) {
		return message;
	}

}
