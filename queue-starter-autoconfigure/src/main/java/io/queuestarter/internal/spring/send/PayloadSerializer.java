package io.queuestarter.internal.spring.send;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;

import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.Protobufs;

/**
 * The built-in serializer, whose output a queue reads without any setting. Bytes stay as
 * they are, text becomes UTF-8, Protobuf messages get their binary form, and other
 * objects become JSON. <em>Thread-safe.</em>
 *
 * @param json the application's JSON mapper, or {@code null}
 * @param addsTypeHeader whether objects get a header with their class
 */
public record PayloadSerializer(@Nullable JsonPayloads json, boolean addsTypeHeader) implements Serializer<Object> {

	@Override
	public byte @Nullable [] serialize(String topic, @Nullable Object payload) {
		return (payload != null) ? bytes(payload) : null;
	}

	@Override
	public byte @Nullable [] serialize(String topic, Headers headers, @Nullable Object payload) {
		boolean isObject = payload != null && !(payload instanceof byte[] || payload instanceof String);
		// JDK classes get no type header, because a JSON deserializer cannot create the
		// hidden ones, such as the class of List.of.
		if (payload != null && isObject && this.addsTypeHeader && !payload.getClass().getName().startsWith("java.")
				&& headers.lastHeader(JsonPayloads.TYPE_HEADER) == null) {
			headers.add(JsonPayloads.TYPE_HEADER, bytes(payload.getClass().getName()));
		}
		return serialize(topic, payload);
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
