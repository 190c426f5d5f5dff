package io.queuestarter.internal.engine.consumer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The broker stands still while a flood is moved to the side topic.
 */
@Tag("slow")
class FrozenBrokerTests {

	private static final int RECORDS = 30_000;

	/** The longer time outlasts the session. */
	@ParameterizedTest
	@ValueSource(ints = { 20, 60 })
	@Variant(of = "ClientFaultTests#outageRepeatsNoCopy")
	void noRecordRunsTwice(int seconds, @TempDir Path folder) {
		try (BrokerProcess broker = BrokerProcess.start(folder)) {
			broker.createTopic("flood", 2);
			send(broker);
			try (QueueApp app = QueueApp.of(Provider.class)
				.with("spring.kafka.bootstrap-servers", broker.bootstrap())
				.with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
				.start()) {
				Queue queue = app.queue("flood");
				RigService.patiently()
					.pollInterval(Duration.ofMillis(1))
					.until(() -> queue.copyWriter().counts().copied(Destination.Kind.SIDE) > 3_000
							&& queue.copyWriter().counts().moving() > 500);

				broker.freeze();
				RigService.patiently()
					.during(Duration.ofSeconds(seconds))
					.until(() -> queue.copyWriter().counts().moving() > 0);
				assertThat(queue.copyWriter().problem()).contains("flood-flood-retry");
				broker.thaw();

				Map<String, Integer> calls = app.bean(Provider.class).calls;
				RigService.patiently()
					.during(Duration.ofSeconds(3))
					.until(() -> calls.size() == RECORDS
							&& queue.partitions().stream().allMatch((view) -> view.lag() == 0));
				assertThat(calls.values().stream().filter((count) -> count > 1).count()).as("repeated records")
					.isZero();
			}
		}
	}

	private static void send(BrokerProcess broker) {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", broker.bootstrap(), "max.in.flight.requests.per.connection", 1),
				new StringSerializer(), new StringSerializer())) {
			for (int number = 0; number < RECORDS; number++) {
				producer.send(new ProducerRecord<>("flood", number % 2, (String) null, "charge " + number,
						List.of(new RecordHeader("tenant", Broker.bytes("large")))));
			}
		}
	}

	static class Provider {

		final Map<String, Integer> calls = new ConcurrentHashMap<>();

		@QueueListener(id = "flood", topics = "flood", groupId = "flood")
		void charge(String value) {
			this.calls.merge(value, 1, Integer::sum);
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
		}

	}

}
