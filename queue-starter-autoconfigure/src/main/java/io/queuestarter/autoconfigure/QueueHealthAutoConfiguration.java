package io.queuestarter.autoconfigure;

import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

import io.queuestarter.internal.view.observe.QueueHealth;
import io.queuestarter.internal.view.observe.QueuesHealth;

/**
 * Auto-configuration of the health indicator for Spring Boot 4. Spring Boot 3 has these
 * types in other packages, so its starter has its own class.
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

	/**
	 * Looks up the queues on each call, because queues are added after this bean is
	 * created.
	 */
	private record Components(QueuesHealth queues) implements CompositeHealthContributor {

		@Override
		public @Nullable HealthContributor getContributor(String name) {
			return current().getContributor(name);
		}

		@Override
		public Stream<Entry> stream() {
			return current().stream();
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
