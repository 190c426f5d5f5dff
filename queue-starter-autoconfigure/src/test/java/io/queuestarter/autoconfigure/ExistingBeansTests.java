package io.queuestarter.autoconfigure;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.micrometer.observation.ObservationRegistry;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Positive;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.GenericMessageListener;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.validation.Validator;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.KafkaBasics;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The dependency alone changes nothing, whatever beans the application has. No broker is
 * needed, since no listener starts.
 */
class ExistingBeansTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withUserConfiguration(Application.class);

	@Test
	void applicationWithoutQueuesMayHaveSeveralOfEachBean() {
		ApplicationContextRunner crowded = this.runner;
		for (String name : List.of("first", "second")) {
			crowded = crowded
				.withBean(name + "Consumers", ConsumerFactory.class, () -> new DefaultKafkaConsumerFactory<>(Map.of()))
				.withBean(name + "Producers", ProducerFactory.class, () -> new DefaultKafkaProducerFactory<>(Map.of()))
				.withBean(name + "Template", KafkaTemplate.class,
						() -> new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(Map.of())))
				.withBean(name + "Validator", LocalValidatorFactoryBean.class)
				.withBean(name + "Mapper", JsonMapper.class, () -> new JsonMapper())
				.withBean(name + "Observations", ObservationRegistry.class, ObservationRegistry::create)
				.withBean(name + "Breakers", CircuitBreakerRegistry.class, CircuitBreakerRegistry::ofDefaults)
				.withBean(name + "Converter", MessagingMessageConverter.class, () -> new MessagingMessageConverter())
				.withBean(name + "Database", DataSource.class, DriverManagerDataSource::new);
		}
		crowded = crowded.withBean("kafkaListenerContainerFactory", ConcurrentKafkaListenerContainerFactory.class);

		crowded.run((context) -> assertThat(context).hasNotFailed());
		crowded.withBean(Billing.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("several and none is @Primary"));
	}

	@Test
	void applicationMayLackSpringKafkasBeansUnlessItHasQueues() {
		ApplicationContextRunner bare = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(KafkaQueueAutoConfiguration.class,
					QueueTemplateAutoConfiguration.class, QueuePushAutoConfiguration.class));

		bare.run((context) -> assertThat(context).hasNotFailed());
		bare.withBean(Billing.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Add @EnableKafka"));
	}

	@Test
	void beansOfTheApplicationKeepTheirNamesAndItsFactoryIsPreferred() {
		this.runner.withBean("queueMonitor", String.class, () -> "own")
			.withBean(FactoryUser.class)
			.withBean(Billing.class)
			.run((context) -> {
				assertThat(context.getBean("queueMonitor")).isEqualTo("own");
				assertThat(context.getBean(FactoryUser.class).factory())
					.isSameAs(context.getBean("kafkaListenerContainerFactory"));
				assertThat(context.getBean(FactoryUser.class).all()).extracting("consumerFactory")
					.hasSize(2)
					.doesNotContainNull();
				assertThat(context.getBeanDefinitionNames())
					.filteredOn((name) -> name.startsWith("queue") && !name.startsWith("queueStarter"))
					.containsOnly("queueMonitor", "queuesHealthIndicator", QueueListener.CONTAINER_FACTORY);
			});
	}

	@Test
	void transactionBeansStayAsTheyAreWithoutAnInbox() {
		DataSourceTransactionManager manager = new DataSourceTransactionManager(new DriverManagerDataSource());
		manager.setTransactionExecutionListeners(List.of());
		TransactionTemplate template = new TransactionTemplate(manager);
		template.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);

		this.runner.withBean(DataSource.class, manager::getDataSource)
			.withBean(DataSourceTransactionManager.class, () -> manager)
			.withBean(TransactionTemplate.class, () -> template)
			.run((context) -> assertThat(context.getBean(TransactionTemplate.class).getTransactionManager())
				.isSameAs(manager));
	}

	@Test
	void interceptorThatALibrarySetsOnEachFactoryFailsOnlyTheStartOfQueues() {
		try (LogLines lines = LogLines.of("io.queuestarter", Level.WARN)) {
			this.runner.withBean(Tracing.class).run((context) -> assertThat(context).hasNotFailed());
			assertThat(lines.texts(Level.WARN)).noneMatch((line) -> line.contains("RecordInterceptor"));

			this.runner.withBean(Tracing.class)
				.withBean(Billing.class)
				.run((context) -> assertThat(context).getFailure()
					.hasStackTraceContaining("would ignore the record interceptor"));
		}
	}

	@Test
	void classOfAQueueMayDefineTheBeansThatQueuesUse() {
		this.runner.withUserConfiguration(AllInOne.class)
			.withInitializer((context) -> ((DefaultListableBeanFactory) context.getBeanFactory())
				.setAllowCircularReferences(false))
			.run((context) -> assertThat(context.getBean(Queues.class).all()).hasSize(1));
	}

	@Test
	@SuppressWarnings("unchecked")
	void onlyQueuesAreValidatedAlsoWithSeveralValidators() {
		Validated listeners = new Validated();
		try (QueueSimulator queues = QueueSimulator.of(listeners, new ByType())) {
			queues.send("by-type", new Fare(1)).awaitProcessed();
			assertThat(queues.send("by-type", new Fare(-1)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
			queues.send("validated", new Fare(1)).awaitProcessed();
			assertThat(queues.send("validated", new Fare(-1)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
			((GenericMessageListener<Object>) listeners.registry.getListenerContainer("plain")
				.getContainerProperties()
				.getMessageListener()).onMessage(new ConsumerRecord<>("fares", 0, 0, null, new Fare(-2)), null, null);

			assertThat(listeners.fares).containsExactly(new Fare(1), new Fare(-2));
		}
	}

	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	static class Application {

	}

	static class Billing {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing", autoStartup = "false")
		void charge(String trip) {
		}

	}

	static class AllInOne extends Billing implements QueueCircuitKey {

		@Bean
		RecordMessageConverter converter() {
			return new MessagingMessageConverter();
		}

		@Bean
		ConsumerFactory<Object, Object> consumers() {
			return new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", "localhost:1", "key.deserializer",
					StringDeserializer.class, "value.deserializer", StringDeserializer.class));
		}

		@Bean
		CircuitBreakerRegistry breakers() {
			return CircuitBreakerRegistry.ofDefaults();
		}

		@Bean
		ObservationRegistry observations() {
			return ObservationRegistry.create();
		}

		@Override
		public String keyOf(String queue, ConsumerRecord<byte[], byte[]> record) {
			return record.topic();
		}

	}

	record FactoryUser(ConcurrentKafkaListenerContainerFactory<?, ?> factory,
			List<KafkaListenerContainerFactory<?>> all) {
	}

	static class Tracing implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (bean instanceof ConcurrentKafkaListenerContainerFactory<?, ?> factory) {
				factory.setRecordInterceptor((record, consumer) -> record);
			}
			return bean;
		}

	}

	record Fare(@Positive int cents) {
	}

	@QueueListener(id = "by-type", topics = "typed", groupId = "by-type")
	static class ByType {

		@KafkaHandler
		void fare(@Valid Fare fare) {
		}

		@KafkaHandler(isDefault = true)
		void other(Object payload) {
		}

	}

	static class Validated {

		final List<Fare> fares = new ArrayList<>();

		@Autowired
		KafkaListenerEndpointRegistry registry;

		@QueueListener(id = "validated", topics = "fares", groupId = "queue")
		void queue(@Valid Fare fare) {
			this.fares.add(fare);
		}

		@KafkaListener(id = "plain", topics = "fares", autoStartup = "false")
		void plain(@Valid Fare fare) {
			this.fares.add(fare);
		}

		@Bean
		LocalValidatorFactoryBean constraints() {
			return new LocalValidatorFactoryBean();
		}

		@Bean
		Validator forms() {
			return Validator.forInstanceOf(Path.class, (path, errors) -> errors.reject("never"));
		}

	}

}
