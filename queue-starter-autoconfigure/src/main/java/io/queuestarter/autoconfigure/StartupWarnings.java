package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.transaction.KafkaAwareTransactionManager;

import io.queuestarter.internal.spring.listener.QueueDefinition;
import io.queuestarter.internal.spring.listener.QueueDefinitions;
import io.queuestarter.setting.Compatibility;

/**
 * Logs what the application has set, but its queues treat differently than it may expect.
 *
 * @param definitions methods of the queues
 * @param compatibility choices that the application has made already
 * @param environment its properties
 * @param beans its beans
 */
record StartupWarnings(QueueDefinitions definitions, Compatibility compatibility, ConfigurableEnvironment environment,
		ListableBeanFactory beans) implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(StartupWarnings.class);

	/** Beans that Spring Boot passes to {@code @KafkaListener} methods. */
	private static final Map<Class<?>, String> PLAIN_LISTENERS_ONLY = Map.of(CommonErrorHandler.class,
			"retry and dlq settings", RecordInterceptor.class, "an aspect around the method", BatchInterceptor.class,
			"an aspect around the method", RecordFilterStrategy.class, "the attribute 'filter'");

	@Override
	public void afterSingletonsInstantiated() {
		if (this.definitions.ids().isEmpty()) {
			return;
		}
		plainListenerSettings();
		autoStartup();
		sendTransaction();
		InvisibleCharacters.inKeys(this.environment)
			.ifPresent((problem) -> LOGGER.warn("{} {}", problem, InvisibleCharacters.FIX));
	}

	private void plainListenerSettings() {
		Map<String, Object> listener = Binder.get(this.environment)
			.bind("spring.kafka.listener", Bindable.mapOf(String.class, Object.class))
			.orElseGet(Map::of);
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

	private void autoStartup() {
		String key = "spring.kafka.listener.auto-startup";
		List<String> starting = this.definitions.all()
			.stream()
			.filter((queue) -> queue.annotation().autoStartup().isBlank())
			.map(QueueDefinition::id)
			.sorted()
			.toList();
		if (!starting.isEmpty() && !Binder.get(this.environment).bind(key, Boolean.class).orElseGet(() -> true)) {
			LOGGER.warn(
					"{} is false, but queues {} start and consume. To keep one stopped, set autoStartup = \"{}\" on its @QueueListener",
					key, starting, "${" + key + ":true}");
		}
	}

	private void sendTransaction() {
		if (this.compatibility.sendTransaction() == null
				&& this.beans.getBeanProvider(KafkaAwareTransactionManager.class).getIfUnique() != null) {
			LOGGER
				.warn("With transaction-id-prefix, all sends of a queue's handler are one transaction, also with allow-non-transactional. "
						+ "It is aborted if the handler fails, rejects its record or times out, even after acknowledge(). "
						+ "To send and acknowledge at once, set kafka-queue.compatibility.send-transaction to false; "
						+ "each send then needs allow-non-transactional or a transaction of its own. With true, this warning ends");
		}
	}

}
