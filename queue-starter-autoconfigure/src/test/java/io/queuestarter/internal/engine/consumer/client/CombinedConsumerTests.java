package io.queuestarter.internal.engine.consumer.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mockito.BDDMockito;
import org.mockito.Mockito;

import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How often the reader of the side partitions is polled beside a busy member.
 */
class CombinedConsumerTests {

	private static final TopicPartition SOURCE = new TopicPartition("trips", 0);

	private static final TopicPartition SIDE = new TopicPartition("trips-billing-retry", 0);

	private final ManualClock clock = new ManualClock();

	private final MockConsumer<byte[], byte[]> member = new MockConsumer<>("earliest");

	private final MockConsumer<byte[], byte[]> reader = Mockito.spy(new MockConsumer<>("earliest"));

	private final CombinedConsumer joined = new CombinedConsumer(this.member, (purpose) -> this.reader, this.clock);

	@BeforeEach
	void assign() {
		this.member.assign(Set.of(SOURCE));
		this.member.seek(SOURCE, 0);
		this.joined.assignToReader(Set.of(SIDE));
		this.reader.seek(SIDE, 0);
		this.reader.updateEndOffsets(Map.of(SIDE, 0L));
	}

	@Test
	void idleReaderIsPolledTwentyTimesASecond() {
		pollEachMillisecond(1_000);

		BDDMockito.then(this.reader).should(Mockito.times(20)).poll(Duration.ZERO);
	}

	@Test
	void readerWithLagIsPolledEachTime() {
		this.reader.updateEndOffsets(Map.of(SIDE, 5L));

		pollEachMillisecond(100);

		BDDMockito.then(this.reader).should(Mockito.times(100)).poll(Duration.ZERO);
	}

	@Test
	void resumedReaderIsPolledAtOnce() {
		this.reader.updateEndOffsets(Map.of(SIDE, 1L));
		this.reader.addRecord(new ConsumerRecord<>(SIDE.topic(), 0, 0, null, null));
		Consumers.proxy(this.joined).pause(Set.of(SIDE));
		assertThat(pollEachMillisecond(1)).containsOnly(SOURCE);

		Consumers.proxy(this.joined).resume(Set.of(SIDE));

		assertThat(pollEachMillisecond(1)).containsOnly(SOURCE, SIDE);
	}

	@Test
	void movedRecordArrivesWithinFiftyMilliseconds() {
		pollEachMillisecond(51);
		this.reader.addRecord(new ConsumerRecord<>(SIDE.topic(), 0, 0, null, null));

		assertThat(pollEachMillisecond(50)).containsOnly(SOURCE, SIDE);
	}

	private Set<TopicPartition> pollEachMillisecond(int millis) {
		Set<TopicPartition> polled = new HashSet<>();
		for (int count = 0; count < millis; count++) {
			this.clock.advance(Duration.ofMillis(1));
			this.member.addRecord(new ConsumerRecord<>(SOURCE.topic(), 0, this.member.position(SOURCE), null, null));
			polled.addAll(
					Consumers.proxy(this.joined).poll(Duration.ofNanos(this.joined.longestPollNanos())).partitions());
		}
		return polled;
	}

}
