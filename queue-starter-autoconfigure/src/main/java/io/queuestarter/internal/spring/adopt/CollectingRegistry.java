package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.listener.SuppliedContainerFactory;

/**
 * Stands in for the application's registry while Spring Kafka registers the endpoints of
 * start-up. So all of them are known, with their factories, before any gets a container.
 */
final class CollectingRegistry extends KafkaListenerEndpointRegistry {

	private final List<Registration> registrations = new ArrayList<>();

	/** Follows all annotated endpoints. */
	private final MethodKafkaListenerEndpoint<?, ?> last = new MethodKafkaListenerEndpoint<>();

	private final KafkaListenerEndpointRegistrar registrar;

	private final KafkaListenerEndpointRegistry registry;

	private final UnaryOperator<List<Registration>> change;

	CollectingRegistry(KafkaListenerEndpointRegistrar registrar, KafkaListenerEndpointRegistry registry,
			UnaryOperator<List<Registration>> change) {
		this.registrar = registrar;
		this.registry = registry;
		this.change = change;
	}

	void install() {
		this.last.setId("kafka-queue.adopt");
		this.registrar.setEndpointRegistry(this);
		this.registrar.registerEndpoint(this.last, new SuppliedContainerFactory(() -> {
			throw new QueueConfigurationException(
					"kafka-queue.adopt is set, but a KafkaListenerConfigurer has replaced the endpoint registry afterwards.",
					"Define that configurer in the application instead of an auto-configuration, or remove the key.");
		}));
	}

	@Override
	public void registerListenerContainer(KafkaListenerEndpoint endpoint, KafkaListenerContainerFactory<?> factory,
			boolean startImmediately) {
		if (!endpoint.equals(this.last)) {
			this.registrations.add(new Registration(endpoint, factory));
			return;
		}
		this.registrar.setEndpointRegistry(this.registry);
		this.change.apply(this.registrations)
			.forEach((each) -> this.registry.registerListenerContainer(each.endpoint(), each.factory()));
	}

}
