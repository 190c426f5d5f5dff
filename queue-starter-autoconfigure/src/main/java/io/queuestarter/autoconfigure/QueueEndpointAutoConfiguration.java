package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Optional;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.actuate.QueueDlqEndpoint;
import io.queuestarter.actuate.QueueJobsEndpoint;
import io.queuestarter.actuate.QueueSearchEndpoint;
import io.queuestarter.actuate.QueueUiEndpoint;
import io.queuestarter.actuate.QueuesEndpoint;
import io.queuestarter.internal.actuate.command.DeadLetterActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.guard.AnswerWriter;
import io.queuestarter.internal.actuate.guard.JobFilterMask;
import io.queuestarter.internal.actuate.guard.OperationGuard;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.actuate.guard.RequestPathFilter;
import io.queuestarter.internal.actuate.guard.StandardJson;
import io.queuestarter.internal.autoconfigure.security.EndpointRoles;
import io.queuestarter.internal.autoconfigure.security.PageAddress;
import io.queuestarter.internal.autoconfigure.security.Roles;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.plan.Planner;
import io.queuestarter.internal.spring.outbox.OutboxWatch;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.JournalMergeResults;
import io.queuestarter.internal.view.search.RecordOutcomes;

/**
 * Auto-configuration of the actuator endpoints.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = { KafkaQueueAutoConfiguration.class, EndpointAutoConfiguration.class })
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnBean(Queues.class)
public final class QueueEndpointAutoConfiguration {

	QueueEndpointAutoConfiguration() {
	}

	@Bean
	@ConditionalOnMissingBean
	@ConditionalOnAvailableEndpoint
	QueuesEndpoint queueStarterEndpoint(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, QueueAudit audit,
			PayloadAccess access, Reports reports, DeadLetterBrowser browser, ObjectProvider<OutboxWatch> outboxes) {

		return new QueuesEndpoint(queues, doctor, deadLetters, audit, access, reports, browser,
				outboxes.getIfAvailable());
	}

	@Bean
	@ConditionalOnMissingBean
	@ConditionalOnAvailableEndpoint
	QueueSearchEndpoint queueStarterSearchEndpoint(Queues queues, Reports reports, DeadLetterBrowser browser,
			PayloadAccess access) {
		return new QueueSearchEndpoint(queues, reports, browser, access);
	}

	@Bean
	@ConditionalOnMissingBean
	@ConditionalOnAvailableEndpoint
	QueueDlqEndpoint queueStarterDlqEndpoint(Queues queues, DeadLetterBrowser browser, KafkaQueueProperties properties,
			PayloadAccess access, DeadLetterJobs jobs, QueueAudit audit, Reports reports) {
		Planner planner = new Planner(browser, jobs.rules());
		jobs.setMergeResults(new JournalMergeResults(reports, browser));
		return new QueueDlqEndpoint(queues, browser, access,
				new DeadLetterActions(jobs, planner, audit, access, properties.dlq().validMergeRate(), reports),
				new RecordOutcomes(reports, browser));
	}

	@Bean
	@ConditionalOnMissingBean
	PayloadAccess queueStarterPayloadAccess(EndpointRoles roles, ObjectProvider<QueuePayloadMask> masks) {
		return new PayloadAccess(roles::maySeePayloads, roles::mayLookUpKeys, masks.orderedStream().toList());
	}

	@Bean
	@ConditionalOnMissingBean
	QueueAudit queueStarterAudit(ApplicationEventPublisher publisher) {
		return new QueueAudit(publisher);
	}

	@Bean
	@ConditionalOnMissingBean
	@ConditionalOnAvailableEndpoint
	QueueJobsEndpoint queueStarterJobsEndpoint(DeadLetterJobs jobs, Queues queues, Reports reports) {
		return new QueueJobsEndpoint(jobs, queues, reports);
	}

	@Bean
	@ConditionalOnMissingBean
	@ConditionalOnAvailableEndpoint
	QueueUiEndpoint queueStarterUiEndpoint() {
		return new QueueUiEndpoint();
	}

	@Bean
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
	PageAddress queueStarterPageAddress(ApplicationContext context) {
		return new PageAddress(context, List.of("server.servlet.context-path", "spring.mvc.servlet.path"));
	}

	// Applied after Spring Boot's caching advisor, so that problems are not cached.
	@Bean
	@ConditionalOnMissingBean
	OperationGuard queueStarterOperationGuard() {
		return new OperationGuard();
	}

	@Bean
	JobFilterMask queueStarterJobFilterMask(ObjectProvider<Queues> queues, ObjectProvider<PayloadAccess> access) {
		return new JobFilterMask(queues::getObject, access::getObject);
	}

	// Applied after the guard, so that it sees a request first. Never lazy, because wrong
	// roles must fail startup.
	@Bean
	@Lazy(false)
	EndpointRoles queueStarterEndpointRoles(KafkaQueueProperties properties, ApplicationContext context) {
		return new EndpointRoles(Roles.of(properties), context);
	}

	// Applied after the other advisors, because it writes their results.
	@Bean
	@ConditionalOnWebApplication
	StandardJson queueStarterStandardJson(ObjectProvider<AnswerWriter> writer) {
		return new StandardJson(writer.getIfAvailable());
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
	static class ReactiveConfiguration {

		@Bean
		PageAddress queueStarterReactivePageAddress(ApplicationContext context) {
			return new PageAddress(context, List.of("spring.webflux.base-path"));
		}

		@Bean
		RequestPathFilter queueStarterRequestPathFilter(ObjectProvider<PathMappedEndpoints> endpoints) {
			return new RequestPathFilter(
					(id) -> Optional.ofNullable(endpoints.getIfAvailable()).map((all) -> all.getPath(id)).orElse(null));
		}

	}

}
