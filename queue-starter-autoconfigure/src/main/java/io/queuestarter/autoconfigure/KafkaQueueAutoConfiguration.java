package io.queuestarter.autoconfigure;

import java.lang.management.ManagementFactory;
import java.util.Map;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.format.support.FormattingConversionService;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.kafka.transaction.KafkaAwareTransactionManager;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueMonitor;
import io.queuestarter.browse.DeadLetterBrowser;
import io.queuestarter.browse.LetterScanner;
import io.queuestarter.cluster.Clusters;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.compat.DeprecatedAttributes;
import io.queuestarter.compat.DeprecatedKeys;
import io.queuestarter.compat.DeprecatedSettings;
import io.queuestarter.compat.Deprecations;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.handler.AttemptObserver;
import io.queuestarter.handler.JsonPayloads;
import io.queuestarter.handler.OnDemandMessageConverter;
import io.queuestarter.handler.TransactionGuard;
import io.queuestarter.inbox.Inbox;
import io.queuestarter.jobs.CommitRenewal;
import io.queuestarter.jobs.DeadLetterJobs;
import io.queuestarter.jobs.JobListener;
import io.queuestarter.listener.Expressions;
import io.queuestarter.listener.QueueDefinitions;
import io.queuestarter.listener.QueueListenerContainerFactory;
import io.queuestarter.listener.QueueSettingsSource;
import io.queuestarter.observe.BrokerLoadCheck;
import io.queuestarter.observe.DeadLetterWatch;
import io.queuestarter.observe.Doctor;
import io.queuestarter.observe.QueueSnapshots;
import io.queuestarter.observe.QueuesHealth;
import io.queuestarter.observe.SourceCheck;
import io.queuestarter.queue.LogWatch;
import io.queuestarter.queue.QueueRuntime;
import io.queuestarter.queue.Queues;
import io.queuestarter.report.Reports;
import io.queuestarter.thread.QueueThreads;

/**
 * Auto-configuration of queues, which are methods annotated with {@link QueueListener}.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(afterName = { "org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration",
		"org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration" })
@ConditionalOnClass(EnableKafka.class)
@ConditionalOnBooleanProperty(name = "kafka-queue.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KafkaQueueProperties.class)
public final class KafkaQueueAutoConfiguration {

	KafkaQueueAutoConfiguration() {
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static Expressions queueExpressions(ConfigurableListableBeanFactory beanFactory) {
		return new Expressions(beanFactory);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	@ConditionalOnMissingBean
	static QueueDefinitions queueDefinitions(Expressions expressions, Deprecations deprecations) {
		return new QueueDefinitions(expressions, new DeprecatedAttributes(deprecations)::laneOf);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static Deprecations queueDeprecations() {
		return new Deprecations();
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static EnvironmentVariables queueEnvironmentVariables(ConfigurableEnvironment environment) {
		return new EnvironmentVariables(environment);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static TypedValues queueTypedValues() {
		return new TypedValues();
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	@DependsOn("queueEnvironmentVariables")
	static DeprecatedKeys queueDeprecatedKeys(ConfigurableEnvironment environment, Deprecations deprecations) {
		return new DeprecatedKeys(environment, deprecations);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static TransactionGuard queueTransactionGuard() {
		return new TransactionGuard();
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static EagerQueueListeners queueEagerListeners() {
		return new EagerQueueListeners();
	}

	@Bean
	@ConditionalOnMissingBean
	Queues queueRegistry() {
		return new Queues();
	}

	@Bean
	@ConditionalOnMissingBean
	QueueMonitor queueMonitor(Queues queues) {
		return new QueueSnapshots(queues);
	}

	@Bean
	@ConditionalOnMissingBean
	QueueSettingsSource queueSettingsSource(KafkaQueueProperties properties, Environment environment,
			ConfigurableListableBeanFactory beanFactory, ObjectProvider<ConnectionPool> pools,
			DeprecatedKeys deprecated, QueueDefinitions definitions, Expressions expressions) {
		return new DeprecatedSettings(
				new QueueSettingsResolver(properties, environment, expressions, beanFactory.getBeanClassLoader(),
						pools.getIfAvailable(() -> () -> Integer.MAX_VALUE), definitions::ids),
				deprecated, definitions::ids);
	}

	@Bean
	@ConditionalOnMissingBean
	QueueRuntime queueRuntime(ObjectProvider<ConsumerFactory<?, ?>> consumerFactories,
			ObjectProvider<ProducerFactory<?, ?>> producerFactories, ObjectProvider<CircuitBreakerRegistry> breakers,
			ObjectProvider<QueueCircuitKey> circuitKeys, ConfigurableListableBeanFactory beanFactory) {
		QueueThreads threads = new QueueThreads(beanFactory.getBeanClassLoader());
		ConsumerFactory<?, ?> consumers = unique(consumerFactories);
		ProducerFactory<?, ?> producers = producerFactories.getIfUnique();
		return new QueueRuntime(TimeSource.SYSTEM, threads,
				new Clusters(consumers::getConfigurationProperties,
						(producers != null) ? producers::getConfigurationProperties : Map::of, threads),
				breakers.getIfUnique(CircuitBreakerRegistry::ofDefaults), circuitKeys.getIfUnique());
	}

	@Bean(QueueListener.CONTAINER_FACTORY)
	@ConditionalOnMissingBean(name = QueueListener.CONTAINER_FACTORY)
	QueueListenerContainerFactory queueListenerContainerFactory(ObjectProvider<ConsumerFactory<?, ?>> consumerFactories,
			QueueDefinitions definitions, QueueSettingsSource settings, QueueRuntime runtime, Queues queues,
			KafkaListenerAnnotationBeanPostProcessor<?, ?> listeners, ObjectProvider<RecordMessageConverter> converters,
			ObjectProvider<JsonPayloads> json, KafkaQueueProperties properties,
			ObjectProvider<AttemptObserver> observers, ObjectProvider<Inbox> inboxes, Environment environment,
			ListableBeanFactory beans) {
		QueueListenerContainerFactory factory = new QueueListenerContainerFactory(unique(consumerFactories),
				definitions, settings, runtime, queues, listeners.getMessageHandlerMethodFactory());
		factory.setRecordMessageConverter(converters.getIfUnique(() -> new OnDemandMessageConverter(json.getIfUnique(),
				SingletonSupplier.of(() -> converters(beans))::obtain)));
		factory
			.setIsolationLevel(QueueIsolation.of(unique(consumerFactories).getConfigurationProperties(), environment));
		factory.setMdc(properties.mdc().enabled());
		observers.ifUnique(factory::setAttemptObserver);
		factory.setInbox(inboxes::getIfAvailable);
		factory.setTransactions(() -> {
			KafkaAwareTransactionManager<?, ?> manager = beans.getBeanProvider(KafkaAwareTransactionManager.class)
				.getIfUnique();
			return (manager != null) ? manager.getProducerFactory() : null;
		});
		return factory;
	}

	@Bean
	@ConditionalOnMissingBean
	DeadLetterJobs queueDeadLetterJobs(KafkaQueueProperties properties, ObjectProvider<JobListener> listeners) {
		return new DeadLetterJobs(KafkaCluster::newConsumer, ManagementFactory.getRuntimeMXBean().getName(),
				properties.dlq().rules(), listeners.orderedStream().toList());
	}

	@Bean(initMethod = "start")
	@Lazy(false)
	@ConditionalOnMissingBean
	// With the runtime as a parameter, the checks end before their clients close.
	Doctor queueDoctor(Queues queues, QueueRuntime runtime, KafkaQueueProperties properties) {
		return new Doctor(queues, new SourceCheck(), new BrokerLoadCheck(), new LogWatch(),
				properties.doctor().settings(), runtime.threads());
	}

	@Bean
	@ConditionalOnMissingBean
	QueuesHealth queueHealth(Queues queues, Doctor doctor) {
		return new QueuesHealth(queues, doctor);
	}

	@Bean(initMethod = "start")
	@Lazy(false)
	@ConditionalOnMissingBean
	Reports queueReports(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			QueueRuntime runtime) {
		return new Reports(queues, doctor, deadLetters, jobs, runtime);
	}

	@Bean
	@ConditionalOnMissingBean
	DeadLetterBrowser queueDeadLetterBrowser(QueueRuntime runtime, KafkaQueueProperties properties) {
		return new DeadLetterBrowser((cluster) -> LetterScanner.open(cluster, runtime.time()::nanoTime),
				properties.dlq().search().settings(), runtime.time()::nanoTime);
	}

	@Bean(initMethod = "start")
	@Lazy(false)
	@ConditionalOnMissingBean
	DeadLetterWatch queueDeadLetterWatch(Queues queues, DeadLetterBrowser browser, KafkaQueueProperties properties,
			QueueRuntime runtime) {
		return new DeadLetterWatch(queues, browser, properties.metrics().validDlqDepthInterval(),
				properties.inbox().retention(), runtime.threads());
	}

	@Bean
	@Lazy(false)
	@ConditionalOnMissingBean
	CommitRenewal queueCommitRenewal(Queues queues, QueueRuntime runtime) {
		CommitRenewal renewal = new CommitRenewal(ManagementFactory.getRuntimeMXBean().getName());
		if (runtime.hasBroker()) {
			queues.forEach((queue) -> renewal.add(queue, runtime.chores("renewal")));
			queues.onRemoval(renewal::remove);
		}
		return renewal;
	}

	@Bean
	QueuePropertiesCheck queuePropertiesCheck(QueueDefinitions definitions, KafkaQueueProperties properties,
			Environment environment, ListableBeanFactory beans, EnvironmentVariables variables) {
		return new QueuePropertiesCheck(definitions, properties, environment, beans, variables);
	}

	/** The application's own converters, which Spring Kafka applies to payloads. */
	private static ConversionService converters(ListableBeanFactory beans) {
		FormattingConversionService converters = new FormattingConversionService();
		ApplicationConversionService.addBeans(converters, beans);
		return converters;
	}

	private static ConsumerFactory<?, ?> unique(ObjectProvider<ConsumerFactory<?, ?>> factories) {
		ConsumerFactory<?, ?> factory = factories.getIfUnique();
		if (factory == null) {
			throw new QueueConfigurationException(
					"Queues need a ConsumerFactory bean. There is none, or there are several and none is @Primary.",
					"Define a ConsumerFactory bean, or mark one as @Primary.");
		}
		return factory;
	}

}
