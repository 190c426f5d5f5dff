package io.queuestarter.autoconfigure;

import java.lang.reflect.Method;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.QueueDefinition;
import io.queuestarter.internal.spring.push.PushHandler;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Push;

/**
 * The queues without a method in one version of the configuration.
 *
 * @param properties all keys of the starter
 * @param environment their source
 */
record PushConfiguration(KafkaQueueProperties properties, Environment environment) {

	static final String LISTENERS = "kafka-queue.listeners.";

	private static final Method METHOD = Objects.requireNonNull(
			ReflectionUtils.findMethod(PushHandler.class, "push", ConsumerRecord.class, QueueContext.class));

	/** The queues by id. */
	Map<String, QueueDefinition> definitions() {
		if (this.properties.defaults() != null && this.properties.defaults().push() != null) {
			throw new QueueConfigurationException(place("kafka-queue.defaults.push") + " is set.",
					"Set 'push' for each queue, in kafka-queue.listeners.<id>.");
		}
		Map<String, QueueDefinition> definitions = new TreeMap<>();
		for (String id : this.properties.listenerKeys()) {
			Push push = queue(id).push();
			if (push != null) {
				require(id, "topics", push.topics() != null && !push.topics().isEmpty());
				require(id, "url", push.url() != null);
				definitions.put(id, new QueueDefinition(id,
						MergedAnnotation
							.of(QueueListener.class, Map.of("id", id, "topics", push.topics().toArray(new String[0])))
							.synthesize(),
						METHOD));
			}
		}
		return definitions;
	}

	private void require(String id, String key, boolean isSet) {
		if (!isSet) {
			throw new QueueConfigurationException(
					LISTENERS + id + ".push." + key + " is not set in " + place(id, "push") + ".",
					"Set it. A queue that has a method with @QueueListener needs no 'push'.");
		}
	}

	private QueueProperties queue(String id) {
		return Objects.requireNonNull(this.properties.listener(id));
	}

	Push push(String id) {
		return Objects.requireNonNull(queue(id).push());
	}

	/** The addresses of single lanes. */
	Map<String, URI> laneUrls(String id) {
		Map<String, URI> urls = new TreeMap<>();
		QueueProperties.Lanes lanes = queue(id).lanes();
		if (lanes != null && lanes.named() != null) {
			lanes.named().forEach((name, lane) -> {
				if (lane.pushUrl() != null) {
					urls.put(name, lane.pushUrl());
				}
			});
		}
		return urls;
	}

	/**
	 * Equal for two versions if a queue runs the same in both, wherever its values are
	 * set.
	 */
	String fingerprint(QueueSettings queue) {
		Map<String, String> values = new TreeMap<>();
		queue.origins()
			.forEach((key, origin) -> values.put(key,
					origin.value() + origin.source().equals(QueueSettings.Origin.BUILT_IN)));
		// As text, because patterns are never equal.
		return List.of(queue.properties(), values, push(queue.id()), laneUrls(queue.id())).toString();
	}

	/** A key of a queue with its file and line; all keys if it is empty. */
	String place(String id, String key) {
		return place((id.matches("[\\w-]+") ? LISTENERS + id : "kafka-queue.listeners[" + id + "]")
				+ (key.isEmpty() ? "" : "." + key));
	}

	private String place(String key) {
		return Places.of(key, this.environment);
	}

}
