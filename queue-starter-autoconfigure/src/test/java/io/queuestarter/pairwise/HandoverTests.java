package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Partitions move without waiting for their slow calls. These are neither interrupted nor
 * repeated, and no failure loses their records.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class HandoverTests {

	private static final long MINUTE = 60_000;

	private static final long SLOW = 25_000;

	@ParameterizedTest
	@Cases(value = { "dispatch.max-in-flight, 250", "batch.size, 4" },
			variants = { "dispatch.tenant-header, tenant", "retry.crash-search, false", "fresh-first.after, 1s" })
	void rebalanceDelaysNobodyAndInterruptsNoCall(String setting, String value) {
		Setup setup = setting.equals("batch.size") ? new Setup().withBatches(4) : new Setup();
		World world = withSlowCalls(setup.with(setting, value), 1, SLOW);

		world.join();
		List<Trip> quick = world.send(12, Shop.taking(0));
		world.run(3_000);

		assertThat(quick).allMatch((trip) -> trip.processed < trip.sent + 1_000);
		assertThat(world.instances.get(1).queue.partitions()).hasSize(3)
			.allMatch((view) -> view.head().waitsFor() == WaitReason.HANDOVER);
		assertThat(world.kafka.commits.values()).allMatch((commit) -> commit.offset() == 0);
		assertThat(repeats(world)).isZero();
		assertThat(world.instances.get(1).queue.lanes().intakeCounts().redelivered()).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "8000, 10s, 0", "25000, 10s, 3", "25000, 28s, 0" })
	void shutdownInterruptsOnlyCallsBeyondTheDrainTimeout(long millis, String drain, int repeats) {
		World world = withSlowCalls(new Setup().with("shutdown.drain-timeout", drain), 2, millis);
		List<Trip> quick = world.send(12, Shop.taking(0));
		long stop = world.millis();

		world.leave(world.instances.get(0));

		assertThat(quick).allMatch((trip) -> trip.processed < trip.sent + 1_000);
		assertThat(repeats(world)).isEqualTo(repeats);
		assertThat(world.trips).filteredOn((trip) -> trip.starts.size() > 1)
			.allSatisfy((trip) -> assertThat(trip.starts.get(1) - stop).isBetween(10_000L, 11_500L));
		assertThat(world.instances.get(0).queue.lanes().intakeCounts().redelivered()).isEqualTo(repeats);
	}

	@ParameterizedTest
	@ValueSource(longs = { 100, 3_000 })
	void callsSurviveFurtherRebalancesAndTheReturnOfTheirPartition(long millisBetween) {
		World world = withSlowCalls(new Setup(), 1, SLOW);

		for (Runnable change : List.<Runnable>of(world::join, world::join, () -> world.leave(world.instances.get(1)),
				() -> world.leave(world.instances.get(1)))) {
			change.run();
			world.run(millisBetween);
		}

		assertThat(Shop.finished(world.trips)).isZero();
		assertThat(repeats(world)).isZero();
	}

	@Test
	void resultsOutlastAStopOfAllInstances() {
		World world = handedOver(8_000);
		world.leave(world.instances.get(1));
		world.leave(world.instances.get(0));
		world.clock.advance(Duration.ofHours(20));

		world.join();

		assertThat(repeats(world)).isZero();
	}

	@Test
	void lastInstanceCommitsItsResultsItself() {
		World world = withSlowCalls(new Setup(), 1, 8_000);

		world.leave(world.instances.get(0));

		assertThat(world.kafka.lag()).isZero();
	}

	@Test
	void callMayExtendItsTimeout() {
		World world = start(new Setup(), 1);
		world.send(6, (trip, number) -> {
			trip.millis = 100_000;
			trip.extendsTimeout = true;
		});
		world.run(500);

		world.join();

		assertThat(repeats(world)).isZero();
	}

	@Test
	void newOwnerRetriesAFailedCall() {
		World world = handedOver(8_000);

		world.trips.forEach((trip) -> trip.retryAfter = 1);

		assertThat(repeats(world)).isEqualTo(6);
		assertThat(world.trips).allMatch((trip) -> trip.processedBy.member == world.kafka.owners.get(trip.source()));
	}

	@Test
	void deadLetterOfTheFormerOwnerSettlesTheRecord() {
		World world = handedOver(8_000);

		world.trips.forEach((trip) -> trip.isUnreadable = true);

		assertThat(repeats(world)).isZero();
		assertThat(world.trips).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void recordsRunSoonAfterTheFormerOwnerHasDied() {
		World world = handedOver(SLOW);

		world.crash(world.instances.get(0));
		world.run(11_000);

		assertThat(world.instances.get(0).queue.figures().inFlight()).isEqualTo(6);
		assertThat(repeats(world)).isEqualTo(6);
	}

	/** A deleted topic is created again, and so are the notices in it. */
	@ParameterizedTest
	@CsvSource({ "write, 3", "read, 3", "topic, 0" })
	void lostResultCostsARepeat(String failure, long repeats) {
		World world = handedOver(8_000);
		world.trips.forEach((trip) -> trip.causesToRepeat++);

		world.kafka.refuses = (topic) -> failure.equals("write");
		world.kafka.isFetchDenied = failure.equals("read");
		if (failure.equals("topic")) {
			world.kafka.delete(World.REPORTS);
		}

		assertThat(repeats(world)).isEqualTo(repeats);
	}

	@Test
	void resultIsSentAlthoughAnEarlierNoticeHasNoAnswer() {
		World world = handedOver(8_000);

		world.faults.withholdAnswers(MINUTE, false);

		assertThat(repeats(world)).isZero();
	}

	@Test
	void resultDoesNotCountForAnotherRecordAtItsOffset() {
		World world = handedOver(8_000);
		world.leave(world.instances.get(1));
		world.leave(world.instances.get(0));
		TopicPartition partition = world.kafka.commits.keySet()
			.stream()
			.filter((each) -> world.kafka.commits.get(each).offset() == 0)
			.findAny()
			.orElseThrow();
		world.kafka.log(partition).clear();
		world.kafka.epoch++;
		Trip other = world.send(1, (trip, number) -> trip.partition = partition.partition()).get(0);

		world.join();
		world.finish(MINUTE);

		assertThat(other.successes).isOne();
	}

	@Test
	void resetOfTheOffsetsRunsHandedOverRecordsAgain() {
		World world = handedOver(8_000);
		List.copyOf(world.instances).forEach(world::leave);
		world.trips.forEach((trip) -> trip.causesToRepeat++);
		world.kafka.commits.replaceAll((partition, commit) -> new OffsetAndMetadata(0));

		world.join();

		assertThat(repeats(world)).isEqualTo(6);
	}

	@ParameterizedTest
	@ValueSource(strings = { "ordered", "no reports", "writes fail", "rebalance listener" })
	void partitionsWaitForTheirCallsIfTheseCannotBeHandedOver(String reason) {
		Setup setup = new Setup().with("ordering", reason.equals("ordered") ? "partition" : "unordered");
		World world = withSlowCalls(reason.equals("no reports") ? setup.with("reports.topic", "none") : setup, 1,
				8_000);
		world.kafka.refuses = (topic) -> reason.equals("writes fail");
		world.instances.get(0).queue.consumers().setHasRebalanceListener(reason.equals("rebalance listener"));

		world.join();
		world.runUntil(MINUTE, () -> world.instances.get(1).sourcePartitions() == 3);

		assertThat(Shop.finished(world.trips)).isEqualTo(6);
		assertThat(repeats(world)).isZero();
	}

	/**
	 * Lives with an even seed also have crashes and failing writes, which may cost
	 * repeats.
	 */
	@ParameterizedTest
	@MethodSource("seeds")
	void randomChangesOfTheGroupLoseNoRecord(int seed) {
		SplittableRandom random = new SplittableRandom(seed);
		boolean hasFaults = seed % 2 == 0;
		World world = start(new Setup().with("shutdown.drain-timeout", "28s"), 2);
		for (int round = 0; round < 15; round++) {
			world.send(20, (trip, number) -> {
				trip.millis = (random.nextInt(4) == 0) ? random.nextLong(SLOW) : 20;
				trip.due = (random.nextInt(8) == 0) ? random.nextLong(30_000) : 0;
				trip.causesToRepeat = hasFaults ? 100 : 0;
			});
			world.run(random.nextLong(200, 4_000));
			changeGroup(world, random, hasFaults);
		}
		world.kafka.refuses = (topic) -> false;

		world.finish(20 * MINUTE);

		assertThat(world.trips).allMatch((trip) -> trip.successes > 0 && (hasFaults || trip.starts.size() == 1));
	}

	static IntStream seeds() {
		return IntStream.rangeClosed(1, Effort.of(4, 60, 500));
	}

	private static void changeGroup(World world, SplittableRandom random, boolean hasFaults) {
		Instance any = world.instances.get(random.nextInt(world.instances.size()));
		boolean refuses = hasFaults && random.nextInt(6) == 0;
		world.kafka.refuses = (topic) -> refuses;
		if (world.instances.size() <= random.nextInt(1, 4)) {
			world.join();
		}
		else if (hasFaults && random.nextInt(4) == 0) {
			world.crash(any);
		}
		else {
			world.leave(any);
		}
	}

	/**
	 * Three of the six calls have stayed on the first instance, although their partitions
	 * have moved.
	 */
	private static World handedOver(long millis) {
		World world = withSlowCalls(new Setup(), 1, millis);
		world.join();
		world.run(2_000);
		assertThat(world.instances.get(1).sourcePartitions()).isEqualTo(3);
		assertThat(world.instances.get(0).queue.figures().inFlight()).isEqualTo(6);
		return world;
	}

	private static World withSlowCalls(Setup setup, int instances, long millis) {
		World world = start(setup, instances);
		world.send(6, Shop.taking(millis));
		world.run(500);
		return world;
	}

	private static World start(Setup setup, int instances) {
		World world = setup.on(instances, 6).withReports().start();
		world.isWatched = false;
		world.run(5_000);
		return world;
	}

	/** Runs until all records are committed. */
	private static long repeats(World world) {
		world.finish(2 * MINUTE);
		return world.started.size() - world.trips.size();
	}

}
