package io.queuestarter.autoconfigure;

import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.QueueMeters;
import io.queuestarter.internal.view.report.Reports;

/**
 * Registers the Micrometer meters of the queues, including those for the problems that
 * the health checks ({@link Doctor}) find.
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
	@ConditionalOnMissingBean
	QueueMeters queueStarterMeters(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			Reports reports) {
		return new QueueMeters(queues, doctor, deadLetters, jobs, reports::latestOutcomes);
	}

}
