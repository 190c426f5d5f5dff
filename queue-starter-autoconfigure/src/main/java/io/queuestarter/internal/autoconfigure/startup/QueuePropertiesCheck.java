package io.queuestarter.internal.autoconfigure.startup;

import java.util.Collection;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueRegistry;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.autoconfigure.condition.SwitchCondition;
import io.queuestarter.internal.autoconfigure.settings.UnknownQueues;
import io.queuestarter.internal.autoconfigure.settings.WrongKeys;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.adopt.ListenerAdoption;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Rejects settings that would have no effect, and queues that would never start.
 */
public record QueuePropertiesCheck(QueueDefinitions definitions, Environment environment,
		ConfigurableListableBeanFactory beans, WrongKeys wrongKeys,
		UnknownQueues unknownQueues) implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueuePropertiesCheck.class);

	@Override
	public void afterSingletonsInstantiated() {
		requireListenerSupport();
		this.wrongKeys.refuse(this.definitions.ids());
		SwitchCondition.refuseLateChanges(ConditionEvaluationReport.get(this.beans), this.environment);
		this.beans.getBean(ListenerAdoption.class).refuseUnknownIds();
		checkIds();
		checkTenantRate();
		// With AspectJ, an @Async handler would return before its work is done, because
		// a queue can bypass only a proxy.
		if (this.beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)) {
			this.definitions.refuseAsync();
		}
	}

	/** If a bean has the registry, it may add the queue of an unknown id later. */
	private void checkIds() {
		try {
			this.unknownQueues.refuse(this.definitions.ids());
		}
		catch (QueueConfigurationException ex) {
			if (!mayAddQueues()) {
				throw ex;
			}
			LOGGER.info("{} Such settings apply once the QueueRegistry gets a queue with that id", ex.getDescription());
		}
	}

	private boolean mayAddQueues() {
		return Stream.of(this.beans.getBeanNamesForType(QueueRegistry.class, false, false))
			.anyMatch((name) -> this.beans.getDependentBeans(name).length > 0);
	}

	private void checkTenantRate() {
		String[] rates = this.beans.getBeanNamesForType(QueueTenantRate.class, false, false);
		Collection<Queue> queues = this.beans.getBean(Queues.class).all();
		if (rates.length > 0 && !queues.isEmpty() && !mayAddQueues()
				&& queues.stream().noneMatch((queue) -> queue.settings().hasTenants())) {
			throw new QueueConfigurationException(
					"The QueueTenantRate bean '" + rates[0]
							+ "' has no effect, because no queue has dispatch.tenant-header.",
					"Set kafka-queue.listeners." + queues.iterator().next().id()
							+ ".dispatch.tenant-header to the header that names the tenant, or remove the bean.");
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
