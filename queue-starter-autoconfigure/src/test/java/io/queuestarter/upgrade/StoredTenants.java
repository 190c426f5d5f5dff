package io.queuestarter.upgrade;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue with tenants and a changed rate, as a release left it. The backlog of the
 * tenant {@code paused} is deferred in the side topic. The one record of {@code busy}
 * waits for its service. {@code healthy} has a rate, and its records are finished.
 */
record StoredTenants(Release release) {

	static final String ID = "events";

	static final String FILES = "tenants-";

	static final String RATE = "90000/m";

	static final int PAUSED = 400;

	private static final int HEALTHY = 10;

	String topic() {
		return "tenants." + this.release.name();
	}

	String sideTopic() {
		return topic() + "-" + ID + "-retry";
	}

	void record() throws IOException {
		Broker.createTopic(topic(), 1, Map.of());
		try (QueueApp app = app().start()) {
			Http http = Http.actuator(app);
			command(http, "/rate", Map.of("value", RATE, "reason", "INC-7"));
			command(http, "/rate", Map.of("value", "60000/h", "tenant", "healthy", "reason", "INC-7"));
			command(http, "", Map.of("action", "pause", "tenant", "paused", "reason", "INC-7"));
			send("busy", 1);
			send("paused", PAUSED);
			send("healthy", HEALTHY);
			RigService.patiently().until(() -> app.bean(Events.class).delivered.size() == HEALTHY && isDeferred());
			RigService.patiently().until(() -> StoredData.isReported(topic(), "STATUS", "tenants.listed=3"));
		}
		assertThat(isDeferred()).isTrue();
		StoredData.saveWithReports(this.release, FILES, topic());
	}

	private boolean isDeferred() {
		OffsetAndMetadata commit = Broker.committed(topic(), sideTopic(), 0);
		return commit != null && commit.metadata().startsWith("qs7");
	}

	private static void command(Http http, String path, Map<String, String> parameters) {
		RigService.patiently().untilAsserted(() -> {
			Http.Answer answer = http.post("queues/" + ID + path, parameters);
			assertThat(answer.status()).as(answer.body()).isEqualTo(200);
		});
	}

	private void send(String tenant, int count) {
		Broker.sendAll(values(tenant, count).stream().map((value) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic(), 0, Broker.bytes(tenant),
					Broker.bytes(value));
			record.headers().add("tenant", Broker.bytes(tenant));
			return record;
		}));
	}

	static List<String> values(String tenant, int count) {
		return IntStream.range(0, count).mapToObj((number) -> tenant + "-" + number).toList();
	}

	void restore() {
		StoredData.of(this.release, FILES, topic(), topic()).restoreFor(topic());
	}

	/** The small window keeps the recorded backlog short. */
	QueueApp.Builder app() {
		return Billing.exposed(QueueApp.of(Events.class))
			.with("topic", topic())
			.with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
			.with("kafka-queue.defaults.dispatch.max-in-flight", 10)
			.with("kafka-queue.defaults.ledger.capacity", 200);
	}

	static class Events {

		final Collection<String> delivered = new ConcurrentLinkedQueue<>();

		private final boolean isRepaired;

		Events(Environment environment) {
			this.isRepaired = environment.getProperty("repaired", Boolean.class, false);
		}

		@QueueListener(id = ID, topics = "${topic}", groupId = "${topic}")
		void deliver(String event) {
			if (!this.isRepaired && event.startsWith("busy")) {
				throw new QueueBusyException(Duration.ofSeconds(30), null);
			}
			this.delivered.add(event);
		}

	}

}
