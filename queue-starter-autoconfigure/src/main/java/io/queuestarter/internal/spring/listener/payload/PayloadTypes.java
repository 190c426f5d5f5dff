package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.Type;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;

/**
 * Chooses the type to which a record is converted for a queue's handler, which is one
 * method or a class with {@code @KafkaHandler} methods.
 */
public sealed interface PayloadTypes permits MethodPayloadTypes, ClassPayloadTypes {

	/**
	 * Whether the type that Spring Kafka infers is right for every record. If not,
	 * {@link PayloadConverter} asks this object for each record.
	 */
	boolean areInferred();

	/**
	 * The type to which a record is converted, or null to give the converter no type.
	 * @param inferred the type that Spring Kafka has inferred
	 */
	@Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred);

	/**
	 * Whether a payload is an array of bytes or a Protobuf message, which a {@code
	 * StringDeserializer} would damage.
	 */
	boolean areBinary();

	/**
	 * Returns the converted message in a form that a method takes, or fails with a {@code
	 * ConversionException}.
	 */
	Message<?> fitToHandler(Message<?> message, ConsumerRecord<?, ?> record);

}
