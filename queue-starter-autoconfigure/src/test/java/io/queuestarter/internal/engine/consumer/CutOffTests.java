package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance loses its connection to Kafka while it retries records.
 */
@Tag("slow")
class CutOffTests {

	@ParameterizedTest
	@Cases(value = "session.timeout.ms=10000", variants = "group.protocol=consumer")
	void nothingStartsUntilTheGroupAnswersAgain(String property) {
		try (Relay relay = new Relay(); Cluster cluster = Cluster.behind(relay, "PLAINTEXT", Map.of())) {
			String topic = cluster.newTopic("cut", 1);
			cluster.send(topic, 1, 20);
			try (QueueApp app = QueueApp.of(Provider.class)
				.with("topic", topic)
				.with("property", property)
				.with("spring.kafka.bootstrap-servers", relay.bootstrap())
				.start()) {
				Provider provider = app.bean(Provider.class);
				QueueApp.eventually().until(() -> provider.calls.get() > 40);

				relay.refuse();
				Charges.awaitFinding(app, "CUT_OFF");
				QueueApp.eventually().until(() -> app.queue(Charges.ID).inFlight() == 0);
				int calls = provider.calls.get();
				provider.isUp = true;

				QueueApp.eventually().during(Duration.ofSeconds(2)).until(() -> provider.calls.get() == calls);
				relay.heal();
				RigService.patiently().ignoreExceptions().until(() -> cluster.committed(topic, topic) == 20);
				assertThat(Charges.findings(app)).noneMatch((finding) -> finding.startsWith("CUT_OFF"));
			}
		}
	}

	@Test
	void recordsStartWhileARebalanceWaitsForASlowMember() {
		String topic = Broker.newTopic("rebalance", 1);
		List<String> other = List.of(Broker.newTopic("other", 1));
		try (QueueApp app = QueueApp.of(Charges.class)
			.with("topic", topic)
			.with("listener-properties", "session.timeout.ms=10000")
			.start();
				KafkaConsumer<String, String> slow = member(topic);
				KafkaConsumer<String, String> joining = member(topic)) {
			slow.subscribe(other);
			QueueApp.eventually()
				.pollInSameThread()
				.until(() -> slow.poll(Duration.ofMillis(100)).isEmpty() && !slow.assignment().isEmpty()
						&& !app.queue(Charges.ID).partitions().isEmpty());
			Broker.send(topic, null, "first");
			Charges.awaitHandled(1, app);
			joining.subscribe(other);

			RigService.patiently()
				.pollInSameThread()
				.during(Duration.ofSeconds(16))
				.until(() -> joining.poll(Duration.ofMillis(100)).isEmpty()
						&& Broker.send(topic, null, "next").hasOffset());

			Charges.awaitHandled((int) Broker.end(new TopicPartition(topic, 0)), app);
			assertThat(app.queue(Charges.ID).commitProblem()).contains("Rebalance");
			// The other one would wait for it when it is closed.
			slow.unsubscribe();
		}
	}

	private static KafkaConsumer<String, String> member(String group) {
		return new KafkaConsumer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "group.id", group, "enable.auto.commit", false,
						"partition.assignment.strategy", CooperativeStickyAssignor.class.getName()),
				new StringDeserializer(), new StringDeserializer());
	}

	static class Provider {

		final AtomicInteger calls = new AtomicInteger();

		volatile boolean isUp;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", properties = "${property}",
				maxAttempts = "10000")
		void charge(String value) {
			this.calls.incrementAndGet();
			if (!this.isUp) {
				throw new QueueRetryException(Duration.ofMillis(300));
			}
		}

	}

}
