package io.queuestarter.autoconfigure;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.handler.JsonPayloads;
import io.queuestarter.queue.Queues;
import io.queuestarter.send.LaneHeaders;
import io.queuestarter.send.Sender;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.thread.QueueThreads;

/**
 * Auto-configuration of the {@link QueueTemplate}.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class)
@ConditionalOnBean(KafkaQueueProperties.class)
public final class QueueTemplateAutoConfiguration {

	QueueTemplateAutoConfiguration() {
	}

	/** Its name is unlikely to be that of an application's own template. */
	@Bean
	@ConditionalOnMissingBean(QueueTemplate.class)
	Sender queueStarterTemplate(ObjectProvider<ProducerFactory<?, ?>> factories, ObjectProvider<JsonPayloads> json,
			Queues queues, KafkaQueueProperties properties, ApplicationContext context) {
		QueueProperties defaults = properties.defaults();
		return new Sender(() -> unique(factories), json.getIfUnique(),
				new LaneHeaders(queues, (defaults != null) ? defaults.lanes() : null),
				(template) -> observe(template, context), new QueueThreads(context.getClassLoader()));
	}

	private static ProducerFactory<?, ?> unique(ObjectProvider<ProducerFactory<?, ?>> factories) {
		ProducerFactory<?, ?> factory = factories.getIfUnique();
		if (factory == null) {
			throw new QueueConfigurationException(
					"QueueTemplate needs a ProducerFactory bean. There is none, or there are several and none is @Primary.",
					"Define a ProducerFactory bean, or mark one as @Primary.");
		}
		return factory;
	}

	private static void observe(KafkaTemplate<?, ?> template, ApplicationContext context) {
		template.setBeanName("queueTemplate");
		template.setMicrometerEnabled(false);
		template.setObservationEnabled(context.getEnvironment()
			.getProperty("spring.kafka.template.observation-enabled", Boolean.class, false));
		template.setApplicationContext(context);
		template.afterSingletonsInstantiated();
	}

}
