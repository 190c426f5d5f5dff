package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionService;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.MessageHeaders;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.engine.handler.decode.type.TypeRule;

/**
 * Reads text or bytes as JSON or Protobuf of one type. <em>Thread-safe.</em>
 *
 * @param json reads JSON; {@code null} if the application has no JSON mapper
 * @param converters the application's converters
 */
record ValueReader(@Nullable JsonPayloads json, Supplier<ConversionService> converters) implements TypeRule.Reader {

	@Override
	public Object read(ConsumerRecord<?, ?> record, Type type, boolean isSentType) {
		Object value = record.value();
		Class<?> raw = (type instanceof ParameterizedType parameterized) ? (Class<?>) parameterized.getRawType()
				: (type instanceof Class<?> plain) ? plain : Object.class;
		// The context and the headers are no payloads.
		if (raw == QueueContext.class || raw == MessageHeaders.class
				|| (!isSentType && (raw.isInstance(value) || raw == byte[].class))) {
			return value;
		}
		if (value instanceof byte[] bytes && Protobufs.isGenerated(raw)) {
			return fromProtobuf(bytes, raw, record);
		}
		if (isSentType && value instanceof String text && !text.stripLeading().startsWith("{")
				&& Protobufs.isGenerated(raw)) {
			throw new ConversionException(
					"The record's type is " + raw.getTypeName()
							+ ", but the handler takes text, which damages Protobuf. "
							+ "Set the consumer property value.deserializer=" + ByteArrayDeserializer.class.getName(),
					null);
		}
		if (this.json != null && BeanUtils.isSimpleValueType(raw)) {
			return new SimpleValues(new JsonReader(this.json), this.converters).read(value, raw, isSentType);
		}
		return fromJson(value, type, record);
	}

	/**
	 * Reads a Protobuf message. If the application has a converter for the class, the
	 * value is left to that converter. A value that looks like JSON is first tried with
	 * the JSON mapper, which may have a module for Protobuf.
	 */
	private Object fromProtobuf(byte[] bytes, Class<?> type, ConsumerRecord<?, ?> record) {
		if (this.converters.get().canConvert(byte[].class, type)) {
			return bytes;
		}
		if (this.converters.get().canConvert(String.class, type)) {
			return ElementConverter.textOf(bytes);
		}
		Object payload = (this.json != null && bytes.length > 0 && bytes[0] == '{') ? fromJson(bytes, type, record)
				: null;
		// Without such a module, Jackson ignores all fields and returns an empty
		// message.
		boolean isRead = payload != null && (bytes.length == "{}".length() || Protobufs.write(payload).length > 0);
		return (payload != null && isRead) ? payload : Protobufs.read(bytes, type);
	}

	private Object fromJson(Object value, Type type, ConsumerRecord<?, ?> record) {
		if (this.json == null) {
			return value;
		}
		JsonReader reader = new JsonReader(this.json);
		try {
			Object payload = reader.read(bytesOf(value, record), type);
			return (payload != null) ? payload : KafkaNull.INSTANCE;
		}
		catch (Exception ex) {
			if (this.converters.get().canConvert(value.getClass(), ResolvableType.forType(type).toClass())) {
				return value;
			}
			throw new ConversionException(reader.problem(ex, type, value), record, ex);
		}
	}

	static byte[] bytesOf(Object value, ConsumerRecord<?, ?> record) throws CharacterCodingException {
		if (record instanceof TextRecord text) {
			return text.utf8();
		}
		return (value instanceof String text) ? text.getBytes(StandardCharsets.UTF_8) : (byte[]) value;
	}

}
