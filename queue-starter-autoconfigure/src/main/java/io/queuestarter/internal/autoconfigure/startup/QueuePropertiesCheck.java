package io.queuestarter.internal.autoconfigure.startup;

import java.util.Optional;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueRegistry;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.autoconfigure.condition.SwitchCondition;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.KeyOrigins;
import io.queuestarter.internal.autoconfigure.settings.UnknownQueues;
import io.queuestarter.internal.autoconfigure.settings.WrongKeys;
import io.queuestarter.internal.spring.adopt.ListenerAdoption;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Rejects settings that would have no effect, and queues that would never start.
 */
public final class QueuePropertiesCheck implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueuePropertiesCheck.class);

	private final QueueDefinitions definitions;

	private final KafkaQueueProperties properties;

	private final Environment environment;

	private final ListableBeanFactory beans;

	private final EnvironmentVariables variables;

	private final WrongKeys wrongKeys;

	public QueuePropertiesCheck(QueueDefinitions definitions, KafkaQueueProperties properties, Environment environment,
			ListableBeanFactory beans, EnvironmentVariables variables, WrongKeys wrongKeys) {
		this.definitions = definitions;
		this.properties = properties;
		this.environment = environment;
		this.beans = beans;
		this.variables = variables;
		this.wrongKeys = wrongKeys;
	}

	@Override
	public void afterSingletonsInstantiated() {
		requireListenerSupport();
		this.wrongKeys.refuse(this.definitions.ids());
		Optional.ofNullable(ConditionEvaluationReport.find(this.beans)).ifPresent(this::refuseLateSwitches);
		this.beans.getBean(ListenerAdoption.class).refuseUnknownIds();
		checkIds();
		// With AspectJ, an @Async handler would return before its work is done, because
		// a queue can bypass only a proxy.
		if (this.beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)) {
			this.definitions.refuseAsync();
		}
	}

	private void refuseLateSwitches(ConditionEvaluationReport report) {
		SwitchCondition.changedSince(report, this.environment).stream().findFirst().ifPresent((key) -> {
			throw new QueueConfigurationException(
					KeyOrigins.of(key, this.environment) + " is '" + this.environment.getProperty(key)
							+ "', but it is set too late, because Spring has already chosen its beans.",
					"Set it in a configuration file or an environment variable.");
		});
	}

	/** If a bean has the registry, it may add the queue of an unknown id later. */
	private void checkIds() {
		try {
			new UnknownQueues(this.properties, this.variables, this.environment).refuse(this.definitions.ids());
		}
		catch (QueueConfigurationException ex) {
			if (!(this.beans instanceof ConfigurableBeanFactory factory)
					|| Stream.of(this.beans.getBeanNamesForType(QueueRegistry.class, false, false))
						.allMatch((name) -> factory.getDependentBeans(name).length == 0)) {
				throw ex;
			}
			LOGGER.info("{} Such settings apply once the QueueRegistry gets a queue with that id", ex.getDescription());
		}
	}

	/**
	 * Fails if the application has queues but no {@code @EnableKafka}. Nothing has read
	 * the annotations in that case, so the bean classes are searched for queue methods,
	 * too.
	 */
	private void requireListenerSupport() {
		if (this.beans.getBeanNamesForType(KafkaListenerAnnotationBeanPostProcessor.class, false, false).length == 0
				&& (!this.definitions.ids().isEmpty() || Stream.of(this.beans.getBeanDefinitionNames())
					.anyMatch((name) -> EagerQueueListeners.hasQueue(this.beans.getType(name, false))))) {
			throw new QueueConfigurationException(
					"The application has queues, but Spring Kafka's listeners are not enabled.",
					"Add @EnableKafka, or do not exclude Spring Boot's KafkaAutoConfiguration.");
		}
	}

}
