package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/** When a partition counts as silent or stalled, and a topic as failing. */
class UnansweredSendsTests {

	private static final TopicPartition FIRST = new TopicPartition("orders", 0);

	private static final TopicPartition SECOND = new TopicPartition("orders", 1);

	private static final long MEGABYTE = 1024 * 1024;

	private final ManualClock clock = new ManualClock();

	private final UnansweredSends sends = new UnansweredSends(this.clock);

	@BeforeEach
	void leaveTheClocksOrigin() {
		this.clock.advance(Duration.ofDays(1));
	}

	@Test
	void rowIsKnownAndUsesMemoryUntilItIsAnswered() {
		OutboxRow row = row("a", 16 * MEGABYTE);
		this.sends.add(FIRST, row);
		assertThat(this.sends.contains(FIRST, row)).isTrue();
		assertThat(this.sends.isEmpty()).isFalse();
		assertThat(this.sends.isBelowMemoryLimit()).isFalse();

		this.sends.remove(FIRST, row);
		assertThat(this.sends.contains(FIRST, row)).isFalse();
		assertThat(this.sends.isEmpty()).isTrue();
		assertThat(this.sends.isBelowMemoryLimit()).isTrue();
	}

	@Test
	void silentPartitionStallsTwoSecondsAfterItsOldestSend() {
		this.sends.add(FIRST, row("a", 1));
		this.sends.add(SECOND, row("b", 1));
		this.sends.noteSlow(FIRST);
		this.clock.advance(Duration.ofMillis(1_999));
		this.sends.add(FIRST, row("c", 1));
		assertThat(this.sends.isStalled(FIRST)).isFalse();

		this.clock.advance(Duration.ofMillis(1));
		assertThat(this.sends.isStalled(FIRST)).isTrue();
		assertThat(this.sends.isStalled(SECOND)).isFalse();
	}

	@Test
	void unknownPartitionStallsOnlyAtTwoMegabytes() {
		TopicPartition unknown = new TopicPartition("orders", RecordMetadata.UNKNOWN_PARTITION);
		this.sends.add(unknown, row("a", 2 * MEGABYTE - 1));
		this.sends.noteSlow(unknown);
		this.clock.advance(Duration.ofSeconds(10));
		assertThat(this.sends.isStalled(unknown)).isFalse();

		this.sends.add(FIRST, row("b", 1));
		assertThat(this.sends.isStalled(unknown)).isTrue();
	}

	@Test
	void topicFailsUntilAllItsSilentPartitionsAnswer() {
		Stream.of(FIRST, SECOND, new TopicPartition("mails", 0)).forEach(this.sends::noteSlow);
		this.sends.noteAcknowledged(FIRST);
		assertThat(this.sends.failingTopics()).containsExactly("mails", "orders");

		this.sends.noteAcknowledged(SECOND);
		assertThat(this.sends.failingTopics()).containsExactly("mails");
	}

	@Test
	void failureIsForgottenAfterAMinute() {
		this.sends.noteSlow(FIRST);
		this.clock.advance(Duration.ofMinutes(1));
		assertThat(this.sends.failingTopics()).containsExactly("orders");
		assertThat(this.sends.isAnySilent()).isTrue();

		this.clock.advance(Duration.ofMillis(1));
		assertThat(this.sends.failingTopics()).isEmpty();
		assertThat(this.sends.isAnySilent()).isFalse();
	}

	private static OutboxRow row(String id, long bytes) {
		return new OutboxRow(id, false, "orders", null, null, null, null, 0, bytes);
	}

}
