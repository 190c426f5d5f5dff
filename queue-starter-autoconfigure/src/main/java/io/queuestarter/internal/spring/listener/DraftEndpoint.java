package io.queuestarter.internal.spring.listener;

import java.util.Properties;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;

import io.queuestarter.internal.engine.queue.Queue;

/**
 * The listener endpoint of a queue that is defined by configuration instead of an
 * annotated method, such as a push queue. The queue is created and checked with the
 * endpoint, so that it can be rejected before it gets a container. Its handler gets
 * bytes.
 */
public final class DraftEndpoint extends MethodKafkaListenerEndpoint<Object, Object> {

	private final Queue queue;

	DraftEndpoint(QueueDefinition definition, Function<DraftEndpoint, Queue> queue) {
		Properties raw = new Properties();
		raw.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
		raw.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
		setId(definition.id());
		setTopics(definition.annotation().topics());
		setConsumerProperties(raw);
		setMethod(definition.methods().get(0));
		this.queue = queue.apply(this);
	}

	/** The queue, which has not started yet. */
	public Queue queue() {
		return this.queue;
	}

}
