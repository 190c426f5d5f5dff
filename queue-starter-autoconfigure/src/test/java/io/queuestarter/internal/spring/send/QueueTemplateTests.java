package io.queuestarter.internal.spring.send;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.core.KafkaTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Records of the template reach queues with default settings.
 */
@Tag("broker")
class QueueTemplateTests {

	@Test
	void recordsHaveTheirKeyTimeLaneAndHeaders() {
		String topic = Broker.newTopic("template", 1);
		try (QueueApp app = QueueApp.of(Billing.class)
			.with("topic", topic)
			.with("spring.kafka.producer.acks", "0")
			.with("kafka-queue.listeners.billing.lanes.header", "tenancy")
			.with("kafka-queue.listeners.billing.lanes.named.test.values", "load-test")
			.start()) {
			QueueTemplate queues = app.bean(QueueTemplate.class);
			Map<String, String> runs = app.bean(Billing.class).runs;
			Instant due = Instant.now().plusSeconds(2);

			assertThat(queues.send(topic, new Trip("plain")).join().offset()).isZero();
			queues.to(topic).key("card").lane("test").header("note", "grüß").send(new Trip("forward")).join();
			queues.to(topic).at(due).send(new Trip("at"));
			queues.to(topic).after(Duration.ofSeconds(2)).send(new Trip("after"));

			QueueApp.eventually().until(() -> runs.size() == 5);
			assertThat(runs).containsEntry("plain", "default null null")
				.containsEntry("forward", "test card grüß")
				.containsEntry("forwarded", "test null null");
			assertThat(List.of("at", "after"))
				.allMatch((card) -> !app.bean(Billing.class).times.get(card).isBefore(due));
			assertThatIllegalArgumentException().isThrownBy(() -> queues.to(topic).lane("tset"))
				.withMessageContaining("[default, test, unknown]");
			assertThatIllegalArgumentException()
				.isThrownBy(() -> queues.to(topic).after(Duration.ofDays(31)).send("late"));
			assertThat(app.context().getBeansOfType(KafkaTemplate.class)).hasSize(1);
			assertThat(app.bean(KafkaTemplate.class).getProducerFactory().getConfigurationProperties())
				.containsEntry("value.serializer", StringSerializer.class)
				.containsEntry("acks", "0");
		}
	}

	@Test
	void resultFailsIfTheBrokerRefusesTheRecord() {
		String topic = Broker.newTopic("refusing", 1, Map.of("max.message.bytes", "200"));
		try (QueueApp app = QueueApp.of().start()) {
			QueueTemplate queues = app.bean(QueueTemplate.class);

			assertThat(queues.send(topic, "x".repeat(1000))).failsWithin(Duration.ofSeconds(30))
				.withThrowableThat()
				.withRootCauseInstanceOf(RecordTooLargeException.class);
			assertThatIllegalArgumentException().isThrownBy(() -> queues.to(topic).lane("test"))
				.withMessageContaining("kafka-queue.defaults.lanes.header");
		}
	}

	record Trip(String card) {
	}

	static class Billing {

		final Map<String, String> runs = new ConcurrentHashMap<>();

		final Map<String, Instant> times = new ConcurrentHashMap<>();

		@Autowired
		QueueTemplate queues;

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(Trip trip, ConsumerRecord<String, String> record, QueueContext context) {
			if (trip.card().equals("forward")) {
				this.queues.send(record.topic(), new Trip("forwarded")).join();
			}
			this.times.put(trip.card(), Instant.now());
			this.runs.put(trip.card(),
					context.lane() + " " + record.key() + " " + LenientHeaders.text(record.headers(), "note"));
		}

	}

}
