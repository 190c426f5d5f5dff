package io.queuestarter.internal.spring.send;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.internal.engine.handler.decode.JsonPayloads;

/**
 * Derives producers without transactions from the application's factory, which stays as
 * it is.
 */
public final class ProducerCopies {

	private ProducerCopies() {
	}

	/** Creates a factory whose client ids end with a suffix, and whose keys are text. */
	@SuppressWarnings("unchecked")
	public static DefaultKafkaProducerFactory<String, Object> of(ProducerFactory<?, ?> factory, String suffix,
			@Nullable JsonPayloads json) {
		ProducerFactory<String, Object> application = (ProducerFactory<String, Object>) factory;
		Map<String, Object> properties = new HashMap<>(application.getConfigurationProperties());
		properties.remove(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
		properties.computeIfPresent(ProducerConfig.CLIENT_ID_CONFIG, (name, id) -> id + suffix);
		// With 0, the result would complete without the broker's answer.
		properties.computeIfPresent(ProducerConfig.ACKS_CONFIG,
				(name, acks) -> acks.toString().strip().equals("0") ? "all" : acks);
		DefaultKafkaProducerFactory<String, Object> own = new DefaultKafkaProducerFactory<>(properties,
				new StringSerializer(), payloads(factory, json));
		application.getListeners().forEach(own::addListener);
		application.getPostProcessors().forEach(own::addPostProcessor);
		return own;
	}

	public static Payloads payloads(ProducerFactory<?, ?> factory, @Nullable JsonPayloads json) {
		return new Payloads(json,
				!String.valueOf(factory.getConfigurationProperties().get("spring.json.add.type.headers"))
					.equalsIgnoreCase("false"));
	}

}
