package io.queuestarter.internal.autoconfigure.push;

import java.util.Collection;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.PushConfiguration;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.DraftEndpoint;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.registry.QueueRecipe;

/**
 * One version of a push queue, which delivers its records to an HTTP or gRPC service.
 *
 * @param configuration the version of the configuration that has it
 * @param fingerprint the effective settings as text, by which a reload detects a change
 */
record PushQueue(QueueDefinition definition, QueueSettings settings, PushConfiguration configuration,
		String fingerprint, PushHandlers handlers) implements QueueRecipe {

	private static final Map<String, String> AS_BYTES = Map.of(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG,
			ByteArrayDeserializer.class.getName(), ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG,
			ByteArrayDeserializer.class.getName());

	@Override
	public DraftEndpoint draft(QueueListenerContainerFactory factory, Collection<Queue> others) {
		String id = this.definition.id();
		PushHandlers.check(id, this.configuration);
		try {
			return factory.draft(this.definition, this.settings, AS_BYTES, others);
		}
		catch (QueueConfigurationException ex) {
			// These messages are written for annotated methods. Remove those parts, and
			// add the file and line.
			throw new QueueConfigurationException(
					this.configuration.describeKey(id, "") + ": "
							+ ex.getDescription().replace(" (method " + this.definition.methodName() + ")", ""),
					ex.getAction().replace("'groupId' on @QueueListener, ", "").replace("'groupId'", "'group'"));
		}
	}

	@Override
	public Object newHandler(Queue queue) {
		return this.handlers.create(queue, this.configuration);
	}

}
