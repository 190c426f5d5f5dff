package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.browse.Spelling;
import io.queuestarter.listener.QueueDefinitions;
import io.queuestarter.setting.Names;

/**
 * Rejects settings of queues that do not exist. Logs which settings of
 * {@code @KafkaListener} methods do not apply to queues.
 */
final class QueuePropertiesCheck implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueuePropertiesCheck.class);

	/** Beans that Spring Boot passes to {@code @KafkaListener} methods. */
	private static final Map<Class<?>, String> PLAIN_LISTENERS_ONLY = Map.of(CommonErrorHandler.class,
			"retry and dlq settings", RecordInterceptor.class, "an aspect around the method", BatchInterceptor.class,
			"an aspect around the method", RecordFilterStrategy.class, "the attribute 'filter'");

	private final QueueDefinitions definitions;

	private final KafkaQueueProperties properties;

	private final Environment environment;

	private final ListableBeanFactory beans;

	private final EnvironmentVariables variables;

	QueuePropertiesCheck(QueueDefinitions definitions, KafkaQueueProperties properties, Environment environment,
			ListableBeanFactory beans, EnvironmentVariables variables) {
		this.definitions = definitions;
		this.properties = properties;
		this.environment = environment;
		this.beans = beans;
		this.variables = variables;
	}

	@Override
	public void afterSingletonsInstantiated() {
		refuseUnknown();
		if (this.beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)) {
			this.definitions.refuseAsync();
		}
		if (!this.definitions.ids().isEmpty()) {
			tellUnheeded();
		}
	}

	private void tellUnheeded() {
		Map<String, Object> listener = Binder.get(this.environment)
			.bind("spring.kafka.listener", Bindable.mapOf(String.class, Object.class))
			.orElse(Map.of());
		if (!listener.isEmpty()) {
			LOGGER.info("spring.kafka.listener.{} applies to @KafkaListener methods only",
					new TreeSet<>(listener.keySet()));
		}
		PLAIN_LISTENERS_ONLY.forEach((type, replacement) -> {
			String[] names = this.beans.getBeanNamesForType(type, true, false);
			if (names.length > 0) {
				LOGGER.info("{} '{}' applies to @KafkaListener methods only; for queues, use {}", type.getSimpleName(),
						names[0], replacement);
			}
		});
	}

	private void refuseUnknown() {
		Set<String> known = new TreeSet<>(this.definitions.ids());
		for (String key : this.properties.listenerKeys()) {
			List<String> queues = known.stream().filter((id) -> configures(key, id, known)).toList();
			if (queues.size() != 1 && !known.contains(key)) {
				report(key, queues, known);
			}
		}
	}

	/** Spring Boot merges the spellings of a key, except those in brackets. */
	private boolean configures(String key, String id, Set<String> known) {
		return Names.keyOf(id, this.properties.listenerKeys(), known)
			.filter((used) -> used.equals(key)
					|| ((used + key).matches("[\\w-]+") && Names.fold(used).equals(Names.fold(key))))
			.isPresent();
	}

	private void report(String key, List<String> queues, Set<String> known) {
		String advice = "Known ids: " + known + "." + Spelling.suggestion(key, known);
		List<String> sources = this.variables.onlySourcesOf(key);
		if (sources.isEmpty() || !queues.isEmpty()) {
			throw new QueueConfigurationException(
					"kafka-queue.listeners." + key + " configures queue '" + key + "', but "
							+ (queues.isEmpty() ? "there is none." : "that may be any of " + queues + "."),
					advice + " An id with other characters than letters, digits and '-' needs brackets: \"[orders.v1]\".");
		}
		LOGGER.warn("Environment variable {} has no effect, because there is no queue '{}'. {}",
				String.join(", ", sources), key, advice);
	}

}
