package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;

import io.queuestarter.internal.spring.listener.container.SuppliedContainerFactory;

/**
 * Stands in for the application's registry while Spring Kafka registers the listener
 * endpoints at startup. It collects all of them with their factories before any gets a
 * container. Then it lets a function replace those that are to run as queues, and passes
 * the result to the real registry.
 */
final class CollectingRegistry extends KafkaListenerEndpointRegistry {

	private static final String END_MARKER_ID = "kafka-queue.adopt";

	private final List<Registration> registrations = new ArrayList<>();

	/**
	 * A dummy that is registered after all annotated endpoints, and so signals that the
	 * list is complete.
	 */
	private final MethodKafkaListenerEndpoint<?, ?> endMarker = new MethodKafkaListenerEndpoint<>();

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
		this.endMarker.setId(END_MARKER_ID);
		this.registrar.setEndpointRegistry(this);
		this.registrar.registerEndpoint(this.endMarker, new SuppliedContainerFactory(
				() -> new ConcurrentMessageListenerContainer<>(new DefaultKafkaConsumerFactory<>(Map.of()),
						new ContainerProperties(END_MARKER_ID))));
	}

	/**
	 * Removes the dummy endpoint if it has reached another registry. Call it after the
	 * registration.
	 * @return whether a later configurer has replaced this registry, which has then seen
	 * no endpoint
	 */
	boolean cleanUpIfReplaced() {
		return Objects.requireNonNull(this.registrar.getEndpointRegistry())
			.unregisterListenerContainer(END_MARKER_ID) != null;
	}

	@Override
	public void registerListenerContainer(KafkaListenerEndpoint endpoint, KafkaListenerContainerFactory<?> factory,
			boolean startImmediately) {
		if (!endpoint.equals(this.endMarker)) {
			this.registrations.add(new Registration(endpoint, factory));
			return;
		}
		this.registrar.setEndpointRegistry(this.registry);
		this.change.apply(this.registrations)
			.forEach((each) -> this.registry.registerListenerContainer(each.endpoint(), each.factory()));
	}

}
