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

import io.queuestarter.internal.base.context.Clones;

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

	private final boolean declaresRecord;

	private final RecordMessageConverter messages;

	private final ElementConverter values;

	private TypedRecords(Type type, Signature signature, RecordMessageConverter messages, ElementConverter values) {
		this.type = type;
		this.raw = Signature.classOf(type);
		this.hasPayload = signature.payload() != null && type != Object.class;
		this.takesBatch = signature.takesBatch();
		this.declaresRecord = signature.recordValue() != null;
		this.messages = messages;
		this.values = values;
	}

	/**
	 * Creates the conversion for a handler.
	 * @param messages reads JSON
	 * @param values converts values that are not JSON
	 * @return {@code null} if the handler has no {@code ConsumerRecord} parameter, or
	 * only wants its headers
	 */
	public static @Nullable TypedRecords of(Signature signature, RecordMessageConverter messages,
			ElementConverter values) {
		Type type = signature.recordValue();
		// Spring passes the whole record to a parameter of the type Object.
		if (messages instanceof OnDemandMessageConverter && signature.takesAnyValue()
				&& (type != null || signature.payload() != null)) {
			return new TypedRecords(Object.class, signature, messages, values);
		}
		return (type != null && type != Object.class) ? new TypedRecords(type, signature, messages, values) : null;
	}

	/**
	 * Replaces the record or the batch among the arguments that Spring Kafka provides.
	 */
	public void convert(@Nullable Object[] arguments, Message<?> message) {
		// A parameter of the type Object gets the first argument.
		int count = this.declaresRecord ? arguments.length : 1;
		for (int index = 0; index < count; index++) {
			if (arguments[index] instanceof ConsumerRecord<?, ?> record) {
				arguments[index] = convert(record, message);
			}
			else if (this.takesBatch && arguments[index] instanceof List<?> batch) {
				arguments[index] = batch.stream()
					.map((record) -> (ConsumerRecord<?, ?>) record)
					.map((record) -> UnreadableElementException.naming(record, () -> convert(record, message)))
					.collect(Collectors.toCollection(ArrayList::new));
			}
		}
	}

	private ConsumerRecord<?, ?> convert(ConsumerRecord<?, ?> record, Message<?> message) {
		Object value = valueOf(record, message);
		if (value == record.value()) {
			return record;
		}
		return Clones.with(record, record.key(), (value instanceof KafkaNull) ? null : value, record.headers());
	}

	private @Nullable Object valueOf(ConsumerRecord<?, ?> record, Message<?> message) {
		if (ElementConverter.isNeeded(record.value(), this.raw)) {
			return (this.hasPayload && this.raw.isInstance(message.getPayload())) ? message.getPayload() : read(record);
		}
		// The text would fit, but the type header may name a class that fits, too.
		return (!this.hasPayload && record.value() != null && this.messages instanceof OnDemandMessageConverter builtIn)
				? builtIn.extractAndConvertValue(record, this.type) : record.value();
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
