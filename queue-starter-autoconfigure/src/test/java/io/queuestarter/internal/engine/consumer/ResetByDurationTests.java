package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.annotation.KafkaListener;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** {@code auto.offset.reset=by_duration} chooses only the first position. */
@Tag("broker")
class ResetByDurationTests {

	private static final String RESET = "spring.kafka.consumer.auto-offset-reset";

	private final String topic = Broker.newTopic("duration", 2);

	/** The records of the stop are older than the duration when the queue returns. */
	@ParameterizedTest
	@Cases(value = "by_duration:PT1H", variants = " by_duration:pt60m ")
	void onlyTheFirstStartSkipsOldRecords(String reset) {
		sendOld(0, "old");
		sendOld(1, "old");
		Broker.send(new ProducerRecord<>(this.topic, 1, null, Broker.bytes("recent")));
		QueueApp.Builder builder = QueueApp.of(Charges.class).with("topic", this.topic).with(RESET, reset);
		try (QueueApp app = builder.start()) {
			awaitCommits(3);
			assertThat(Charges.handled(app)).containsExactly("recent");
		}
		sendOld(0, "during the stop");
		Stream.of("deleted", "left by retention").forEach((value) -> sendOld(1, value));
		Broker.await(Broker.admin()
			.deleteRecords(Map.of(new TopicPartition(this.topic, 1), RecordsToDelete.beforeOffset(3)))
			.all());

		try (QueueApp app = builder.start()) {
			awaitCommits(6);
			assertThat(Charges.handled(app)).containsExactlyInAnyOrder("during the stop", "left by retention");
		}
	}

	@Test
	@Variant(of = "onlyTheFirstStartSkipsOldRecords")
	void adoptedListenerCommitsItsFirstPosition() {
		sendOld(0, "old");

		try (QueueApp app = QueueApp.of(Plain.class)
			.with("topic", this.topic)
			.with("kafka-queue.adopt", Charges.ID)
			.with(RESET, "by_duration:PT1H")
			.start()) {
			awaitCommits(1);
			assertThat(app.bean(Plain.class).isCalled).isFalse();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "BY_DURATION:PT1H", "by_duration:1h", "by_duration:-PT1H", "LATEST" })
	@Variant(of = "onlyTheFirstStartSkipsOldRecords")
	void valueThatKafkaRefusesFailsTheStart(String reset) {
		assertThatException().isThrownBy(QueueApp.of(Charges.class).with("topic", this.topic).with(RESET, reset)::start)
			.withStackTraceContaining("auto.offset.reset")
			.withStackTraceContaining(reset);
	}

	private void sendOld(int partition, String value) {
		Broker.send(new ProducerRecord<>(this.topic, partition, Instant.now().minus(Duration.ofHours(2)).toEpochMilli(),
				null, Broker.bytes(value)));
	}

	private void awaitCommits(int sum) {
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(Broker.committedSum(this.topic, this.topic)).isEqualTo(sum));
	}

	static class Plain {

		volatile boolean isCalled;

		@KafkaListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			this.isCalled = true;
		}

	}

}
