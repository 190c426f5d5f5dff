package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;

/**
 * Converts the value inside a {@code ConsumerRecord} parameter to its declared type.
 * Spring Kafka passes such a record on as the deserializer left it, so a {@code
 * ConsumerRecord<String, Trip>} would otherwise hold JSON text or bytes instead of a
 * {@code Trip}. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public final class TypedRecords {

	private final Type type;

	private final Class<?> raw;

	private final boolean hasPayload;

	private final boolean takesBatch;

	private final RecordMessageConverter messages;

	private final ElementConverter values;

	private TypedRecords(Type type, Signature signature, RecordMessageConverter messages, ElementConverter values) {
		this.type = type;
		this.raw = Signature.classOf(type);
		this.hasPayload = signature.payload() != null;
		this.takesBatch = signature.takesBatch();
		this.messages = messages;
		this.values = values;
	}

	/**
	 * Creates the conversion for a handler.
	 * @param messages reads JSON
	 * @param values converts values that are not JSON
	 * @return {@code null} if the handler has no {@code ConsumerRecord} parameter, or
	 * accepts any value in it
	 */
	public static @Nullable TypedRecords of(Signature signature, RecordMessageConverter messages,
			ElementConverter values) {
		Type type = signature.recordValue();
		return (type != null && type != Object.class) ? new TypedRecords(type, signature, messages, values) : null;
	}

	/**
	 * Replaces the record or the batch among the arguments that Spring Kafka provides.
	 */
	public void convert(@Nullable Object[] arguments, Message<?> message) {
		for (int index = 0; index < arguments.length; index++) {
			if (arguments[index] instanceof ConsumerRecord<?, ?> record) {
				arguments[index] = convert(record, message);
			}
			else if (this.takesBatch && arguments[index] instanceof List<?> batch) {
				arguments[index] = batch.stream()
					.map((record) -> convert((ConsumerRecord<?, ?>) record, message))
					.collect(Collectors.toCollection(ArrayList::new));
			}
		}
	}

	private ConsumerRecord<?, ?> convert(ConsumerRecord<?, ?> record, Message<?> message) {
		if (!ElementConverter.isNeeded(record.value(), this.raw)) {
			return record;
		}
		Object value = (this.hasPayload && this.raw.isInstance(message.getPayload())) ? message.getPayload()
				: read(record);
		return new ConsumerRecord<>(record.topic(), record.partition(), record.offset(), record.timestamp(),
				record.timestampType(), record.serializedKeySize(), record.serializedValueSize(), record.key(),
				(value instanceof KafkaNull) ? null : value, record.headers(), record.leaderEpoch());
	}

	private Object read(ConsumerRecord<?, ?> record) {
		try {
			return this.values
				.convert(PortableConverter.call(this.messages, record, null, null, this.type).getPayload(), this.raw);
		}
		catch (ConversionException ex) {
			if (this.hasPayload) {
				// A method that also has a payload parameter may want only the record's
				// headers, so the value stays unconverted.
				return record.value();
			}
			throw ex;
		}
	}

}
