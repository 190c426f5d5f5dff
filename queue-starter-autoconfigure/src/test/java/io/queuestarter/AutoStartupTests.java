package io.queuestarter;

import java.util.List;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.observe.QueueHealth;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Which queues start with {@code spring.kafka.listener.auto-startup=false}. */
@Tag("broker")
class AutoStartupTests {

	@Test
	void onlyThoseThatSaySoStartAndTheOthersCanBeStarted() {
		String topic = Broker.newTopic("startup", 1);
		Broker.send(topic, null, "trip");

		try (QueueApp app = QueueApp.of(Charges.class, Others.class, Factories.class)
			.with("topic", topic)
			.with("kafka-queue.adopt", "adopted,adopted-eager")
			.with("spring.kafka.listener.auto-startup", false)
			.logging("io.queuestarter", Level.INFO)
			.start()) {
			app.bean(QueueRegistry.class).put("code", String.class, (trip) -> {
			}, (options) -> options.topics(topic).groupId(topic + "-code"));

			assertThat(started(app)).containsExactly("adopted-eager", "eager", "of-eager-factory");
			assertThat(app.health(Charges.ID).status()).isEqualTo(QueueHealth.UP);
			assertThat(app.log().textsFrom(Level.INFO)).noneMatch((line) -> line.contains("auto-startup"));

			app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID).start();

			Charges.awaitHandled(1, app);
			QueueApp.eventually().untilAsserted(() -> assertThat(started(app)).contains("charges-letters"));
		}
	}

	private static List<String> started(QueueApp app) {
		return app.bean(Queues.class).all().stream().filter(Queue::isStarted).map(Queue::id).toList();
	}

	static class Others {

		@QueueListener(id = "eager", topics = "${topic}", groupId = "${topic}-1", autoStartup = "true")
		void eager(String trip) {
		}

		@QueueListener(id = "of-eager-factory", topics = "${topic}", groupId = "${topic}-2",
				containerFactory = "eagerFactory")
		void ofEagerFactory(String trip) {
		}

		@QueueListener(id = "of-factory", topics = "${topic}", groupId = "${topic}-3", containerFactory = "factory")
		void ofFactory(String trip) {
		}

		@KafkaListener(id = "adopted", topics = "${topic}", groupId = "${topic}-4")
		void adopted(String trip) {
		}

		@KafkaListener(id = "adopted-eager", topics = "${topic}", groupId = "${topic}-5", autoStartup = "true")
		void adoptedEager(String trip) {
		}

		@QueueDeadLetterListener(queue = Charges.ID)
		void failed(QueueDeadLetter letter) {
		}

	}

	static class Factories {

		@Bean
		ConcurrentKafkaListenerContainerFactory<Object, Object> factory(ConsumerFactory<Object, Object> consumers) {
			var factory = new ConcurrentKafkaListenerContainerFactory<Object, Object>();
			factory.setConsumerFactory(consumers);
			return factory;
		}

		@Bean
		ConcurrentKafkaListenerContainerFactory<Object, Object> eagerFactory(
				ConsumerFactory<Object, Object> consumers) {
			var factory = factory(consumers);
			factory.setAutoStartup(true);
			return factory;
		}

	}

}
