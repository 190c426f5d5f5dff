package io.queuestarter.internal.spring.push;

import java.time.Duration;

import org.apache.kafka.clients.producer.ProducerRecord;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

/**
 * A queue 'billing' whose group is named like its topic.
 */
final class PushApp {

	static final String QUEUE = "kafka-queue.listeners.billing.";

	private final String topic = Broker.newTopic("push", 1);

	String topic() {
		return this.topic;
	}

	QueueApp.Builder to(String url) {
		return to(HttpPushTests.Nothing.class, url);
	}

	QueueApp.Builder to(Class<?> configuration, String url) {
		return QueueApp.of(configuration)
			.with(QUEUE + "group", this.topic)
			.with(QUEUE + "push.topics", this.topic)
			.with(QUEUE + "push.url", url);
	}

	/** Sends a record with headers as names and values. */
	void send(String value, String... headers) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, Broker.bytes(value));
		for (int index = 0; index < headers.length; index += 2) {
			record.headers().add(headers[index], Broker.bytes(headers[index + 1]));
		}
		Broker.send(record);
	}

	void send(int count) {
		Broker.sendNumbers(this.topic, 1, count);
	}

	/**
	 * Waits until so many records are committed, and returns the number of dead letters.
	 */
	long deadLettersAt(long committed) {
		RigService.patiently()
			.pollInterval(Duration.ofMillis(30))
			.until(() -> Broker.committedOffset(this.topic, this.topic, 0) == committed);
		return DeadLetter.count(this.topic + "-dlq");
	}

}
