package io.queuestarter.upgrade;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

/**
 * A queue with {@code max-age} and two records that are too old, as a release left it. It
 * has met {@code doubtful} after a commit without the mark of an orderly end, and then
 * ended with that mark. {@code unseen} has arrived afterwards.
 */
record StoredAges(Release release) {

	private static final String FILES = "ages-";

	String topic() {
		return "ages." + this.release.name();
	}

	void record() throws IOException {
		Broker.createTopic(topic(), 1, Map.of());
		send("doubtful");
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(topic(), Map.of(new TopicPartition(topic(), 0), new OffsetAndMetadata(0)))
			.all());
		try (QueueApp app = app().start()) {
			DeadLetter.await(topic(), 1);
		}
		send("unseen");
		StoredData.saveWithReports(this.release, FILES, topic());
	}

	private void send(String value) {
		long then = Instant.now().minus(Duration.ofHours(2)).toEpochMilli();
		Broker.send(new ProducerRecord<>(topic(), 0, then, Broker.bytes(value), Broker.bytes(value)));
	}

	void restore() {
		StoredData.of(this.release, FILES, topic(), topic()).restoreFor(topic());
		StoredData.journal(this.release, FILES).restoreFor(topic());
	}

	QueueApp.Builder app() {
		return Billing.web(topic()).with("kafka-queue.defaults.max-age", "1h");
	}

}
