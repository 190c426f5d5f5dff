package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueException;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The settings of the relay's producer, its waits for topics, and its replacement. */
class OutboxProducerTests {

	private final ManualClock clock = new ManualClock();

	private final ScriptedProducers kafka = new ScriptedProducers();

	private final OutboxProducer producer = new OutboxProducer(this.clock, this.kafka, this.kafka);

	@Test
	void applicationCannotWeakenTheAcknowledgements() {
		this.kafka.updateConfigs(Map.of("acks", "1", "enable.idempotence", false));
		new OutboxProducer(this.clock, this.kafka, this.kafka);
		assertThat(this.kafka.getConfigurationProperties()).containsEntry("acks", "all")
			.containsEntry("enable.idempotence", true);
		assertThat(this.kafka.getPhysicalCloseTimeout()).hasSeconds(1);
	}

	@Test
	void largestRecordFitsIntoARequestAndTheBuffer() {
		assertThat(this.producer.maxRecordBytes()).isEqualTo(1024 * 1024);
		this.kafka.updateConfigs(Map.of("buffer.memory", " 5000 "));
		assertThat(this.producer.maxRecordBytes()).isEqualTo(5_000);
	}

	@Test
	void keyIsPassedAsTextOnlyIfThatKeepsItsBytes() {
		List<Object> keys = new ArrayList<>();
		this.kafka.onSend = (record) -> keys.add(record.key());
		Stream.of(Broker.bytes("ü"), new byte[] { -1 }, null).forEach((key) -> this.producer.send(row("orders", key)));
		assertThat(keys).containsExactly("ü", new byte[] { -1 }, null);
	}

	@Test
	void sendThatThrowsIsNoAcknowledgement() {
		IllegalStateException error = new IllegalStateException("Closed");
		this.kafka.onSend = (record) -> {
			throw error;
		};
		assertThat(this.producer.send(row("orders", null))).isCompletedWithValue(Optional.of(error));
	}

	@Test
	void partitionIsKnownOnlyIfKafkaHashesTheKey() {
		OutboxRow row = row("orders", Broker.bytes("key"));
		this.kafka.partitions = (topic) -> topic.equals("orders") ? 7 : 0;
		assertThat(this.producer.partitionOf(row))
			.isEqualTo(new TopicPartition("orders", BuiltInPartitioner.partitionForKey(row.key(), 7)));
		assertThat(this.producer.partitionOf(row("orders", null)).partition()).isNegative();
		assertThat(this.producer.partitionOf(row("empty", row.key())).partition()).isNegative();

		this.kafka.updateConfigs(Map.of("partitioner.ignore.keys", "true"));
		assertThat(new OutboxProducer(this.clock, this.kafka, this.kafka).partitionOf(row).partition()).isNegative();
	}

	@Test
	void missingTopicDelaysOtherRowsOnlyOnce() {
		this.kafka.partitions = (topic) -> {
			if (topic.equals("orders")) {
				return 1;
			}
			this.clock.advance(Duration.ofMillis(50));
			assertThat(Duration.ofNanos(this.clock.nanoTime())).as("the waits end").isLessThan(Duration.ofSeconds(10));
			throw new TimeoutException();
		};
		assertThat(millisToRefuse("missing")).isEqualTo(3_050);
		this.clock.advance(Duration.ofMillis(999));
		assertThat(millisToRefuse("missing")).isZero();
		this.clock.advance(Duration.ofMillis(1));
		assertThat(millisToRefuse("missing")).isEqualTo(50);

		this.producer.partitionOf(row("orders", null));
		assertThat(millisToRefuse("another")).as("once the broker has answered").isEqualTo(1_050);
	}

	@Test
	void producerIsReplacedOnlyAfterAnErrorThatBreaksIt() {
		assertThat(isReplacedAfter(new RecordTooLargeException())).isFalse();
		assertThat(isReplacedAfter(new KafkaException())).isTrue();
		assertThat(isReplacedAfter(new IllegalStateException())).isTrue();
		assertThat(this.kafka.getConfigurationProperties()).containsEntry("enable.idempotence", true);
	}

	@Test
	void idempotenceIsSwitchedOffIfTheClusterDeniesIt() {
		assertThat(isReplacedAfter(new KafkaException(new ClusterAuthorizationException("Denied")))).isTrue();
		assertThat(this.kafka.getConfigurationProperties()).containsEntry("enable.idempotence", false)
			.containsEntry("acks", "all");
	}

	private boolean isReplacedAfter(Exception error) {
		Producer<?, ?> before = this.kafka.createProducer();
		this.producer.recoverFrom(error);
		return this.kafka.createProducer() != before;
	}

	private long millisToRefuse(String topic) {
		Instant start = this.clock.now();
		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> this.producer.partitionOf(row(topic, null)))
			.withMessageContaining("'" + topic + "' does not exist");
		return Duration.between(start, this.clock.now()).toMillis();
	}

	private static OutboxRow row(String topic, byte[] key) {
		return new OutboxRow("id", false, topic, key, null, new byte[0], null, 0, 1);
	}

}
