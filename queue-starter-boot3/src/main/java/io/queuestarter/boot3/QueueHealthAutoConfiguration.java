package io.queuestarter.boot3;

import java.util.Iterator;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.CompositeHealthContributor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthContributor;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.NamedContributor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

import io.queuestarter.autoconfigure.KafkaQueueAutoConfiguration;
import io.queuestarter.internal.view.observe.QueueHealth;
import io.queuestarter.internal.view.observe.QueuesHealth;

/**
 * Auto-configuration of the health of queues.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class)
@ConditionalOnClass({ HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class })
@ConditionalOnBean(QueuesHealth.class)
@ConditionalOnEnabledHealthIndicator("queues")
public final class QueueHealthAutoConfiguration {

	QueueHealthAutoConfiguration() {
	}

	@Bean({ "queuesHealthIndicator", "queuesHealthContributor" })
	@ConditionalOnMissingBean(name = { "queuesHealthIndicator", "queuesHealthContributor" })
	CompositeHealthContributor queuesHealthIndicator(QueuesHealth queues) {
		return new Components(queues);
	}

	/** Queues are added after this bean is created. */
	private record Components(QueuesHealth queues) implements CompositeHealthContributor {

		@Override
		public @Nullable HealthContributor getContributor(String name) {
			return current().getContributor(name);
		}

		@Override
		public Iterator<NamedContributor<HealthContributor>> iterator() {
			return current().iterator();
		}

		private CompositeHealthContributor current() {
			return CompositeHealthContributor.fromMap(this.queues.components(), this::indicator);
		}

		private HealthIndicator indicator(String id) {
			return () -> {
				QueueHealth health = this.queues.of(id);
				return Health.status(health.status()).withDetails(health.details()).build();
			};
		}

	}

}
