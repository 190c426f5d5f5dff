package io.queuestarter.internal.spring.send;

import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;

/**
 * How {@code QueueTemplate} and {@code QueueOutbox} write keys and payloads.
 * <em>Thread-safe.</em>
 *
 * @param keys writes the keys
 * @param values writes the payloads
 */
public record RecordSerializers(Serializer<Object> keys, Serializer<Object> values) implements AutoCloseable {

	public static RecordSerializers builtIn(PayloadSerializer payloads) {
		return new RecordSerializers(payloads, payloads);
	}

	/**
	 * Creates the serializers that the settings ask for. The caller closes them.
	 * @param json the application's JSON mapper, or {@code null}
	 */
	public static RecordSerializers of(ProducerFactory<?, ?> factory, @Nullable JsonPayloads json,
			boolean usesApplicationSerializers) {
		Map<String, Object> settings = factory.getConfigurationProperties();
		if (usesApplicationSerializers) {
			return new RecordSerializers(ApplicationSerializer.of(factory.getKeySerializer(), settings, true),
					ApplicationSerializer.of(factory.getValueSerializer(), settings, false));
		}
		return builtIn(new PayloadSerializer(json,
				!String.valueOf(settings.get("spring.json.add.type.headers")).equalsIgnoreCase("false"),
				TypeMapping.of(settings, "the producer")));
	}

	/** The serializers may add to the headers. */
	// Kafka's types do not say that key and value are optional.
	@SuppressWarnings("NullAway")
	public ProducerRecord<byte[], byte[]> serialize(String topic, Headers headers, @Nullable String key,
			@Nullable Object payload) {
		return new ProducerRecord<>(topic, null, this.keys.serialize(topic, headers, key),
				this.values.serialize(topic, headers, payload), headers);
	}

	@Override
	public void close() {
		for (Serializer<Object> serializer : List.of(this.keys, this.values)) {
			if (serializer instanceof ApplicationSerializer application) {
				application.destroy();
			}
		}
	}

}
