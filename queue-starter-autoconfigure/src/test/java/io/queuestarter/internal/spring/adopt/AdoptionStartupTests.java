package io.queuestarter.internal.spring.adopt;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.LoggingCommitCallback;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.testkit.KafkaBasics;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which listeners are adopted, with which ids and settings, and what start-up says. No
 * container starts.
 */
class AdoptionStartupTests {

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(Application.class)
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.admin.auto-create=false",
				"spring.kafka.consumer.group-id=shop", "kafka-queue.adopt=*");

	private final ApplicationContextRunner billing = this.runner.withBean(Billing.class);

	@Test
	void thisVersionOfSpringHasThePrivateFields() {
		assertThat(EnumSet.complementOf(EnumSet.of(PrivateField.MAX_RECOVERY_FAILURES)))
			.allMatch((field) -> field.find().isPresent());
	}

	@Test
	void settingsFollowTheListenerAndNotTheDefaultsOfQueues() {
		this.billing
			.withPropertyValues("spring.kafka.listener.concurrency=3",
					"spring.kafka.consumer.properties.max.poll.interval.ms=" + Integer.MAX_VALUE,
					"kafka-queue.defaults.group=other", "kafka-queue.defaults.ordering=unordered",
					"kafka-queue.defaults.delay=1m", "kafka-queue.defaults.timeout=1s",
					"kafka-queue.defaults.dispatch.tenant-header=tenant", "kafka-queue.defaults.lanes.header=lane",
					"kafka-queue.defaults.dlq.topic=letters")
			.run((context) -> {
				Queue queue = context.getBean(Queues.class).find("billing").orElseThrow();
				QueueProperties settings = queue.settings().properties();
				assertThat(queue.group()).isEqualTo("billing");
				assertThat(settings.ordering()).isEqualTo(Ordering.PARTITION);
				assertThat(settings.dispatch().maxInFlight()).isEqualTo(3);
				assertThat(settings.timeout()).hasMillis(Integer.MAX_VALUE);
				assertThat(settings.delay()).isZero();
				assertThat(queue.servedLanes()).isEmpty();
				assertThat(queue.topics().targets()).extracting(TargetTopic::name)
					.containsExactly("letters", "trips-billing-retry");
				assertThat(queue.isStarted()).isFalse();
			});
	}

	@Test
	void reportSaysWhatIsTakenOverWhatDiffersAndWhatIsNext() {
		try (LogLines lines = LogLines.of("io.queuestarter", Level.INFO)) {
			this.billing.run((context) -> assertThat(ids(context)).containsExactly("billing"));
			assertThat(lines.texts(Level.INFO)).anySatisfy((line) -> assertThat(line).contains("group 'billing'",
					"auto.offset.reset latest", "dead-lettered to trips-dlq", "records-lag", "kafka.queue.lag",
					"'ordering: key'", "kafka-queue.listeners.billing"));
		}
	}

	@Test
	void listenersWithoutAnIdGetAStableOneAndKeepTheirGroup() {
		this.runner.withBean(Nameless.class).run((context) -> {
			assertThat(ids(context)).containsExactlyInAnyOrder("nameless-refund", "nameless-on-fares",
					"nameless-on-tips-v2", "nameless-on-tolls");
			assertThat(context.getBean(Queues.class).all()).extracting(Queue::group).containsOnly("shop");
			assertThat(context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainerIds()).hasSize(4)
				.allMatch((id) -> id.contains("EndpointContainer#"));
		});
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			billing, nameless-refund    | 2
			[billing, NAMELESS_REFUND]  | 2
			billing,                    | 1
			"*"                         | 5
			''                          | 0
			false                       | 0
			""")
	void valueIsReadAsItIsTyped(String value, int queues) {
		this.billing.withBean(Nameless.class)
			.withPropertyValues("kafka-queue.adopt=" + value)
			.run((context) -> assertThat(ids(context)).hasSize(queues));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			kafka-queue.adopt=biling                               | some of [billing]
			kafka-queue.defaults.retry.max-attempts=-1             | kafka-queue.defaults.retry.max-attempts
			kafka-queue.listeners.billing.retry.max-attempts=5     | Set retry.rule to queue
			kafka-queue.listeners.billing.dispatch.max-in-flight=0 | between 1 and
			""")
	void mistakeFailsStartUp(String property, String advice) {
		this.billing.withPropertyValues(property)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(advice));
	}

	static Stream<Arguments> obstacles() {
		return Stream.of(Arguments.of(Seeking.class, "ConsumerSeekAware"),
				Arguments.of(WithConsumer.class, "Consumer parameter"), Arguments.of(Unreadable.class, "not today"),
				Arguments.of(OwnDeserializer.class, "its own deserializers"),
				Arguments.of(InTransaction.class, "Kafka transaction"),
				Arguments.of(Stopping.class, "retry.rule to queue"),
				Arguments.of(Overriding.class, "overrides handleRemaining"),
				Arguments.of(Audited.class, "billing.dlq.topic"), Arguments.of(Twins.class, "shares its group"),
				Arguments.of(OwnLetters.class, "billing.dlq.topic"));
	}

	@ParameterizedTest
	@MethodSource("obstacles")
	void listenerThatCannotKeepItsResultsStaysPlainOrFailsIfNamed(Class<?> listener, String reason) {
		try (LogLines lines = LogLines.of(ListenerAdoption.class.getName(), Level.WARN)) {
			this.runner.withBean(listener).run((context) -> {
				assertThat(ids(context)).isEmpty();
				assertThat(context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("billing"))
					.isExactlyInstanceOf(ConcurrentMessageListenerContainer.class);
			});
			assertThat(lines.texts(Level.WARN)).filteredOn((line) -> line.startsWith("Listener 'billing"))
				.singleElement()
				.asString()
				.contains(reason);
		}
		this.runner.withBean(listener)
			.withPropertyValues("kafka-queue.adopt=*, billing")
			.run((context) -> assertThat(context).getFailure().hasMessageContainingAll("'billing'", reason));
	}

	@ParameterizedTest
	@ValueSource(classes = { Retrying.class, Replying.class })
	void retryTopicsAndRepliesStayPlainUnlessNamed(Class<?> listener) {
		assertThat(warnings(this.runner.withBean(listener), 0)).contains("kafka-queue.adopt: \"*, billing\"");
	}

	@Test
	void settingThatIsNotFollowedIsNamedAndTheListenerAdopted() {
		assertThat(warnings(this.runner.withBean(Particular.class), 1)).contains("commitCallback", "ackCount",
				"micrometerTags", "listenerTaskExecutor");
	}

	@Test
	void listenerThatIsCreatedLateStaysPlainWithAWarning() {
		try (LogLines lines = LogLines.of(ListenerAdoption.class.getName(), Level.WARN)) {
			this.runner.withBean(Nameless.class)
				.withBean(Billing.class, Billing::new, (bean) -> bean.setLazyInit(true))
				.run((context) -> {
					assertThat(lines.texts(Level.WARN)).isEmpty();
					context.getBean(KafkaListenerEndpointRegistry.class).setAlwaysStartAfterRefresh(false);
					context.getBean(Billing.class);
				});

			assertThat(lines.texts(Level.WARN)).singleElement()
				.asString()
				.contains("'billing' (Billing.charge) stays a plain", "@RefreshScope");
		}
	}

	@Test
	void adoptionNeedsNoJsonMapper() {
		this.billing.withBean(JsonPayloads.class, () -> {
			throw new IllegalStateException("several mappers");
		}, (bean) -> bean.setLazyInit(true)).run((context) -> assertThat(ids(context)).containsExactly("billing"));
	}

	@Test
	void replacedRegistryLeavesAllListenersPlain() {
		KafkaListenerEndpointRegistry other = new KafkaListenerEndpointRegistry();
		KafkaListenerConfigurer last = (registrar) -> registrar.setEndpointRegistry(other);

		assertThat(warnings(
				this.billing.withInitializer((context) -> context.getBeanFactory().registerSingleton("last", last)), 0))
			.contains("replaced the endpoint registry");
		assertThat(other.getListenerContainerIds()).containsExactly("billing");
	}

	private static String warnings(ApplicationContextRunner application, int queues) {
		try (LogLines lines = LogLines.of(ListenerAdoption.class.getName(), Level.WARN)) {
			application.run((context) -> assertThat(ids(context)).hasSize(queues));
			return lines.texts(Level.WARN).toString();
		}
	}

	@Test
	void queueRuleReplacesAnErrorHandlerThatCannotBeFollowed() {
		this.runner.withBean(Stopping.class)
			.withPropertyValues("kafka-queue.listeners.billing.retry.rule=queue")
			.run((context) -> assertThat(ids(context)).containsExactly("billing"));
	}

	private static List<String> ids(AssertableApplicationContext context) {
		return context.getBean(Queues.class).all().stream().map(Queue::id).toList();
	}

	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	static class Application {

	}

	static class Billing {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(String trip) {
		}

	}

	static class Nameless {

		@KafkaListener(topics = "refunds")
		void refund(String trip) {
		}

		@KafkaListener(topics = "fares")
		@KafkaListener(topics = "tolls")
		void on(String fare) {
		}

		@KafkaListener(topics = "tips.v2")
		void on(Integer tip) {
		}

	}

	static class Seeking extends Billing implements ConsumerSeekAware {

	}

	static class WithConsumer {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(String trip, Consumer<?, ?> consumer) {
		}

	}

	static class Retrying {

		@Bean
		static ThreadPoolTaskScheduler scheduler() {
			return new ThreadPoolTaskScheduler();
		}

		@RetryableTopic
		@KafkaListener(id = "billing", topics = "trips")
		void charge(String trip) {
		}

	}

	static class Replying {

		@SendTo("receipts")
		@KafkaListener(id = "billing", topics = "trips")
		String charge(String trip) {
			return trip;
		}

	}

	static class Particular extends Billing {

		@Bean
		static ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>> customizer() {
			return (container) -> {
				ContainerProperties properties = container.getContainerProperties();
				properties.setCommitCallback(new LoggingCommitCallback());
				properties.setAckMode(ContainerProperties.AckMode.COUNT);
				properties.setMicrometerTags(Map.of("team", "payments"));
				properties.setListenerTaskExecutor(Runnable::run);
			};
		}

	}

	static class Unreadable extends Billing {

		@Bean
		static CommonErrorHandler handler() {
			return new DefaultErrorHandler() {

				@Override
				public boolean seeksAfterHandling() {
					throw new NoSuchFieldError("not today");
				}

			};
		}

	}

	static class OwnDeserializer extends Billing {

		@Bean
		static ConsumerFactory<Object, Object> consumers() {
			return new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", "localhost:1")) {

				@Override
				protected Consumer<Object, Object> createRawConsumer(Map<String, Object> properties) {
					properties.put("value.deserializer", StringDeserializer.class);
					return super.createRawConsumer(properties);
				}

			};
		}

	}

	static class InTransaction extends Billing {

		@Bean
		static KafkaTransactionManager<?, ?> manager() {
			return new KafkaTransactionManager<>(new DefaultKafkaProducerFactory<>(Map.of("transactional.id", "tx-")));
		}

	}

	static class Stopping extends Billing {

		@Bean
		static CommonErrorHandler handler() {
			return new CommonContainerStoppingErrorHandler();
		}

	}

	static class Overriding extends Billing {

		@Bean
		static CommonErrorHandler handler() {
			return new DefaultErrorHandler() {

				@Override
				public void handleRemaining(Exception error, List<ConsumerRecord<?, ?>> records,
						Consumer<?, ?> consumer, MessageListenerContainer container) {
					consumer.commitSync();
				}

			};
		}

	}

	static class Twins extends Billing {

		@KafkaListener(id = "twin", topics = "trips", groupId = "billing")
		void chargeToo(String trip) {
		}

	}

	static class Audited extends Billing {

		@KafkaListener(id = "audit", topicPattern = "trips.*")
		void audit(String trip, Consumer<?, ?> consumer) {
		}

	}

	static class OwnLetters {

		@KafkaListener(id = "billing", topics = { "trips", "trips-dlq" })
		void charge(String trip) {
		}

	}

}
