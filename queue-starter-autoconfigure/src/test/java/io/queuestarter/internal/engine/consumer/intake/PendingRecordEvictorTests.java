package io.queuestarter.internal.engine.consumer.intake;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Fifty partitions, each with a poll that is larger than the buffer.
 */
class PendingRecordEvictorTests {

	private static final int BUFFER = 100_000;

	private static final int RECORDS = 30;

	private final ManualClock clock = new ManualClock();

	private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();

	private Duration delay = Duration.ZERO;

	private final Intake intake = new Intake(new IntakeLimits(10_000, 10_000, BUFFER, 10_000, BUFFER / 2),
			(topic) -> TopicRole.source(topic).withDelayAndRank(this.delay, 0),
			new LaneSorter(new Dispatcher<Delivery>(1, 0, (worker) -> {
			}, (delivery, slot) -> true, () -> {
			})), new ByteBudget(BUFFER, () -> {
			}), new IntakeCounts("test"), this.clock, () -> {
			});

	private final PendingRecordEvictor overflow = new PendingRecordEvictor(
			new MockConsumer<byte[], byte[]>("earliest") {

				@Override
				public OptionalLong currentLag(TopicPartition partition) {
					return OptionalLong.empty();
				}

				@Override
				public void seek(TopicPartition partition, OffsetAndMetadata position) {
					PendingRecordEvictorTests.this.positions.put(partition, position.offset());
				}

			}, this.intake.flowControl(), this.clock.nanoTime());

	private int polls;

	private ToIntFunction<TopicPartition> sizes = (partition) -> 10_000;

	@Test
	void stuckPartitionsNeitherFillTheMemoryNorStopOthers() {
		assign();

		run(200, 0);

		assertThat(this.intake.partitions()).allSatisfy((partition) -> {
			assertThat(partition.reader().range().outstanding()).isPositive();
			assertThat(partition.reader().ledger().watermark()).isZero();
			assertThat(partition.reader().expectedPosition()).isEqualTo(this.positions.get(partition.id()));
		});
		assertThat(this.polls).isEqualTo(50);
	}

	@ParameterizedTest
	@ValueSource(longs = { 0, 1_000_000 })
	void delayedRecordsArePolledAgainOnlyWhenDue(long secondsAhead) {
		this.delay = Duration.ofSeconds(1000);
		long timestamp = this.clock.now().plusSeconds(secondsAhead).toEpochMilli();
		assign();

		run(999, timestamp);
		assertThat(this.polls).isEqualTo(50);
		assertThat(this.intake.partitions())
			.allSatisfy((partition) -> assertThat(partition.reader().ledger().next()).isZero());
		run(300, timestamp);

		assertThat(this.intake.partitions())
			.allSatisfy((partition) -> assertThat(partition.reader().range().outstanding()).isPositive());
	}

	@Test
	void largeRecordsShareOneReserveThatStopsNoSmallRecord() {
		this.sizes = (partition) -> (partition.partition() < 49) ? 2_000_000 : 100;
		assign();

		run(200, 0);

		assertThat(this.intake.partitions()
			.stream()
			.mapToLong((partition) -> partition.reader().range().memory().bytes().held())
			.sum()).isBetween(32_000_000L, 36_000_000L);
		assertThat(this.intake.requirePartition(Records.partition(49)).reader().range().outstanding()).isOne();
		assertThat(this.polls).isEqualTo(50);
	}

	private void assign() {
		for (int number = 0; number < 50; number++) {
			this.positions.put(Records.partition(number), 0L);
			this.intake.begin(Records.partition(number), Progress.UNKNOWN, null, 0);
		}
	}

	/** Polls one partition a second, if any may be fetched. */
	private void run(int seconds, long timestamp) {
		for (int second = 0; second < seconds; second++) {
			this.intake.proceed(false, Integer.MIN_VALUE);
			this.overflow.evictIfNeeded(this.clock.nanoTime());
			this.intake.partitions()
				.stream()
				.filter((partition) -> !this.intake.flowControl().isPaused(partition.reader()))
				.findFirst()
				.ifPresent((partition) -> poll(partition.id(), timestamp));
			assertThat(this.intake.partitions()
				.stream()
				.mapToLong((partition) -> partition.reader().pending().bytes())
				.sum()).isLessThan(2 * BUFFER + RECORDS * (this.sizes.applyAsInt(Records.partition(0)) + 1_000L));
			this.clock.advance(Duration.ofSeconds(1));
		}
	}

	private void poll(TopicPartition partition, long timestamp) {
		this.polls++;
		long first = this.positions.get(partition);
		this.intake.accept(Records.polled(LongStream.range(first, first + RECORDS)
			.mapToObj((offset) -> new ConsumerRecord<byte[], byte[]>(partition.topic(), partition.partition(), offset,
					timestamp, TimestampType.CREATE_TIME, 0, this.sizes.applyAsInt(partition), null, new byte[0],
					new RecordHeaders(), Optional.empty()))
			.toList()));
		this.positions.put(partition, first + RECORDS);
		this.intake.flowControl().reached(Map.of(partition, new OffsetAndMetadata(first + RECORDS)));
	}

}
