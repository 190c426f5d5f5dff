package io.queuestarter;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.util.Assert;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * A queue that replaces a plain listener takes over its container factory, or says what
 * it leaves behind.
 */
@Tag("broker")
class ContainerFactoryTests {

	private static final String FACTORY = "kafkaListenerContainerFactory";

	private final String topic = Broker.newTopic("factory", 1);

	@Test
	void queueTakesConsumerFactoryConverterFilterInterceptorAndAutoStartup() {
		Stream.of("a,b", "filtered", "dropped", "bad").forEach((value) -> Broker.send(this.topic, null, value));

		// The application's own clients would find no broker.
		try (QueueApp app = app(Factories.class, Billing.class).with("factory", FACTORY)
			.with("spring.kafka.bootstrap-servers", "localhost:1")
			.start()) {
			assertThat(app.queue(this.topic).isStarted()).isFalse();
			app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(this.topic).start();
			awaitCommit(4);

			assertThat(app.bean(Billing.class).calls).containsExactly(List.of("A", "B"));
			assertThat(DeadLetter.count(this.topic + "-dlq")).isEqualTo(1);
			assertThat(app.log().texts(Level.WARN)).filteredOn((line) -> line.contains(" ignore "))
				.singleElement()
				.asString()
				.contains("the error handler of");
		}
	}

	@Test
	void queueTakesTheBatchFlag() {
		Stream.of("a", "b").forEach((value) -> Broker.send(this.topic, null, value));

		try (QueueApp app = app(Billing.class).with("factory", FACTORY)
			.with("spring.kafka.listener.type", "batch")
			.start()) {
			awaitCommit(2);
			assertThat(app.bean(Billing.class).calls).containsExactly(List.of("a", "b"));
		}
	}

	@Test
	void expressionsSeeTheListenerAlthoughItsFactoryIsCreatedMeanwhile() {
		try (QueueApp app = app(SelfNamed.class, Factories.class).start()) {
			assertThat(app.bean(Queues.class).all()).extracting(Queue::id).containsExactly("SelfNamed");
		}
	}

	@Test
	void withoutTheAttributeAFilterOrInterceptorFailsStartUp() {
		assertThatException().isThrownBy(app(Factories.class, Billing.class).with("batch", false)::start)
			.withStackTraceContaining("would ignore the filter")
			.withStackTraceContaining("would ignore the record interceptor")
			.withStackTraceContaining("containerFactory = \"" + FACTORY)
			.withStackTraceContaining("containerFactory = \"none\"");
	}

	@Test
	void noneDoesWithoutTheFactory() {
		Stream.of("filtered", "dropped").forEach((value) -> Broker.send(this.topic, null, value));

		try (QueueApp app = app(Factories.class, Billing.class).with("factory", "none").start()) {
			awaitCommit(2);

			assertThat(app.bean(Billing.class).calls).flatMap((trips) -> trips).containsExactly("filtered", "dropped");
			assertThat(warnings(app)).doesNotContain(" ignore ");
		}
	}

	/** Spring Boot gives the only filter bean to its factory. */
	@Test
	void filterThatAnotherQueueNamesAndOtherSettingsFailNoStart() {
		assertThatException().isThrownBy(app(Filter.class, Billing.class)::start)
			.withStackTraceContaining("would ignore the filter");

		try (QueueApp app = app(Filter.class, Filtered.class, Billing.class)
			.with("spring.kafka.listener.concurrency", 2)
			.start()) {
			assertThat(warnings(app)).contains("ignore the concurrency").doesNotContain("the filter");
		}
	}

	@Test
	void unknownFactoryOrDisabledStarterFailsStartUp() {
		assertThatException().isThrownBy(app(Billing.class).with("factory", "kafkaFactory")::start)
			.withStackTraceContaining("Use one of [" + FACTORY);
		assertThatException()
			.isThrownBy(app(Billing.class).with("factory", FACTORY).with("kafka-queue.enabled", false)::start)
			.withStackTraceContaining(QueueListener.CONTAINER_FACTORY);
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(beans).with("topic", this.topic).logging("io.queuestarter", Level.WARN);
	}

	private static String warnings(QueueApp app) {
		return String.join("\n", app.log().texts(Level.WARN));
	}

	private void awaitCommit(int offset) {
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic + "-new", this.topic) == offset);
	}

	static class Billing {

		final List<List<String>> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "${topic}", topics = "${topic}", groupId = "${topic}-new", containerFactory = "${factory:}",
				batch = "${batch:}")
		void charge(List<String> trips) {
			Assert.isTrue(!trips.contains("BAD"), "declined");
			this.calls.add(trips);
		}

	}

	static class Filter {

		@Bean
		RecordFilterStrategy<Object, Object> heartbeats() {
			return (record) -> "heartbeat".equals(record.value());
		}

	}

	static class Filtered {

		@QueueListener(id = "filtered", topics = "${topic}", groupId = "${topic}-filtered", filter = "heartbeats")
		void audit(String trip) {
		}

	}

	static class SelfNamed {

		@QueueListener(id = "#{__listener.class.simpleName}", topics = "${topic}", groupId = "${topic}",
				containerFactory = FACTORY)
		void charge(String trip) {
		}

	}

	static class Factories {

		@Bean(FACTORY)
		ConcurrentKafkaListenerContainerFactory<String, String> factory() {
			var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
			factory
				.setConsumerFactory(new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap()),
						new StringDeserializer(), new StringDeserializer()));
			factory.setRecordMessageConverter(new MessagingMessageConverter() {

				@Override
				protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, Type type) {
					return List.of(record.value().toString().toUpperCase(Locale.ROOT).split(","));
				}

			});
			factory.setRecordFilterStrategy((record) -> record.value().equals("filtered"));
			factory.setRecordInterceptor((record, consumer) -> record.value().equals("dropped") ? null : record);
			factory.setCommonErrorHandler(new DefaultErrorHandler());
			factory.setAutoStartup(false);
			return factory;
		}

	}

}
