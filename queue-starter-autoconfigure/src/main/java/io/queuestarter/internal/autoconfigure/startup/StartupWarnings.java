package io.queuestarter.internal.autoconfigure.startup;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;

import io.queuestarter.internal.autoconfigure.settings.InvisibleCharacters;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.push.PushHandler;

/**
 * Warns at startup of configuration that queues ignore, or treat differently than users
 * may expect, such as most of {@code spring.kafka.listener}.
 *
 * @param definitions the queues of the application
 * @param environment its properties
 * @param beans its beans
 */
public record StartupWarnings(QueueDefinitions definitions, ConfigurableEnvironment environment,
		ConfigurableListableBeanFactory beans) implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(StartupWarnings.class);

	@Override
	public void afterSingletonsInstantiated() {
		if (this.definitions.ids().isEmpty()) {
			return;
		}
		List<QueueDefinition> queues = this.definitions.all()
			.stream()
			.filter((queue) -> queue.adopted() == null && queue.lettersOf() == null)
			.toList();
		if (!queues.isEmpty()) {
			logPlainListenerSettings();
			List<QueueDefinition> annotated = queues.stream()
				.filter((queue) -> queue.methods().get(0).getDeclaringClass() != PushHandler.class)
				.toList();
			new IgnoredFactorySettings(this.beans).check(annotated);
			new PayloadMapperNotice(this.beans).log(annotated);
		}
		InvisibleCharacters.inKeys(this.environment)
			.ifPresent((problem) -> LOGGER.warn("{} {}", problem, InvisibleCharacters.FIX));
	}

	private void logPlainListenerSettings() {
		Map<String, Object> listener = Binder.get(this.environment)
			.bind("spring.kafka.listener", Bindable.mapOf(String.class, Object.class))
			.orElseGet(Map::of);
		Set<String> ignored = new TreeSet<>(listener.keySet());
		// The variable SPRING_KAFKA_LISTENER_AUTO_STARTUP gives the key "auto".
		ignored.removeIf((key) -> key.matches("(?i)auto([-_]?startup)?"));
		if (!ignored.isEmpty()) {
			LOGGER.info("spring.kafka.listener.{} applies to @KafkaListener methods only", ignored);
		}
	}

}
