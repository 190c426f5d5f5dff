package io.queuestarter.autoconfigure;

import java.lang.management.ManagementFactory;
import java.time.Instant;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.info.BuildProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueMonitor;
import io.queuestarter.QueuePayloadMask;
import io.queuestarter.QueueRegistry;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.autoconfigure.beans.ApplicationLookup;
import io.queuestarter.internal.autoconfigure.condition.ConditionalOnSwitch;
import io.queuestarter.internal.autoconfigure.pool.DataSourcePools;
import io.queuestarter.internal.autoconfigure.registry.CodeQueues;
import io.queuestarter.internal.autoconfigure.security.Roles;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.KeyOrigins;
import io.queuestarter.internal.autoconfigure.settings.LenientValueBinding;
import io.queuestarter.internal.autoconfigure.settings.QueueSettingsResolver;
import io.queuestarter.internal.autoconfigure.settings.UnknownQueues;
import io.queuestarter.internal.autoconfigure.settings.WrongKeys;
import io.queuestarter.internal.autoconfigure.startup.EagerQueueListeners;
import io.queuestarter.internal.autoconfigure.startup.QueuePropertiesCheck;
import io.queuestarter.internal.autoconfigure.startup.ReadinessListener;
import io.queuestarter.internal.autoconfigure.startup.StartupWarnings;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.names.StarterRelease;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.JobListener;
import io.queuestarter.internal.control.renewal.CommitRenewal;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.adopt.AdoptedIds;
import io.queuestarter.internal.spring.adopt.ListenerAdoption;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.internal.spring.letters.DeadLetterListeners;
import io.queuestarter.internal.spring.listener.container.ApplicationReadiness;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.Expressions;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.internal.spring.registry.RuntimeQueues;
import io.queuestarter.internal.spring.registry.UnregisteredQueues;
import io.queuestarter.internal.spring.send.EventListenerFailures;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.QueueSnapshots;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.internal.view.search.JournalAttempts;

/**
 * Auto-configuration of queues, which are methods annotated with {@link QueueListener}.
 * Bean names begin with {@code queueStarter}, so that they do not clash with those of an
 * application.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(afterName = { "org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration",
		"org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration" })
@ConditionalOnClass(EnableKafka.class)
@ConditionalOnSwitch(name = "kafka-queue.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KafkaQueueProperties.class)
public final class KafkaQueueAutoConfiguration {

	KafkaQueueAutoConfiguration() {
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static Expressions queueStarterExpressions(ConfigurableListableBeanFactory beanFactory) {
		return new Expressions(beanFactory);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	@ConditionalOnMissingBean
	static QueueDefinitions queueStarterDefinitions(Expressions expressions) {
		return new QueueDefinitions(expressions);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static EnvironmentVariables queueStarterEnvironmentVariables(ConfigurableEnvironment environment) {
		return new EnvironmentVariables(environment);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static LenientValueBinding queueStarterTypedValues() {
		return new LenientValueBinding();
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static TransactionGuard queueStarterTransactionGuard() {
		return new TransactionGuard();
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static EventListenerFailures queueStarterEventListenerFailures(ApplicationContext context) {
		return new EventListenerFailures(context);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static EagerQueueListeners queueStarterEagerListeners() {
		return new EagerQueueListeners();
	}

	@Bean
	@ConditionalOnMissingBean
	Queues queueStarterRegistry() {
		return new Queues();
	}

	@Bean
	@ConditionalOnMissingBean
	QueueMonitor queueStarterMonitor(Queues queues) {
		return new QueueSnapshots(queues);
	}

	@Bean
	@ConditionalOnMissingBean
	QueueSettingsSource queueStarterSettingsSource(KafkaQueueProperties properties, Environment environment,
			ConfigurableListableBeanFactory beanFactory, ObjectProvider<DataSourcePools> pools,
			QueueDefinitions definitions, Expressions expressions) {
		DataSourcePools found = pools.getIfAvailable();
		return new QueueSettingsResolver(properties, environment, expressions, beanFactory.getBeanClassLoader(),
				() -> (found != null) ? found.size() : Integer.MAX_VALUE, definitions::ids);
	}

	@Bean
	ApplicationLookup queueStarterApplicationLookup(ListableBeanFactory beans,
			ObjectProvider<ConsumerFactory<?, ?>> consumerFactories,
			ObjectProvider<ProducerFactory<?, ?>> producerFactories, ObjectProvider<RecordMessageConverter> converters,
			KafkaQueueProperties properties, Environment environment) {
		return new ApplicationLookup(beans, consumerFactories, producerFactories, converters, properties, environment);
	}

	@Bean
	@ConditionalOnMissingBean
	QueueRuntime queueStarterRuntime(ApplicationLookup application, ObjectProvider<CircuitBreakerRegistry> breakers,
			ObjectProvider<QueueCircuitKey> circuitKeys, ObjectProvider<QueueTenantRate> tenantRates,
			ConfigurableListableBeanFactory beanFactory) {
		QueueThreads threads = new QueueThreads(beanFactory.getBeanClassLoader());
		QueueRuntime runtime = new QueueRuntime(
				new Clusters(application::consumerProperties, application::producerProperties,
						new ClientFactory(threads, TimeSource.SYSTEM)),
				SingletonSupplier.of(() -> breakers.getIfUnique(CircuitBreakerRegistry::ofDefaults))::obtain,
				circuitKeys::getIfUnique);
		// Two beans fail the start, because ignoring both would lift all their limits.
		runtime.setTenantRate(tenantRates::getIfAvailable);
		return runtime;
	}

	/**
	 * This bean is a fallback, because an application that injects a container factory by
	 * type means its own.
	 */
	@Bean(QueueListener.CONTAINER_FACTORY)
	@Fallback
	@Lazy
	@ConditionalOnMissingBean(name = QueueListener.CONTAINER_FACTORY)
	QueueListenerContainerFactory queueListenerContainerFactory(ApplicationLookup application,
			QueueDefinitions definitions, QueueSettingsSource settings, QueueRuntime runtime, Queues queues,
			Environment environment) {
		return new QueueListenerContainerFactory(application, definitions, settings, runtime, queues,
				Binder.get(environment)
					.bind("spring.kafka.listener.auto-startup", Boolean.class)
					.orElseGet(() -> true));
	}

	@Bean
	RuntimeQueues queueStarterRuntimeQueues(ListableBeanFactory beans, QueueDefinitions definitions, Queues queues) {
		return new RuntimeQueues(beans, definitions, queues);
	}

	@Bean
	@ConditionalOnMissingBean
	QueueRegistry queueStarterQueueRegistry(RuntimeQueues queues, QueueDefinitions definitions, WrongKeys wrongKeys) {
		return new CodeQueues(queues, definitions, wrongKeys);
	}

	@Bean
	@Lazy(false)
	UnregisteredQueues queueStarterUnregisteredQueues(ListableBeanFactory beans, QueueDefinitions definitions,
			Queues queues) {
		UnregisteredQueues unregistered = new UnregisteredQueues(beans, queues);
		definitions.beforeAnnotatedQueue(unregistered::removeBefore);
		return unregistered;
	}

	@Bean
	ApplicationReadiness queueStarterReadiness(ApplicationContext context, Queues queues) {
		return new ApplicationReadiness(queues, !ReadinessListener.isAnnouncedBy(context));
	}

	@Bean
	ReadinessListener queueStarterReadinessListener(ApplicationContext context, ApplicationReadiness readiness) {
		return new ReadinessListener(context, readiness);
	}

	@Bean
	ListenerAdoption queueStarterAdoption(KafkaQueueProperties properties, Environment environment,
			QueueDefinitions definitions, ApplicationContext context) {
		return new ListenerAdoption(new AdoptedIds(properties.adopt(), KeyOrigins.of("kafka-queue.adopt", environment),
				properties.listeners().keySet()), definitions, context);
	}

	@Bean
	@ConditionalOnMissingBean
	DeadLetterJobs queueStarterDeadLetterJobs(KafkaQueueProperties properties, ObjectProvider<JobListener> listeners,
			QueueRuntime runtime) {
		return new DeadLetterJobs(KafkaCluster::newConsumer, ManagementFactory.getRuntimeMXBean().getName(),
				properties.dlq().rules(), listeners.orderedStream().toList(), runtime.time());
	}

	@Bean
	@ConditionalOnMissingBean
	Doctor queueStarterDoctor(Queues queues, QueueRuntime runtime, KafkaQueueProperties properties) {
		return new Doctor(queues, properties.doctor().settings(), runtime.time());
	}

	@Bean
	@ConditionalOnMissingBean
	QueuesHealth queueStarterHealth(Queues queues, Doctor doctor) {
		return new QueuesHealth(queues, doctor);
	}

	@Bean(initMethod = "start")
	@ConditionalOnMissingBean
	Reports queueStarterReports(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			QueueRuntime runtime, ApplicationContext context, ObjectProvider<BuildProperties> build) {
		// Without the property, Spring Boot takes the version from the jar's manifest.
		// Unlike the environment, a binder does not fail on an unresolved placeholder.
		String version = Binder.get(context.getEnvironment())
			.bind("spring.application.version", String.class)
			.orElse(null);
		BuildProperties built = build.getIfUnique();
		return new Reports(queues, doctor, deadLetters, jobs, runtime,
				new Application((version == null && built != null) ? built.getVersion() : version,
						Instant.ofEpochMilli(context.getStartupDate()), StarterRelease.NAME));
	}

	// Last, because a mask may depend on beans that need the reports. The endpoint is
	// found by name, because its class needs the actuator.
	@Bean
	SmartInitializingSingleton queueStarterMessagePolicy(Reports reports, KafkaQueueProperties properties,
			ObjectProvider<QueuePayloadMask> masks, ApplicationContext context) {
		return () -> reports.setMessagePolicy(new MessagePolicy(
				context.containsLocalBean("queueStarterEndpoint") && Roles.of(properties).canShowPayloads(),
				masks.orderedStream().toList()));
	}

	@Bean
	@ConditionalOnMissingBean
	DeadLetterBrowser queueStarterDeadLetterBrowser(QueueRuntime runtime, KafkaQueueProperties properties) {
		return new DeadLetterBrowser((access) -> LetterScanner.open(access, runtime.time()::nanoTime),
				properties.dlq().search().settings(), runtime.time()::nanoTime);
	}

	@Bean
	@ConditionalOnMissingBean
	DeadLetterWatch queueStarterDeadLetterWatch(Queues queues, DeadLetterBrowser browser,
			KafkaQueueProperties properties, QueueRuntime runtime) {
		return new DeadLetterWatch(queues, browser, properties.metrics().validDlqDepthInterval(),
				properties.inbox().retention(), runtime.time());
	}

	@Bean
	@ConditionalOnMissingBean
	CommitRenewal queueStarterCommitRenewal() {
		return new CommitRenewal(ManagementFactory.getRuntimeMXBean().getName());
	}

	/**
	 * Depends on the beans that the tasks use, so that Spring stops the tasks before it
	 * closes those beans.
	 */
	@Bean
	@Lazy(false)
	@ConditionalOnMissingBean
	BackgroundTasks queueStarterBackgroundTasks(QueueRuntime runtime, Queues queues, CommitRenewal renewal,
			Doctor doctor, DeadLetterWatch deadLetters, Reports reports, UnregisteredQueues unregistered,
			DeadLetterBrowser browser) {
		queues.forEachPresentAndFuture(
				(queue) -> queue.journal().readAttemptsWith(new JournalAttempts(queue, reports, browser)));
		BackgroundTasks tasks = new BackgroundTasks(runtime);
		tasks.startControl(queues, renewal);
		tasks.startView(doctor, deadLetters, reports);
		tasks.startRemoval(unregistered::removeStopped);
		return tasks;
	}

	/**
	 * Must be declared before the {@link QueuePropertiesCheck}, which needs to know the
	 * queues of dead-letter listeners.
	 */
	@Bean
	DeadLetterListeners queueStarterDeadLetterListeners(ConfigurableApplicationContext context,
			QueueDefinitions definitions, Expressions expressions) {
		return new DeadLetterListeners(context, definitions, expressions);
	}

	@Bean
	WrongKeys queueStarterWrongKeys(ConfigurableApplicationContext context, EnvironmentVariables variables) {
		return new WrongKeys(context, variables);
	}

	@Bean
	QueuePropertiesCheck queueStarterPropertiesCheck(QueueDefinitions definitions, KafkaQueueProperties properties,
			Environment environment, ConfigurableListableBeanFactory beans, EnvironmentVariables variables,
			WrongKeys wrongKeys) {
		return new QueuePropertiesCheck(definitions, environment, beans, wrongKeys,
				new UnknownQueues(properties, variables, environment));
	}

	@Bean
	StartupWarnings queueStarterStartupWarnings(QueueDefinitions definitions, ConfigurableEnvironment environment,
			ConfigurableListableBeanFactory beans) {
		return new StartupWarnings(definitions, environment, beans);
	}

}
