package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Reports why a {@code @KafkaListener} that {@code kafka-queue.adopt} selects cannot run
 * as a queue. That fails startup if the application has named the listener, or has
 * settings for it under {@code kafka-queue.listeners}. Otherwise it is a warning.
 *
 * @param wanted the value of {@code kafka-queue.adopt}
 * @param ids the ids of all queues and listeners
 */
record NotAdopted(AdoptedIds wanted, Collection<String> ids) {

	private static final Logger LOGGER = LoggerFactory.getLogger(ListenerAdoption.class);

	void reportOne(String id, Registration listener, Throwable cause) {
		LOGGER.debug("Listener '{}' is not adopted", id, cause);
		String why = AdoptionObstacles.ofFailure(cause);
		if (this.wanted.requires(id, this.ids)) {
			throw new QueueConfigurationException(
					"Listener '" + id + "' (" + listener.methodName() + ") cannot be adopted. " + why,
					"Change that, or leave '" + id + "' out of " + this.wanted.origin()
							+ " and kafka-queue.listeners. If only \"*\" selects it, it stays a plain listener.");
		}
		warnPlain(id, listener.methodName(), why);
	}

	/**
	 * Reports a problem that prevents all adoptions. It fails startup unless the value is
	 * just {@code "*"}.
	 */
	void reportAll(String why) {
		if (!this.wanted.includesAll() || this.wanted.ids().size() > 1) {
			throw new QueueConfigurationException(
					this.wanted.origin() + " is set, but no listener can be adopted. " + why,
					"Change that, or remove the key.");
		}
		LOGGER.warn("All listeners stay plain, although {} is set. {}", this.wanted.origin(), why);
	}

	/**
	 * Warns of each listener that Spring Kafka finds from now on, which is too late to
	 * adopt it.
	 */
	void warnOfLateListeners(QueueDefinitions definitions) {
		Set<AnnotatedElement> warned = ConcurrentHashMap.newKeySet();
		definitions.onPlainListener((element) -> {
			if (warned.add(element)) {
				String id = MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
					.get(KafkaListener.class)
					.getValue("id", String.class)
					.orElse("");
				String name = (element instanceof Method method)
						? method.getDeclaringClass().getSimpleName() + "." + method.getName()
						: ((Class<?>) element).getSimpleName();
				warnPlain(id.isEmpty() ? StringUtils.uncapitalizeAsProperty(name).replace('.', '-') : id, name,
						"Its bean was created after the other listeners, as with @RefreshScope or @Lazy. Move the method to an ordinary singleton.");
			}
		});
	}

	private static void warnPlain(String id, String method, String why) {
		LOGGER.warn(
				"Listener '{}' ({}) stays a plain @KafkaListener. {} See \"Listeners that stay plain\" in the guide",
				id, method, why);
	}

}
