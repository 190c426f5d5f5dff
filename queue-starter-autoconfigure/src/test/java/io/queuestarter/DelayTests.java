package io.queuestarter;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Queues whose records must have a minimum age.
 */
@Tag("broker")
class DelayTests {

	private static final long DELAY = 2000;

	@Test
	void recordIsNeverEarly() {
		String topic = Broker.newTopic("delayed", 3);
		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.queue("delayed").partitions().size() == 3);
			long now = System.currentTimeMillis();
			send(topic, 0, now - DELAY, "due");
			send(topic, 1, now, "young");
			send(topic, 1, now - DELAY, "due, but behind");
			send(topic, 2, now + Duration.ofMinutes(50).toMillis(), "from the future");
			Map<String, Long> handled = app.bean(Handler.class).handled;

			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 4);
			assertThat(handled.get("young")).isGreaterThanOrEqualTo(now + DELAY);
			assertThat(handled.get("due, but behind")).isGreaterThanOrEqualTo(now + DELAY);
			assertThat(handled.get("from the future")).isGreaterThanOrEqualTo(now + DELAY);
			QueueApp.eventually()
				.untilAsserted(
						() -> assertThat(app.queue("delayed").partitions()).extracting(PartitionView::delayedUntil)
							.containsOnlyNulls());
		}
	}

	@Test
	void dueRecordDoesNotWaitAndAYoungOneIsNotEarlyAfterARestart() {
		String topic = Broker.newTopic("delayed", 1);
		long sent = System.currentTimeMillis();
		send(topic, 0, sent - Duration.ofHours(1).toMillis(), "due");
		send(topic, 0, sent, "young");
		try (QueueApp app = app(topic).with("delay", "1h").start()) {
			QueueApp.eventually().until(() -> app.bean(Handler.class).handled.containsKey("due"));
		}

		try (QueueApp app = app(topic).start()) {
			Map<String, Long> handled = app.bean(Handler.class).handled;
			QueueApp.eventually().until(() -> handled.containsKey("young"));
			assertThat(handled.get("young")).isGreaterThanOrEqualTo(sent + DELAY);
		}
	}

	@Test
	void latestDoesNotSkipWhatWaitsDuringARestart() {
		String topic = Broker.newTopic("delayed", 1);
		try (QueueApp app = app(topic).with("spring.kafka.consumer.auto-offset-reset", "latest")
			.with("delay", "1h")
			.start()) {
			// The end is known once the position is.
			QueueApp.eventually()
				.until(() -> app.queue("delayed").partitions().stream().anyMatch((view) -> view.log().end() == 0));
			send(topic, 0, System.currentTimeMillis(), "young");
			QueueApp.eventually().until(() -> app.queue("delayed").partitions().get(0).delayedUntil() != null);
			assertThat(app.bean(Handler.class).handled).isEmpty();
		}
		try (QueueApp app = app(topic).with("spring.kafka.consumer.auto-offset-reset", "latest").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(app.bean(Handler.class).handled).containsOnlyKeys("young");
		}
	}

	@Test
	void delayThatOutlastsTheRetentionIsRefused() {
		String topic = Broker.newTopic("delayed", 1, Map.of("retention.ms", "604800000"));

		assertThatException().isThrownBy(app(topic).with("delay", "7d")::start)
			.withStackTraceContaining("topic '" + topic + "' has retention.ms=604800000");
	}

	private static void send(String topic, int partition, long timestamp, String value) {
		Broker.send(new ProducerRecord<>(topic, partition, timestamp, null, Broker.bytes(value)));
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Handler.class).with("topic", topic).with("delay", DELAY + "ms");
	}

	static class Handler {

		final Map<String, Long> handled = new ConcurrentHashMap<>();

		@QueueListener(id = "delayed", topics = "${topic}", groupId = "${topic}", delay = "${delay}")
		void handle(ConsumerRecord<String, String> record) {
			this.handled.put(record.value(), System.currentTimeMillis());
		}

	}

}
