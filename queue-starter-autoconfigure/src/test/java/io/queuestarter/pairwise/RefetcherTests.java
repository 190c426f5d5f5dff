package io.queuestarter.pairwise;

import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A paused lane of an ordered queue has more records than fit into memory, so most wait
 * in their log. Meanwhile something happens to them, or to the log.
 */
@ExtendWith(Quiet.class)
class RefetcherTests {

	private final World world = new Setup().withLanes()
		.with("ordering", "partition")
		.with("buffer.max-size", "200KB")
		.start();

	private final Queue queue = this.world.instances.get(0).queue;

	private final TopicPartition partition = new TopicPartition(World.TOPIC, 0);

	private List<Trip> trips;

	@BeforeEach
	void fillTheShelf() {
		this.world.operator.pause("test");
		this.trips = send(100);
		this.world.run(5_000);
		assertThat(this.queue.records().get(0).find(50).polled().isDropped()).isTrue();
	}

	private List<Trip> send(int count) {
		return this.world.send(count, (trip, number) -> {
			trip.lane = "test";
			trip.bytes = 10_000;
		});
	}

	@Test
	void operatorsSeeADroppedRecordAndItsReason() {
		OpenRecord head = this.queue.partitions().get(0).head();

		assertThat(head.offset()).isZero();
		assertThat(head.waitsFor()).isEqualTo(WaitReason.PAUSE);
		assertThat(this.world.kafka.commits.get(this.partition).offset()).isZero();
	}

	@Test
	void deadLetterOfADroppedRecordHasItsContent() {
		this.trips.get(50).isPoison = true;
		this.world.operator.command(Command.Action.DEAD_LETTER, this.trips.get(50));
		this.world.run(2_000);
		this.world.operator.resume("test");
		this.world.finish(10_000);

		assertThat(this.trips.get(50).letter.value()).hasSize(10_000);
		assertThat(this.world.started).hasSize(99);
	}

	@Test
	void nextOwnerRunsDroppedRecords() {
		this.world.crash(this.world.instances.get(0));
		this.world.join();
		this.world.operator.resume("test");
		this.world.finish(20_000);

		assertThat(this.world.started).isEqualTo(this.trips);
	}

	@Test
	void recordsThatCompactionRemovedAreCountedAndStopNobody() {
		List<Trip> removed = this.trips.subList(40, 45);
		removed.forEach(
				(trip) -> this.world.kafka.removed.add(this.world.kafka.log(this.partition).get((int) trip.offset)));
		removed.forEach((trip) -> trip.processed = 0);

		this.world.operator.resume("test");
		this.world.finish(10_000);

		assertThat(this.world.started).hasSize(95).doesNotContainAnyElementsOf(removed);
		assertThat(this.queue.lanes().intakeCounts().lost().total()).isEqualTo(5);
		assertThat(this.queue.lanes().intakeCounts().lost().expired().sure()).isZero();
	}

	@Test
	void recordsBeforeTheStartOfTheLogHaveExpired() {
		this.world.isWatched = false;
		this.world.kafka.removed.addAll(this.world.kafka.log(this.partition).subList(0, 45));

		this.world.operator.resume("test");
		this.world.run(10_000);

		assertThat(this.queue.lanes().intakeCounts().lost().expired().sure()).isPositive()
			.isEqualTo(100 - this.world.started.size());
	}

	@Test
	void droppedRecordsBeforeATruncationStillRun() {
		this.world.kafka.log(this.partition).subList(60, 100).clear();
		this.trips.subList(60, 100).forEach((trip) -> trip.processed = 0);
		this.world.instances.get(0).member.proxy().seek(this.partition, 60);
		List<Trip> later = send(10);

		this.world.run(2_000);
		this.world.operator.resume("test");
		this.world.finish(10_000);

		assertThat(this.world.started).isEqualTo(Stream.concat(this.trips.stream().limit(60), later.stream()).toList());
	}

	@Test
	void recordsWaitWhileTheyCannotBeFetched() {
		this.world.kafka.isFetchDenied = true;
		this.world.operator.resume("test");
		this.world.run(3_000);
		assertThat(this.queue.partitions().get(0).head().waitsFor()).isEqualTo(WaitReason.FETCH);

		this.world.kafka.isFetchDenied = false;
		this.world.finish(10_000);

		assertThat(this.world.started).isEqualTo(this.trips);
	}

}
