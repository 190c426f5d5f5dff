package io.queuestarter.autoconfigure;

import java.util.Map;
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

import io.queuestarter.listener.QueueDefinitions;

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
		new UnknownQueues(this.properties, this.variables, this.environment).refuse(this.definitions.ids());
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

}
