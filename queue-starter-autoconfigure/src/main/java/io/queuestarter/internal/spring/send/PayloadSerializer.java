package io.queuestarter.internal.spring.send;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;

import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.Protobufs;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;

/**
 * The built-in serializer, whose output a queue reads without any setting. Bytes stay as
 * they are, text becomes UTF-8, Protobuf messages get their binary form, and other
 * objects become JSON. <em>Thread-safe.</em>
 *
 * @param json the application's JSON mapper, or {@code null}
 * @param addsTypeHeader whether objects get a header with their class
 * @param mapping the producer's aliases
 */
public record PayloadSerializer(@Nullable JsonPayloads json, boolean addsTypeHeader,
		TypeMapping mapping) implements Serializer<Object> {

	@Override
	public byte @Nullable [] serialize(String topic, @Nullable Object payload) {
		return (payload != null) ? bytes(payload) : null;
	}

	@Override
	public byte @Nullable [] serialize(String topic, Headers headers, @Nullable Object payload) {
		boolean isObject = payload != null && !(payload instanceof byte[] || payload instanceof String);
		String type = (payload != null && isObject && this.addsTypeHeader) ? typeOf(payload) : null;
		if (type != null && headers.lastHeader(TypeMapping.HEADER) == null) {
			headers.add(TypeMapping.HEADER, bytes(type));
		}
		return serialize(topic, payload);
	}

	/**
	 * The value of the type header, or null for none. Collections get none, because it
	 * would not name their elements, and because a deserializer cannot create the class
	 * of {@code List.of}.
	 */
	private @Nullable String typeOf(Object payload) {
		Class<?> type = (payload instanceof Enum<?> constant) ? constant.getDeclaringClass() : payload.getClass();
		String alias = this.mapping.aliasOf(type);
		if (alias != null) {
			return alias;
		}
		return (TypeMapping.isValue(type) || !type.getName().startsWith("java.")) ? type.getName() : null;
	}

	private byte[] bytes(Object payload) {
		if (payload instanceof byte[] bytes) {
			return bytes;
		}
		if (payload instanceof String text) {
			return text.getBytes(StandardCharsets.UTF_8);
		}
		if (payload instanceof ProducerRecord || payload instanceof Message) {
			throw new IllegalArgumentException(
					"A " + payload.getClass().getSimpleName() + " is no payload; send its value");
		}
		return Protobufs.isGenerated(payload.getClass()) ? Protobufs.write(payload) : json(payload);
	}

	private byte[] json(Object payload) {
		if (this.json == null) {
			throw new IllegalArgumentException("There is no JSON mapper for a payload of " + payload.getClass());
		}
		try {
			return this.json.write(payload);
		}
		catch (Exception ex) {
			throw new IllegalArgumentException("Could not write a payload of " + payload.getClass() + " as JSON", ex);
		}
	}

}
