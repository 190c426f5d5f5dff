package io.queuestarter.autoconfigure;

import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

import io.queuestarter.actuate.QueueSearchEndpoint;
import io.queuestarter.actuate.QueuesEndpoint;
import io.queuestarter.context.ContextInterceptor;
import io.queuestarter.internal.actuate.answer.PartitionRecords;
import io.queuestarter.internal.actuate.answer.TenantList;
import io.queuestarter.internal.base.names.StarterRelease;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.spring.listener.consumer.CommitRelay;
import io.queuestarter.internal.spring.listener.consumer.CustomConsumerFactory;
import io.queuestarter.internal.spring.push.PushHandler;
import io.queuestarter.internal.view.report.journal.JournalPage;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.verdict.LastHour;

/**
 * Tells Spring's AOT engine which files, proxies and members the starter finds by name.
 */
final class QueueRuntimeHints implements RuntimeHintsRegistrar {

	@Override
	public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
		hints.resources()
			.registerPattern("io/queuestarter/actuate/ui/*")
			.registerPattern("io/queuestarter/actuate/openapi.yaml")
			.registerPattern(StarterRelease.FILE)
			.registerPattern("META-INF/resources/webjars/uplot/**")
			.registerPattern("META-INF/maven/org.webjars.npm/uplot/pom.properties")
			.registerPattern("io/queuestarter/inbox/*.sql")
			.registerPattern("io/queuestarter/outbox/*.sql");
		hints.proxies()
			.registerJdkProxy(Consumer.class)
			.registerJdkProxy(Producer.class)
			.registerJdkProxy(TypeReference.of("io.micrometer.observation.Observation"))
			.registerJdkProxy(TypeReference.of(Consumer.class),
					TypeReference.of("io.queuestarter.internal.engine.consumer.ProxiedConsumer"));
		Stream
			.of(ContextInterceptor.class, CommitRelay.class, CustomConsumerFactory.ProbingDeserializer.class,
					PushHandler.class, Consumer.class, Producer.class, RecordMessageConverter.class,
					InvocableHandlerMethod.class)
			.forEach((type) -> hints.reflection()
				.registerType(type, MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS, MemberCategory.INVOKE_DECLARED_METHODS));
		hints.reflection()
			.registerType(TypeReference.of("io.queuestarter.internal.actuate.guard.NotOnCloudFoundry"),
					MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS);
		new BindingReflectionHintsRegistrar().registerReflectionHints(hints.reflection(), KafkaQueueProperties.class,
				Status.class, Sample.class, JournalPage.class, JobView.class, LastHour.class, PartitionRecords.class,
				TenantList.class, QueuesEndpoint.ContentRights.class, QueueSearchEndpoint.Found.class);
		Stream.of(PrivateField.values()).forEach((field) -> field.find().ifPresent(hints.reflection()::registerField));
		Stream
			.of("kotlinx.coroutines.Job", "kotlinx.coroutines.future.FutureKt", "kotlin.coroutines.CoroutineContext",
					"kotlinx.coroutines.Dispatchers", "kotlinx.coroutines.ThreadContextElementKt",
					"org.springframework.core.CoroutinesUtils")
			.forEach((type) -> hints.reflection()
				.registerTypeIfPresent(classLoader, type, MemberCategory.INVOKE_PUBLIC_METHODS));
	}

}
