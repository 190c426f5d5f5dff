package io.queuestarter.autoconfigure;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

import io.queuestarter.autoconfigure.condition.ConditionalOnSwitch;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.spring.compat.DeprecatedMeters;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.QueueMeters;
import io.queuestarter.internal.view.report.Reports;

/**
 * Registers the Micrometer meters of the queues, including those for the problems that
 * the health checks ({@link Doctor}) find. Some deprecated meters are always registered.
 * Further old names and tags are added if {@code kafka-queue.metrics.legacy-names} is
 * true.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class)
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean(Queues.class)
public final class QueueMetricsAutoConfiguration {

	QueueMetricsAutoConfiguration() {
	}

	@Bean
	@Order(0)
	@ConditionalOnMissingBean
	QueueMeters queueStarterMeters(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			Reports reports) {
		return new QueueMeters(queues, doctor, deadLetters, jobs, reports::latestOutcomes);
	}

	@Bean
	@Order(1)
	DeprecatedMeters queueStarterDeprecatedMeters(Queues queues, KafkaQueueProperties properties) {
		return new DeprecatedMeters(queues, properties.metrics().legacyNames());
	}

	@Bean
	@ConditionalOnSwitch(name = "kafka-queue.metrics.legacy-names")
	MeterFilter queueStarterDeprecatedTags() {
		return DeprecatedMeters.oldTags();
	}

}
