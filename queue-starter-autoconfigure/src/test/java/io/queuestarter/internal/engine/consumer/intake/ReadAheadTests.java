package io.queuestarter.internal.engine.consumer.intake;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link ReadAhead}, in virtual time. One broker has a partition with a backlog
 * and one without records. Handlers take a millisecond.
 */
class ReadAheadTests {

	private static final int MEGABYTE = 1_000_000;

	private static final int BUFFER = 10 * MEGABYTE;

	private static final TopicPartition HOT = Records.partition(0);

	private static final TopicPartition OTHER = Records.partition(1);

	private final ManualClock clock = new ManualClock();

	private final List<Integer> occupied = new ArrayList<>();

	/** Records that stay unsettled, at each thousandth offset from {@link #holdsFrom}. */
	private final Deque<Delivery> held = new ArrayDeque<>();

	private long holdsFrom = Long.MAX_VALUE;

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(100, 0, Runnable::run, (delivery, slot) -> {
		if (delivery.offset() >= this.holdsFrom && delivery.offset() % 1000 == 0) {
			this.held.add(delivery);
		}
		else {
			delivery.settle(DeliveryState.QUEUED);
		}
		this.occupied.add(slot);
		return false;
	}, () -> {
	});

	private int rank;

	private final Intake intake = new Intake(new IntakeLimits(100_000, 1000, BUFFER, 500, BUFFER / 2),
			(topic) -> TopicRole.source(topic).withDelayAndRank(Duration.ZERO, this.rank),
			new LaneSorter(this.dispatcher), new ByteBudget(BUFFER, () -> {
			}), new IntakeCounts("test"), this.clock, () -> {
			});

	private final FetchFlowControl flowControl = this.intake.flowControl();

	private long otherLag;

	private final Positions positions = new Positions(new MockConsumer<byte[], byte[]>("earliest") {

		@Override
		public OptionalLong currentLag(TopicPartition partition) {
			return OptionalLong.of(partition.equals(HOT) ? Long.MAX_VALUE : ReadAheadTests.this.otherLag);
		}

	});

	private int size = 1000;

	private int compression = 1;

	private long polled;

	private long fetched;

	private long millis;

	private long heldUntil;

	private long otherFetched;

	private long longestWithoutOther;

	private long mostPending;

	@ParameterizedTest
	@CsvSource({ "1, 1000", "5, 1000", "12, 1000", "40, 1000", "60, 100", "1, 10000", "2, 100000" })
	@Variant(of = "partitionThatAnOperatorPausesDelaysNoOther")
	void backlogBesideAnEmptyPartitionKeepsAllSlotsBusy(int slots, int recordSize) {
		this.size = recordSize;
		begin(slots);
		run(4000);

		assertThat(run(2000)).isGreaterThan(slots * 1900);
		assertThat(this.mostPending).isLessThan(BUFFER + 3 * MEGABYTE);
		assertThat(this.longestWithoutOther).isLessThan(250);
	}

	@Test
	@Variant(of = "partitionThatAnOperatorPausesDelaysNoOther")
	void windowThatIsFullButMovesIsReadAhead() {
		this.holdsFrom = 0;
		begin(40);
		run(6000);

		int processed = 0;
		for (int step = 0; step < 160; step++) {
			this.held.remove().settle(DeliveryState.QUEUED);
			processed += run(25);
		}

		assertThat(processed).isGreaterThan(130_000);
	}

	@Test
	@Variant(of = "partitionThatAnOperatorPausesDelaysNoOther")
	void windowThatStandsStillDelaysOthersOnlyBriefly() {
		this.holdsFrom = 100_000;
		begin(40);

		run(10_000);

		assertThat(this.intake.requirePartition(HOT).reader().range().window().isFull()).isTrue();
		assertThat(this.longestWithoutOther).isLessThan(250);
	}

	@Test
	void nothingIsReadAheadWhileAllPartitionsHaveABacklog() {
		this.otherLag = 1;
		begin(20);

		run(2000);

		assertThat(this.mostPending).isLessThan(MEGABYTE);
	}

	@Test
	void lowerPriorityNeverKeepsOthersFromBeingFetched() {
		this.rank = -1;
		begin(40);
		run(4000);

		assertThat(run(2000)).isGreaterThan(40_000);
		assertThat(this.longestWithoutOther).isZero();
		assertThat(this.mostPending).isLessThan(2 * BUFFER);
	}

	@Test
	void compressedRecordsAreNotReadAheadUntilTheyWouldBeDropped() {
		this.size = 24_000;
		this.compression = 12;
		begin(1);

		run(4000);

		assertThat(this.mostPending).isLessThan(2 * BUFFER);
	}

	@Test
	void partitionThatAnOperatorPausesDelaysNoOther() {
		begin(40);
		run(4000);

		this.intake.requirePartition(HOT).reader().range().queues().pause(true);
		run(1);

		assertThat(this.flowControl.paused()).containsExactly(HOT);
	}

	private void begin(int slots) {
		this.dispatcher.limit(slots);
		this.intake.begin(HOT, Progress.UNKNOWN, null, 0);
		this.intake.begin(OTHER, Progress.UNKNOWN, null, 0);
	}

	/** Returns the number of processed records. */
	private int run(int duration) {
		int processed = 0;
		for (long end = this.millis + duration; this.millis < end; this.millis++) {
			List<Integer> finished = List.copyOf(this.occupied);
			this.occupied.clear();
			finished.forEach(this.dispatcher::release);
			processed += finished.size();
			this.flowControl.measureReadAheadIfDue(this.positions, this.clock.nanoTime());
			this.intake.proceed(false, Integer.MIN_VALUE);
			this.mostPending = Math.max(this.mostPending, this.flowControl.pendingBytes());
			poll(this.flowControl.paused());
			this.clock.advance(Duration.ofMillis(1));
		}
		return processed;
	}

	/** As Kafka's client, it fetches only if it has no records to return. */
	private void poll(List<TopicPartition> paused) {
		boolean isWanted = !paused.contains(HOT);
		if (this.millis >= this.heldUntil && !paused.contains(OTHER) && !(isWanted && this.polled < this.fetched)) {
			this.fetched += isWanted ? this.compression * MEGABYTE / this.size : 0;
			this.heldUntil = this.millis + (isWanted ? 0 : 500);
			this.otherFetched = this.heldUntil;
		}
		this.longestWithoutOther = Math.max(this.longestWithoutOther,
				paused.contains(OTHER) ? this.millis - this.otherFetched : 0);
		long end = Math.min(this.fetched, this.polled + 500);
		if (isWanted && this.polled < end) {
			this.intake.accept(Records.polled(LongStream.range(this.polled, end).mapToObj(this::record).toList()));
			this.polled = end;
		}
	}

	private ConsumerRecord<byte[], byte[]> record(long offset) {
		return new ConsumerRecord<>(HOT.topic(), HOT.partition(), offset, 0, TimestampType.CREATE_TIME, 0, this.size,
				null, new byte[0], new RecordHeaders(), Optional.empty());
	}

}
