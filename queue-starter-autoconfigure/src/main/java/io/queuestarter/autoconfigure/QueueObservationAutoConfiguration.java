package io.queuestarter.autoconfigure;

import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

import io.queuestarter.internal.autoconfigure.beans.ApplicationLookup;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.observe.QueueObservationConvention;
import io.queuestarter.observe.QueueObserver;

/**
 * Auto-configuration of observations, one for each attempt.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class,
		afterName = { "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration",
				"org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration" })
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnBean({ Queues.class, ObservationRegistry.class })
public final class QueueObservationAutoConfiguration {

	QueueObservationAutoConfiguration() {
	}

	@Bean
	@Lazy
	@ConditionalOnMissingBean(AttemptObserver.class)
	QueueObserver queueStarterObserver(ObjectProvider<ObservationRegistry> registry,
			ObjectProvider<QueueObservationConvention> conventions) {
		return new QueueObserver(ApplicationLookup.required(registry, "Queues need one ObservationRegistry bean"),
				conventions.getIfUnique());
	}

}
