package io.queuestarter.internal.autoconfigure.startup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.autoconfigure.beans.ApplicationLookup;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.listener.definition.Expressions;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Checks at startup the settings of a listener container factory that a queue ignores.
 * They apply to plain {@code KafkaListener} methods, so users may expect them to apply to
 * queues, too. It reads the factory that the queue names, or else the application's
 * default factory.
 * <p>
 * A filter or record interceptor decides which records run, and where. So the queue must
 * say whether it wants them. Other settings, such as the error handler, cause a warning.
 *
 * @param beans the beans of the application
 */
record IgnoredFactorySettings(ListableBeanFactory beans) {

	private static final Logger LOGGER = LoggerFactory.getLogger(StartupWarnings.class);

	private static final String DEFAULT = KafkaListenerAnnotationBeanPostProcessor.DEFAULT_KAFKA_LISTENER_CONTAINER_FACTORY_BEAN_NAME;

	/**
	 * Logs each distinct warning once, with the ids of all queues that it concerns.
	 * @throws QueueConfigurationException if a queue would ignore a filter or interceptor
	 */
	void check(List<QueueDefinition> queues) {
		Map<String, Set<String>> ids = new TreeMap<>();
		Map<String, Set<String>> refused = new TreeMap<>();
		try {
			for (QueueDefinition queue : queues) {
				ApplicationFactory factory = (queue.factory() != null) ? queue.factory() : defaultFactory();
				if (factory != null && !queue.wantsNoFactory()) {
					problems(queue, factory)
						.forEach((text) -> ids.computeIfAbsent(text, (same) -> new TreeSet<>()).add(queue.id()));
					undecided(queue, factory, queues)
						.forEach((part) -> refused.computeIfAbsent(part, (same) -> new TreeSet<>()).add(queue.id()));
				}
			}
		}
		catch (BeansException | QueueConfigurationException ex) {
			LOGGER.warn("Queues may ignore settings of '{}', which could not be read: {}", DEFAULT, ex.getMessage());
		}
		if (!refused.isEmpty()) {
			throw new QueueConfigurationException(
					refused.entrySet()
						.stream()
						.map((part) -> "Queues " + part.getValue() + " would ignore the " + part.getKey() + " of '"
								+ DEFAULT + "', which a @KafkaListener applies to each record.")
						.collect(Collectors.joining(" ")),
					"To apply it, set containerFactory = \"" + DEFAULT
							+ "\" on each of these @QueueListeners. To do without it, set containerFactory = \"none\".");
		}
		ids.forEach((text, each) -> LOGGER.warn("Queues {} ignore {}", each, text));
	}

	/**
	 * The filter and interceptor of the default factory, unless the queue has decided
	 * about them. Spring Boot gives that factory the only filter bean, even one that was
	 * written for another queue. A queue from code has never been a plain listener.
	 */
	private List<String> undecided(QueueDefinition queue, ApplicationFactory factory, List<QueueDefinition> all) {
		if (queue.factory() != null || queue.settings() != null) {
			return List.of();
		}
		Object filter = factory.filter();
		Object interceptor = queue.takesBatch() ? null : factory.interceptor();
		List<String> parts = new ArrayList<>();
		if (filter != null && queue.annotation().filter().isBlank()
				&& all.stream().noneMatch((other) -> isNamedBy(other, filter))) {
			parts.add("filter " + nameOf(filter));
		}
		if (interceptor != null) {
			parts.add("record interceptor " + nameOf(interceptor));
		}
		return parts;
	}

	private static String nameOf(Object part) {
		Class<?> type = part.getClass();
		return ClassUtils.isLambdaClass(type) ? "from " + type.getNestHost().getName() : type.getName();
	}

	private boolean isNamedBy(QueueDefinition queue, Object filter) {
		return this.beans.getBean(Expressions.class).bean(queue.annotation().filter()) == filter;
	}

	private @Nullable ApplicationFactory defaultFactory() {
		return (this.beans.containsBean(DEFAULT)
				&& this.beans.getBean(DEFAULT) instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory)
						? new ApplicationFactory(DEFAULT, factory) : null;
	}

	private List<String> problems(QueueDefinition queue, ApplicationFactory factory) {
		List<String> problems = new ArrayList<>();
		List<String> ignoredUnlessNamed = (queue.factory() == null) ? ignoredUnlessNamed(queue, factory) : List.of();
		if (!ignoredUnlessNamed.isEmpty()) {
			problems.add(String.format(Locale.ROOT,
					"the %s of '%s'. To apply that to the queue, set containerFactory = \"%2$s\" on @QueueListener",
					String.join(", ", ignoredUnlessNamed), factory.name()));
		}
		List<String> alwaysIgnored = alwaysIgnored(queue, factory.factory());
		if (!alwaysIgnored.isEmpty()) {
			problems.add(String.format(Locale.ROOT,
					"the %s of '%s'. A queue has its own settings for failures, order and concurrency. To keep those of the factory, use @KafkaListener and kafka-queue.adopt",
					String.join(", ", alwaysIgnored), factory.name()));
		}
		return problems;
	}

	/**
	 * Returns the settings of the default factory that would apply if the queue named it
	 * as its {@code containerFactory}.
	 */
	private List<String> ignoredUnlessNamed(QueueDefinition queue, ApplicationFactory factory) {
		ApplicationLookup application = this.beans.getBean(ApplicationLookup.class);
		QueueListener annotation = queue.annotation();
		RecordMessageConverter converter = factory.converter(queue.takesBatch());
		Map<String, Boolean> ignored = new LinkedHashMap<>();
		ignored.put("consumer factory", !application.common().consumers().equals(factory.consumers()));
		ignored.put("message converter", (converter != null && !converter.equals(application.converterBean()))
				|| (queue.takesBatch() && factory.customBatchConverter() != null));
		ignored.put("batch flag", factory.isBatch() && !queue.takesBatch() && annotation.batch().isBlank());
		ignored.put("auto-startup",
				!factory.isAutoStartup() && annotation.autoStartup().isBlank() && queuesStartAutomatically());
		return names(ignored);
	}

	private boolean queuesStartAutomatically() {
		return this.beans.getBean(QueueListener.CONTAINER_FACTORY, QueueListenerContainerFactory.class)
			.startsAutomatically(null);
	}

	/** Returns the settings that a queue ignores even if it names the factory. */
	private static List<String> alwaysIgnored(QueueDefinition queue,
			AbstractKafkaListenerContainerFactory<?, ?, ?> factory) {
		ContainerProperties container = factory.getContainerProperties();
		Map<String, Boolean> ignored = new LinkedHashMap<>();
		ignored.put("error handler", PrivateField.FACTORY_ERROR_HANDLER.of(factory) != null);
		ignored.put("concurrency", factory instanceof ConcurrentKafkaListenerContainerFactory
				&& PrivateField.FACTORY_CONCURRENCY.of(factory) != null);
		ignored.put("manual ack mode",
				container.getAckMode() == AckMode.MANUAL || container.getAckMode() == AckMode.MANUAL_IMMEDIATE);
		ignored.put("batch interceptor",
				queue.takesBatch() && PrivateField.FACTORY_BATCH_INTERCEPTOR.of(factory) != null);
		ignored.put("rebalance listener", container.getConsumerRebalanceListener() != null);
		ignored.put("advice chain", container.getAdviceChain().length > 0);
		ignored.put("container customizer", PrivateField.FACTORY_CUSTOMIZER.of(factory) != null);
		return names(ignored);
	}

	private static List<String> names(Map<String, Boolean> ignored) {
		return ignored.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList();
	}

}
