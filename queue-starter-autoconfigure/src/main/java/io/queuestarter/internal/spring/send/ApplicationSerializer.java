package io.queuestarter.internal.spring.send;

import java.util.Map;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;

/**
 * A serializer of the application's producer factory, which {@code QueueTemplate} and
 * {@code QueueOutbox} use if {@code kafka-queue.send.application-serializers} is set. The
 * wrapper explains a wrong payload type, and keeps producers from closing the serializer.
 * <em>Thread-safe</em>, as Kafka requires of each serializer.
 *
 * @param isKey whether the serializer writes keys
 * @param isShared whether the application's producers use this instance, so that it must
 * stay open
 */
record ApplicationSerializer(Serializer<Object> serializer, boolean isKey,
		boolean isShared) implements Serializer<Object> {

	/**
	 * Takes the factory's instance, or else creates the class that the settings name, as
	 * a producer does.
	 * @param instance the instance that the factory has, or {@code null}
	 */
	@SuppressWarnings("unchecked")
	static ApplicationSerializer of(@Nullable Serializer<?> instance, Map<String, Object> settings, boolean isKey) {
		if (instance != null) {
			return new ApplicationSerializer((Serializer<Object>) instance, isKey, true);
		}
		String name = isKey ? ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG : ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG;
		try {
			AbstractConfig config = new AbstractConfig(
					new ConfigDef().define(name, ConfigDef.Type.CLASS, ConfigDef.Importance.HIGH, name), settings,
					false);
			Serializer<Object> created = config.getConfiguredInstance(name, Serializer.class);
			created.configure(config.originals(), isKey);
			return new ApplicationSerializer(created, isKey, false);
		}
		catch (KafkaException ex) {
			throw new QueueConfigurationException(
					"kafka-queue.send.application-serializers is true, but the producer's " + name + " ("
							+ settings.get(name) + ") cannot be created: "
							+ NestedExceptionUtils.getMostSpecificCause(ex),
					"Correct spring.kafka.producer, or the settings of your ProducerFactory.");
		}
	}

	@Override
	public byte @Nullable [] serialize(String topic, @Nullable Object data) {
		return serialize(topic, new RecordHeaders(), data);
	}

	@Override
	public byte @Nullable [] serialize(String topic, Headers headers, @Nullable Object data) {
		try {
			return this.serializer.serialize(topic, headers, data);
		}
		catch (ClassCastException ex) {
			String part = this.isKey ? "key" : "value";
			throw new IllegalArgumentException(
					this.serializer.getClass().getName() + " cannot write a " + ClassUtils.getDescriptiveType(data)
							+ " as the " + part + " for '" + topic + "'. Change the producer's " + part
							+ "-serializer, which applies because of kafka-queue.send.application-serializers",
					ex);
		}
	}

	/**
	 * Closes the serializer unless it is shared. {@link #close()} does nothing, because
	 * each producer calls it when the producer is replaced.
	 */
	void destroy() {
		if (!this.isShared) {
			this.serializer.close();
		}
	}

}
