package io.queuestarter.autoconfigure;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.autoconfigure.beans.ApplicationLookup;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.spring.send.LaneHeaders;
import io.queuestarter.internal.spring.send.RecordSerializers;
import io.queuestarter.internal.spring.send.Sender;
import io.queuestarter.setting.QueueProperties;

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

	@Bean
	@Lazy
	@ConditionalOnMissingBean(QueueTemplate.class)
	Sender queueStarterTemplate(ObjectProvider<ProducerFactory<?, ?>> factories, ObjectProvider<JsonPayloads> json,
			Queues queues, KafkaQueueProperties properties, ApplicationContext context) {
		QueueProperties defaults = properties.defaults();
		JsonPayloads mapper = json.getIfUnique();
		return new Sender(() -> ApplicationLookup.required(factories, "QueueTemplate needs a ProducerFactory bean"),
				(factory) -> RecordSerializers.of(factory, mapper, properties.send().applicationSerializers()),
				new LaneHeaders(queues, (defaults != null) ? defaults.lanes() : null),
				(template) -> observe(template, context), new QueueThreads(context.getClassLoader()));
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
