package io.queuestarter.internal.spring.listener.container;

import java.util.function.Supplier;

import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;

/**
 * Registers a container that is built elsewhere with Spring Kafka's registry, which
 * accepts only container factories.
 */
public final class SuppliedContainerFactory extends ConcurrentKafkaListenerContainerFactory<Object, Object> {

	private final Supplier<ConcurrentMessageListenerContainer<?, ?>> container;

	public SuppliedContainerFactory(Supplier<ConcurrentMessageListenerContainer<?, ?>> container) {
		this.container = container;
	}

	@Override
	@SuppressWarnings("unchecked")
	public ConcurrentMessageListenerContainer<Object, Object> createListenerContainer(KafkaListenerEndpoint endpoint) {
		return (ConcurrentMessageListenerContainer<Object, Object>) this.container.get();
	}

}
