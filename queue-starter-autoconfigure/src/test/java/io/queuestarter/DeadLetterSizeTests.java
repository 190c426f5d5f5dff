package io.queuestarter;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Large records that fail. One that its own topic took is dead-lettered, with its story
 * if that fits; one that the dead-letter topic does not take is held, is told of while
 * others are written, and holds up no stop.
 */
@Tag("broker")
class DeadLetterSizeTests {

	@Test
	void recordLargerThanABrokersDefaultIsDeadLetteredWithItsStory() {
		String topic = Broker.newTopic("size-large", 2, Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "4000000"));
		byte[] value = Broker.bytes("h".repeat(3_999_000));
		send(topic, value);

		try (QueueApp app = app(topic).start()) {
			DeadLetter letter = DeadLetter.awaitOne(topic);

			assertThat(letter.record().value()).isEqualTo(value);
			assertThat(letter.text(KafkaHeaders.DLT_EXCEPTION_STACKTRACE)).hasSize(8192);
			assertThat(app.queue("size").copyWriter().counts().failures()).isZero();
			assertThat(limit(topic + "-dlq")).isEqualTo("4065536");
		}
	}

	@Test
	void deadLetterTopicTakesLargerRecordsThanItsSourceWhoseLimitIsTheBrokers() {
		String topic = Broker.newTopic("size-default", 1);
		Broker.send(topic, null, "small");

		try (QueueApp app = app(topic).start()) {
			DeadLetter.awaitOne(topic);

			assertThat(limit(topic)).isEqualTo("1048588");
			assertThat(limit(topic + "-dlq")).isEqualTo("1114124");
			assertThat(app.queue("size").copyWriter().counts().failures()).isZero();
		}
	}

	@Test
	void storyIsCutIfTheRecordIsTooLargeWithIt() {
		String topic = Broker.newTopic("size-close", 1);
		Broker.createTopic(topic + "-dlq", 1, Map.of());
		byte[] value = value(1_047_000);
		send(topic, value);

		try (QueueApp app = app(topic).start()) {
			DeadLetter letter = DeadLetter.awaitOne(topic);
			QueueApp.eventually().until(() -> Broker.committedOffset("size", topic, 0) == 1);

			assertThat(letter.record().value()).isEqualTo(value);
			assertThat(letter.exception()).isEqualTo(IllegalStateException.class.getName());
			assertThat(letter.find(KafkaHeaders.DLT_EXCEPTION_STACKTRACE)).isEmpty();
			assertThat(letter.find(KafkaHeaders.DLT_EXCEPTION_MESSAGE)).isEmpty();
			assertThat(app.queue("size").copyWriter().problem()).isNull();
		}
	}

	@Test
	void recordThatTheDeadLetterTopicDoesNotTakeIsToldOfAndHoldsUpNoStop() {
		String topic = Broker.newTopic("size-held", 1);
		Broker.createTopic(topic + "-dlq", 1, Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "20000"));
		send(topic, value(50_000));
		QueueApp app = app(topic).with("kafka-queue.defaults.shutdown.drain-timeout", "25s").start();
		String problem = "1 record is too large for '" + topic + "-dlq'; raise max.message.bytes of the topic";
		QueueApp.eventually().until(() -> problem.equals(app.queue("size").copyWriter().problem()));
		Broker.send(topic, null, "small");
		List<DeadLetter> letters = DeadLetter.await(topic, 1);
		QueueApp.eventually().until(() -> app.queue("size").copyWriter().counts().published() == 1);

		assertThat(letters).singleElement().satisfies((letter) -> assertThat(letter.value()).isEqualTo("small"));
		assertThat(app.queue("size").copyWriter().problem()).isEqualTo(problem);
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(app.queue("size").partitions()).singleElement()
				.extracting((view) -> (view.head() != null) ? view.head().state() : null)
				.isEqualTo("DEAD_LETTER_HELD"));
		long start = System.nanoTime();
		app.close();

		assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(15));
		assertThat(Broker.committedOffset("size", topic, 0)).isLessThanOrEqualTo(0);
	}

	@Test
	void compactedTopicGetsItsLettersOnlyAfterTheCure() {
		String topic = Broker.newTopic("compacted", 1);
		Broker.createTopic(topic + "-dlq", 1,
				Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT));
		for (int number = 0; number < 20; number++) {
			Broker.send(topic, "key-" + number % 2, "value-" + number);
		}

		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.queue("size").copyWriter().counts().waiting() == 20);
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue("size").findings().all())
					.anyMatch((finding) -> finding.text().contains("cleanup.policy=delete")));
			assertThat(Broker.letters(topic + "-dlq")).isEmpty();
			assertThat(Broker.committedOffset("size", topic, 0)).isLessThan(1);

			Broker.await(Broker.admin()
				.incrementalAlterConfigs(Broker.topicConfig(topic + "-dlq",
						Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE)))
				.all());

			assertThat(DeadLetter.await(topic, 20)).hasSize(20);
			QueueApp.eventually().until(() -> Broker.committedOffset("size", topic, 0) == 20);
		}
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Failing.class).with("topic", topic);
	}

	private static byte[] value(int size) {
		byte[] value = new byte[size];
		// Compression must not make it fit.
		new Random(1).nextBytes(value);
		return value;
	}

	private static void send(String topic, byte[] value) {
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap(),
						ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 10_000_000),
				new ByteArraySerializer(), new ByteArraySerializer())) {
			Broker.await(producer.send(new ProducerRecord<>(topic, 0, null, value)));
		}
	}

	private static String limit(String topic) {
		ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
		Config config = Broker.await(Broker.admin().describeConfigs(List.of(resource)).all()).get(resource);
		return Objects.requireNonNull(config).get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG).value();
	}

	static class Failing {

		@QueueListener(id = "size", topics = "${topic}", groupId = "size", maxAttempts = "1")
		void handle(String value) {
			RuntimeException error = new IllegalStateException(value.repeat(2),
					new IllegalStateException(value.repeat(2)));
			// A trace is cut between frames, so its length would depend on their names.
			error.setStackTrace(new StackTraceElement[0]);
			throw error;
		}

	}

}
