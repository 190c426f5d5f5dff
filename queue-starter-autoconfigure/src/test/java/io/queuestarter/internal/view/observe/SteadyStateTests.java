package io.queuestarter.internal.view.observe;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What months of work must not do to a process: fill it with meters, or have it killed by
 * a health check.
 */
@Tag("broker")
class SteadyStateTests {

	@Test
	void metersDoNotGrowWithRecordsCommitsAndRestarts() {
		String topic = Broker.newTopic("steady", 2);
		try (QueueApp app = QueueApp.of(Varied.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.ledger.commit-interval", "10ms")
			.with("kafka-queue.defaults.retry.max-attempts", "1")
			.with("kafka-queue.listeners.varied.lanes.header", "lane")
			.with("kafka-queue.listeners.varied.circuit-breaker.key-header", "lane")
			.prepare((context) -> context.registerBean(MeterRegistry.class, () -> new SimpleMeterRegistry()))
			.start()) {
			MessageListenerContainer container = Objects
				.requireNonNull(app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("varied"));
			send(topic, 0);
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 200);
			List<Meter.Id> before = meters(app);

			for (int restart = 1; restart <= 3; restart++) {
				container.stop();
				container.start();
				send(topic, 200 * restart);
				int sent = 200 * (restart + 1);
				QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == sent);
			}

			assertThat(before).isNotEmpty();
			assertThat(meters(app)).containsExactlyInAnyOrderElementsOf(before);
		}
	}

	private static void send(String topic, int first) {
		Broker.sendAll(IntStream.range(first, first + 200).mapToObj((number) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, number % 2,
					Broker.bytes("key-" + number), Broker.bytes(Integer.toString(number)));
			record.headers().add("lane", Broker.bytes("lane-" + number));
			return record;
		}));
	}

	private static List<Meter.Id> meters(QueueApp app) {
		return app.bean(MeterRegistry.class)
			.getMeters()
			.stream()
			.map(Meter::getId)
			.filter((id) -> id.getName().startsWith("kafka.queue"))
			.toList();
	}

	@Test
	void slowHandlersAndRevokedRecordsLeaveAQueueHealthy() {
		try (Trial trial = Trial.on("patient", 2)) {
			Hold hold = new Hold();
			trial.work((record) -> {
				hold.await();
				return true;
			});
			trial.send(2, 50);
			QueueApp first = trial.start("kafka-queue.defaults.shutdown.drain-timeout=100ms",
					"kafka-queue.defaults.dispatch.max-in-flight=4");
			hold.awaitArrived(4);

			QueueApp second = trial.start("kafka-queue.defaults.dispatch.max-in-flight=4");
			hold.awaitArrived(8);

			for (QueueApp app : List.of(first, second)) {
				Trial.awaitPartitions(app, 1);
				assertThat(app.health(Trial.QUEUE).status()).isEqualTo(QueueHealth.UP);
				assertThat(Trial.queue(app).partitions().get(0).outstanding()).isLessThanOrEqualTo(25);
			}
			hold.release();
			trial.awaitHandled(50);
		}
	}

	static class Varied {

		@QueueListener(id = "varied", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			if (value.endsWith("7")) {
				throw new IllegalArgumentException("Order " + value + " is unknown");
			}
		}

	}

}
