package io.queuestarter.internal.spring.send;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.Serializer;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

/**
 * Copies the application's producer factory for {@code QueueTemplate} and the outbox. The
 * new factory has other serializers and no transactions; the original is not changed.
 */
public final class ProducerCopies {

	private ProducerCopies() {
	}

	/** Creates a factory whose client ids end with a suffix. */
	@SuppressWarnings("unchecked")
	public static <K> DefaultKafkaProducerFactory<K, Object> of(ProducerFactory<?, ?> factory, String suffix,
			RecordSerializers serializers) {
		ProducerFactory<K, Object> application = (ProducerFactory<K, Object>) factory;
		Map<String, Object> properties = new HashMap<>(application.getConfigurationProperties());
		properties.remove(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
		properties.computeIfPresent(ProducerConfig.CLIENT_ID_CONFIG, (name, id) -> id + suffix);
		// With acks=0, a send would complete without the broker's answer.
		properties.computeIfPresent(ProducerConfig.ACKS_CONFIG,
				(name, acks) -> acks.toString().strip().equals("0") ? "all" : acks);
		DefaultKafkaProducerFactory<K, Object> own = new DefaultKafkaProducerFactory<>(properties,
				(Serializer<K>) serializers.keys(), serializers.values());
		application.getListeners().forEach(own::addListener);
		application.getPostProcessors().forEach(own::addPostProcessor);
		return own;
	}

}
