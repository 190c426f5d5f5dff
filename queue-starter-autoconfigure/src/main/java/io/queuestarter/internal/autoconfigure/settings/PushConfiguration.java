package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.push.PushHandler;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Lane;
import io.queuestarter.setting.QueueProperties.Push;

/**
 * Reads the push queues from one version of the configuration. A push queue has no
 * listener method. It is defined only by its {@code push} properties, and delivers its
 * records to an HTTP or gRPC endpoint.
 *
 * @param properties the bound {@code kafka-queue} properties
 * @param environment the environment from which they were bound
 * @param variables knows which keys come from environment variables
 */
public record PushConfiguration(KafkaQueueProperties properties, Environment environment,
		EnvironmentVariables variables) {

	static final String LISTENERS = "kafka-queue.listeners.";

	private static final Method METHOD = Objects.requireNonNull(
			ReflectionUtils.findMethod(PushHandler.class, "push", ConsumerRecord.class, QueueContext.class));

	/**
	 * Returns the push queues by id. Each gets a synthetic annotation and {@code
	 * PushHandler.push} as its method, so that it can be built like any other queue.
	 * @return the definitions by id
	 */
	public Map<String, QueueDefinition> definitions() {
		if (this.properties.defaults() != null && this.properties.defaults().push() != null) {
			throw new QueueConfigurationException(describeKey("kafka-queue.defaults.push") + " is set.",
					"Set 'push' for each queue, in kafka-queue.listeners.<id>.");
		}
		// If it were ignored, the lane's records would go to the queue's URL, with its
		// token.
		pushingLanes(this.properties.defaults()).forEach((name, lane) -> {
			throw new QueueConfigurationException(
					describeKey("kafka-queue.defaults.lanes.named." + name
							+ ((lane.pushUrl() != null) ? ".push-url" : ".oauth2-registration")) + " is set.",
					"Set the lanes of a push queue in kafka-queue.listeners.<id>.lanes.named.");
		});
		Map<String, QueueDefinition> definitions = new TreeMap<>();
		for (String id : this.properties.listeners().keySet()) {
			Push push = queue(id).push();
			if (push != null && !isOfAnotherService(id)) {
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

	/**
	 * Services often share their variables, such as the URL of a queue that only one of
	 * them defines.
	 */
	private boolean isOfAnotherService(String id) {
		return push(id).topics() == null && !this.variables.onlySourcesOf(id).isEmpty()
				&& !this.variables.hasUnknownUnder(LISTENERS + id + ".push");
	}

	/**
	 * Refuses {@code push} without topics for a queue that has a method.
	 * @param ids the ids of all queues
	 */
	public void refusePushOfMethods(Collection<String> ids) {
		for (String id : this.properties.listeners().keySet()) {
			if (queue(id).push() != null && ids.stream().map(Names::fold).anyMatch(Names.fold(id)::equals)) {
				require(id, "topics", push(id).topics() != null);
			}
		}
	}

	private void require(String id, String key, boolean isSet) {
		if (!isSet) {
			throw new QueueConfigurationException(
					LISTENERS + id + ".push." + key + " is not set in " + describeKey(id, "push") + ".",
					"Set it. A queue that has a method with @QueueListener needs no 'push'.");
		}
	}

	private QueueProperties queue(String id) {
		return Objects.requireNonNull(this.properties.listeners().get(id));
	}

	public Push push(String id) {
		return Objects.requireNonNull(queue(id).push());
	}

	/**
	 * Returns the lanes that have their own URL or client registration, by name.
	 * @param id id of the queue
	 * @return the lanes by name
	 */
	public Map<String, Lane> lanes(String id) {
		return pushingLanes(queue(id));
	}

	private static Map<String, Lane> pushingLanes(@Nullable QueueProperties queue) {
		Map<String, Lane> lanes = new TreeMap<>();
		if (queue != null && queue.lanes() != null && queue.lanes().named() != null) {
			lanes.putAll(queue.lanes().named());
			lanes.values().removeIf((lane) -> lane.pushUrl() == null && lane.oauth2Registration() == null);
		}
		return lanes;
	}

	/**
	 * Returns a text that shows whether a reload must restart a queue. It is equal for
	 * two versions of the configuration if the queue behaves the same in both, even if a
	 * value has moved to another file or line.
	 * @param queue the resolved settings of the queue
	 * @return the text to compare
	 */
	public String fingerprint(QueueSettings queue) {
		Map<String, String> values = new TreeMap<>();
		queue.origins()
			.forEach((key, origin) -> values.put(key,
					origin.value() + origin.source().equals(QueueSettings.Origin.BUILT_IN)));
		// Compared as text, because two Pattern objects are never equal.
		return List.of(queue.properties(), values, push(queue.id()), lanes(queue.id())).toString();
	}

	/**
	 * Describes a key of a queue with its file and line, for error messages. An empty key
	 * stands for the whole queue.
	 * @param id id of the queue
	 * @param key a key below that id
	 * @return the full key with its origin
	 */
	public String describeKey(String id, String key) {
		return describeKey((id.matches("[\\w-]+") ? LISTENERS + id : "kafka-queue.listeners[" + id + "]")
				+ (key.isEmpty() ? "" : "." + key));
	}

	private String describeKey(String key) {
		return KeyOrigins.of(key, this.environment);
	}

}
