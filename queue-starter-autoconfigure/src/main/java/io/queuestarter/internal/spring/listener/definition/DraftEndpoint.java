package io.queuestarter.internal.spring.listener.definition;

import java.util.Map;
import java.util.Properties;
import java.util.function.Function;

import org.springframework.kafka.config.MethodKafkaListenerEndpoint;

import io.queuestarter.internal.engine.queue.Queue;

/**
 * The listener endpoint of a queue that is defined by configuration or by code instead of
 * an annotated method. The queue is created and checked with the endpoint, so that it can
 * be rejected before it gets a container.
 */
public final class DraftEndpoint extends MethodKafkaListenerEndpoint<Object, Object> {

	private final Queue queue;

	public DraftEndpoint(QueueDefinition definition, Map<String, String> consumerProperties,
			Function<DraftEndpoint, Queue> queue) {
		Properties properties = new Properties();
		properties.putAll(consumerProperties);
		setId(definition.id());
		setTopics(definition.annotation().topics());
		if (!definition.annotation().groupId().isEmpty()) {
			setGroupId(definition.annotation().groupId());
		}
		setConsumerProperties(properties);
		setMethod(definition.methods().get(0));
		this.queue = queue.apply(this);
	}

	/** The queue, which has not started yet. */
	public Queue queue() {
		return this.queue;
	}

}
