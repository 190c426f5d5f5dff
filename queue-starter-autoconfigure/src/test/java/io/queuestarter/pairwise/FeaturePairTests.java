package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Combinations of features with the figures that they must reach, in the simulation.
 * {@link Rules} checks each of them, too. {@code -Dtest.effort=long} sends ten times as
 * many records.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FeaturePairTests {

	private static final int SCALE = Effort.of(1, 10);

	private static final long MINUTE = 60_000;

	@Test
	void letterOfARunningRecordDoesNotRepeatTheRestOfItsBatch() {
		World world = new Setup().withBatches(4).with("ordering", "key").start();
		List<Trip> batch = world.send(2, (trip, number) -> {
			trip.key = "k";
			trip.millis = 20_000;
		});
		world.run(3_000);
		assertThat(batch).allMatch((trip) -> trip.starts.size() == 1);

		world.operator.command(Command.Action.DEAD_LETTER, batch.get(0));
		world.finish(Shop.MINUTE);

		assertThat(batch.get(0).letter).isNotNull();
		assertThat(batch.get(1).starts).hasSize(1);
	}

	@Test
	void scheduledRecordWaitsForAnEarlierOneWhoseTenantIsAtItsLimit() {
		World world = new Setup().with("ordering", "key")
			.with("dispatch.tenant-header", "tenant")
			.with("dispatch.tenant-max-in-flight", 1)
			.start();
		List<Trip> scheduled = world.send(2, (trip, number) -> {
			trip.key = "k";
			trip.tenant = (number == 0) ? "idle" : "a";
			trip.due = (number == 0) ? 6_000 : 5_000;
		});
		world.send(20, (trip, number) -> {
			trip.key = "k" + number;
			trip.due = 4_000;
			trip.millis = 1_000;
		});

		world.finish(Shop.MINUTE);

		assertThat(world.started).containsSubsequence(scheduled.get(1), scheduled.get(0));
		assertThat(scheduled.get(0).starts.get(0)).isGreaterThan(15_000);
	}

	/** maintainers/tenants.md, "When quick records still wait". */
	@Test
	void laneInASmallGapWaitsOnlyUntilTheRateOfAnotherLaneLetsItBeRead() {
		World world = new Setup().withLanes()
			.with("dispatch.rate.records", 20)
			.with("lanes.named.test.dispatch.rate.records", 30)
			.with("ledger.capacity", 100)
			.with("fresh-first.after", "1s")
			.on(0, 1)
			.start();
		List<Trip> trips = world.send(500, (trip, number) -> {
			trip.age = Shop.MINUTE;
			trip.lane = (number == 400) ? "test" : "default";
		});

		world.join();
		world.finish(Shop.MINUTE);

		assertThat(world.started.indexOf(trips.get(400))).isLessThan(400);
	}

	@Test
	void scheduledRecordChangesNoShareOfPartitions() {
		World world = new Setup().on(2, 4).start();
		world.run(1_000);

		world.send(1, (trip, number) -> trip.due = MINUTE);
		world.run(20_000);

		assertThat(world.instances).extracting(Instance::sourcePartitions).containsExactly(2L, 2L);
		world.finish(MINUTE);
	}

	@Test
	void scheduledRecordsRunWithinASharedRate() {
		World world = new Setup().on(3, 2).with("dispatch.rate.records", 100).start();
		world.run(1_000);

		List<Trip> trips = world.send(100 * SCALE, (trip, number) -> trip.due = 20_000);
		world.run(20_500 + 1_000 * SCALE);

		assertThat(trips).allMatch(Trip::isFinished);
	}

	@ParameterizedTest
	@ValueSource(longs = { 700, 5_000, 13_200, 100_000 })
	void recordsWithOneDueTimeKeepTheirOrder(long wait) {
		World world = new Setup().on(2, 2).with("ordering", "key").start();
		world.run(1_000);
		long due = world.millis() + wait;

		for (int burst = 0; burst < 5; burst++) {
			world.send(100 * SCALE, (trip, number) -> {
				trip.key = "card";
				trip.partition = 1;
				trip.due = due;
			});
			world.run(wait / 10);
		}
		world.finish(wait + MINUTE);

		assertThat(world.started).isEqualTo(world.trips);
	}

	@ParameterizedTest
	@ValueSource(longs = { 1_200, 5_000, 20_000 })
	void recordSentAroundItsDueTimePassesNoneThatWasMoved(long wait) {
		World world = new Setup().on(2, 2).with("ordering", "key").start();
		world.run(1_000);
		long due = world.millis() + wait;

		// From the last second on, an unordered queue would not move the records.
		while (world.millis() < due + 500) {
			world.send(1, (trip, number) -> {
				trip.key = "card";
				trip.partition = 1;
				trip.due = due;
			});
			world.run(20);
		}
		world.finish(MINUTE);

		assertThat(world.started).isEqualTo(world.trips);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void mergedRecordNeverRunsBesideOneOfItsKey(int merger) {
		// Otherwise so many failing keys would pause the queue for an hour.
		World world = new Setup().on(2, 2).with("ordering", "key").with("retry.give-up-after", "0s").start();
		List<Trip> merged = world.send(20 * SCALE, (trip, number) -> {
			trip.key = "card" + number % 20;
			trip.isPoison = true;
			trip.millis = 500;
		});
		world.finish(10 * MINUTE);

		world.send(200, (trip, number) -> {
			trip.key = "card" + number % 20;
			trip.millis = 500;
		});
		world.mergesSuperseded = true;
		world.merge(world.instances.get(merger));
		world.finish(MINUTE);

		assertThat(merged).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	/** The job runs on an instance without a partition, and so without a rate. */
	@ParameterizedTest
	@CsvSource({ "ordering,key", "dispatch.rate.records,100" })
	void letterThatIsMergedBeforeItsTimeRunsOnItsOwner(String key, String value) {
		long wait = 10_000;
		World world = new Setup().on(2, 1).with(key, value).start();
		world.run(2_000);
		Trip trip = world.send(1, (sent, number) -> sent.due = world.millis() + wait).get(0);
		world.run(2_000);
		world.operator.command(Command.Action.DEAD_LETTER, trip,
				trip.lastCopy.topic() + "-" + trip.lastCopy.partition() + "@" + trip.lastCopy.offset());
		world.runUntil(wait, () -> trip.letter != null);
		assertThat(world.millis()).isLessThan(trip.due);
		Instance idle = world.instances.stream().filter((each) -> each.sourcePartitions() == 0).findAny().orElseThrow();

		world.merge(idle);
		world.finish(wait + MINUTE);

		assertThat(trip.processedBy).isNotNull().isNotSameAs(idle);
		assertThat(trip.starts).singleElement().matches((start) -> start >= trip.due);
	}

	@Test
	void pausedPartitionStartsNoScheduledRecord() {
		World world = new Setup().on(2, 2).start();
		List<Trip> trips = world.send(1_500 * SCALE, (trip, number) -> trip.due = 20_000);
		world.run(5_000);

		world.operator.pause("trips-1");
		world.run(40_000);

		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1 - trip.partition);
		world.operator.resume("trips-1");
		world.finish(MINUTE);
	}

	@ParameterizedTest
	@ValueSource(strings = { "key", "partition" })
	void pausedLaneOfAnOrderedQueueDoesNotStopTheOthers(String ordering) {
		World world = new Setup().withLanes().with("ordering", ordering).start();
		world.operator.pause("test");
		world.send(600 * SCALE, (trip, number) -> {
			trip.lane = "test";
			trip.key = "card" + number % 7;
			trip.bytes = 10_000;
		});

		List<Trip> production = world.send(100, (trip, number) -> trip.key = "card" + number % 7);
		world.run(3_000);

		assertThat(production).allMatch(Trip::isFinished);
		assertThat(world.instances.get(0).queue.lanes().bytes().held()).isLessThan(6_000_000);
		world.operator.resume("test");
		world.finish(MINUTE);
	}

	@Test
	@Variant(of = "recordsThatWaitForTheirRetryDoNotSuspendPriorities")
	void retryDelaySurvivesAMoveAndACrash() {
		long delay = Effort.of(5, 30, 30) * MINUTE;
		World world = new Setup().start();
		world.run(10_000);
		List<Trip> trips = world.send(30_000 * SCALE, (trip, number) -> {
			trip.retryAfter = (number % 25 == 0) ? delay : 0;
			trip.bytes = (number % 25 == 0) ? 10_000 / SCALE : 8;
		});
		world.run(MINUTE);
		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1);
		Set<Trip> stored = Stream.of(World.SIDE, World.SIDE + "-scheduled")
			.flatMap((topic) -> world.kafka.records(topic).stream())
			.map((copy) -> world.tripOf(copy.value()))
			.collect(Collectors.toSet());

		world.crash(world.instances.get(0));
		world.join();
		world.step = 1_000;
		world.finish(delay + 2 * MINUTE);

		assertThat(stored).hasSizeGreaterThan(500)
			.allMatch((trip) -> trip.starts.size() == 2 && trip.starts.get(1) >= trip.starts.get(0) + delay);
	}

	@Test
	void eachOfThreePrioritiesWaitsForThoseAboveIt() {
		World world = new Setup().withPriorities().with("dispatch.max-in-flight", 50).start();
		for (String topic : world.sources) {
			world.send(2_000 * SCALE, (trip, number) -> {
				trip.topic = topic;
				trip.millis = 10;
			});
		}

		world.step = 10;
		world.finish(MINUTE);

		assertThat(world.started.stream().map((trip) -> -world.sources.indexOf(trip.topic)).toList()).isSorted();
	}

	@ParameterizedTest
	@CsvSource({ "0, 100, 50", "30, 130, 30" })
	void lanesShareTheRateUnlessTheyHaveTheirOwn(int own, int total, int ofLane) {
		Setup setup = new Setup().withLanes().with("dispatch.rate.records", 100);
		World world = ((own > 0) ? setup.with("lanes.named.test.dispatch.rate.records", own) : setup).start();
		world.send(4_000, (trip, number) -> trip.lane = (number % 2 == 0) ? "test" : "default");

		world.run(10_000);

		assertThat(world.started.size()).isCloseTo(10 * total, Percentage.withPercentage(5));
		assertThat(world.started.stream().filter((trip) -> trip.lane.equals("test")).count()).isCloseTo(10L * ofLane,
				Percentage.withPercentage(10));
	}

	@Test
	void recordsOfAPausedCircuitUseNoRate() {
		World world = new Setup().with("dispatch.rate.records", 100)
			.with("circuit-breaker.key-header", "tenant")
			.start();
		world.down.add("a");
		world.send(20_000, (trip, number) -> trip.tenant = (number % 6 == 0) ? "b" : "a");
		world.run(5_000);
		int before = world.started.size();

		world.run(10_000);

		assertThat(world.started.stream().skip(before).filter((trip) -> trip.tenant.equals("b")).count())
			.isGreaterThanOrEqualTo(900);
	}

	@Test
	@Variant(of = "ProviderOutageTests#recordsBehindABurstThatFailsAreReached")
	void tenantWhoseServiceIsDownHidesNoOther() {
		World world = tenants().with("circuit-breaker.key-header", "tenant").start();
		world.down.add("a");
		world.send(Effort.of(30_000, 150_000), (trip, number) -> trip.millis = 100);

		List<Trip> others = world.send(200, (trip, number) -> {
			trip.tenant = "b";
			trip.millis = 100;
		});
		world.step = 20;
		world.runUntil(10_000, () -> others.stream().allMatch(Trip::isFinished));
		world.step = 100;

		assertThat(others).allMatch(Trip::isFinished);
		world.down.clear();
		world.trips.forEach((trip) -> trip.millis = 0);
		world.finish(10 * MINUTE);
		assertThat(world.trips).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void serviceThatIsKnownToBeDownHidesNoOtherThatIsNotKnownYet(boolean hasTenants) {
		World world = (hasTenants ? tenants() : new Setup()).with("circuit-breaker.key-header", "tenant").start();
		world.down.add("a");
		world.send(100, (trip, number) -> trip.tenant = "a");
		world.runUntil(MINUTE, world.instances.get(0).queue.figures()::isPausedByOutage);
		assertThat(world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();

		world.send(30_000, (trip, number) -> trip.tenant = "a");
		List<Trip> others = world.send(200, (trip, number) -> trip.tenant = "b");
		world.runUntil(10_000, () -> others.stream().allMatch(Trip::isFinished));

		assertThat(finished(others)).isEqualTo(200);
	}

	@Test
	@Variant(of = "recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void largeTenantsShareTheSlotsAndASmallOnePasses() {
		World world = tenants().start();
		world.step = 20;
		Map<String, List<Trip>> trips = new HashMap<>();
		for (String tenant : List.of("a", "b", "c")) {
			trips.put(tenant, world.send(tenant.equals("c") ? 50 : Effort.of(30_000, 75_000), (trip, number) -> {
				trip.tenant = tenant;
				trip.millis = 100;
			}));
		}

		world.run(20_000);

		assertThat(trips.get("c")).allMatch(Trip::isFinished);
		assertThat(world.started).hasSizeGreaterThan(1_600);
		assertThat(finished(trips.get("a"))).isGreaterThan(world.started.size() / 3);
		assertThat(finished(trips.get("b"))).isGreaterThan(world.started.size() / 3);
	}

	@Test
	@Variant(of = "recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void tenantsUseBothInstances() {
		assertThat(processedByTwoInstances(tenants()))
			.isGreaterThanOrEqualTo(processedByTwoInstances(new Setup().with("dispatch.max-in-flight", 10)) * 9 / 10);
	}

	private static long processedByTwoInstances(Setup setup) {
		World world = setup.on(2, 4).start();
		world.run(1_000);
		List<Trip> trips = world.send(10_000 * SCALE, (trip, number) -> trip.millis = 100);
		world.run(20_000);
		return finished(trips);
	}

	@Test
	void movedRecordsRunInBatches() {
		World world = new Setup().with("dispatch.tenant-header", "tenant").withBatches(100).start();
		world.send(5_000 * SCALE, (trip, number) -> trip.millis = 100);

		world.finish(10 * MINUTE);

		assertThat(world.instances.get(0).handler.calls).isLessThanOrEqualTo(120 * SCALE);
	}

	@Test
	void copyOfAHealthyRecordIsSmall() {
		World world = tenants().start();
		world.send(1_000, (trip, number) -> trip.millis = 100);

		world.run(1_000);

		int original = size(world.kafka.records(World.TOPIC).get(0));
		assertThat(world.kafka.records(World.SIDE)).isNotEmpty().allMatch((copy) -> size(copy) <= original + 200);
	}

	@Test
	void healthyRecordThatWaitsForItsMoveIsNoDeadLetter() {
		World world = tenants().start();
		world.kafka.refuses = (topic) -> true;
		world.send(1_000, (trip, number) -> trip.millis = 100);

		world.run(500);

		assertThat(world.instances.get(0).queue.copyWriter().counts().waiting()).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "default", "trips-0" })
	void nothingIsMovedDuringAPause(String target) {
		World world = tenants().start();
		world.operator.pause(target);
		world.send(1_000, (trip, number) -> trip.millis = 100);

		world.run(5_000);

		assertThat(world.kafka.records(World.SIDE)).isEmpty();
	}

	@Test
	void sideTopicWithOnePartitionServesAllSourcePartitions() {
		Setup setup = tenants().on(2, 4);
		setup.hasNarrowSide = true;
		World world = setup.start();
		world.run(1_000);
		world.operator.pause("trips-3");

		List<Trip> trips = world.send(400, (trip, number) -> trip.due = (number < 200) ? 20_000 : 0);
		world.run(22_000);

		assertThat(trips).allMatch((trip) -> trip.isFinished() == (trip.partition != 3));
		world.operator.resume("trips-3");
		world.finish(MINUTE);
	}

	@Test
	void mergeRunsOnAnInstanceWithoutAShareOfTheRate() {
		World world = new Setup().on(2, 1).with("dispatch.rate.records", 100).start();
		List<Trip> trips = world.send(10, (trip, number) -> trip.isPoison = true);
		world.finish(MINUTE);

		world.merge(world.instances.stream().filter((spare) -> spare.sourcePartitions() == 0).findAny().orElseThrow());
		world.finish(5_000);

		assertThat(trips).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@Test
	@Variant(of = "mergedRecordsLeaveMostSlotsToNewOnes")
	void mergedRecordsRunInBatches() {
		World world = new Setup().withBatches(100).start();
		deadLetter(world, 1_000 * SCALE);
		Instance instance = world.instances.get(0);
		instance.handler.calls = 0;

		world.merge(instance);
		world.finish(MINUTE);

		assertThat(instance.handler.calls).isBetween(10 * SCALE, 15 * SCALE);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void mergedRecordsLeaveMostSlotsToNewOnes(boolean hasBatches) {
		Setup setup = new Setup().with("dispatch.max-in-flight", 80);
		World world = (hasBatches ? setup.withBatches(20) : setup).start();
		List<Trip> merged = deadLetter(world, 200);
		merged.forEach((trip) -> trip.millis = 20_000);
		world.send(20_000, (trip, number) -> trip.millis = 100);
		world.run(1_000);

		world.merge(world.instances.get(0));
		world.run(10_000);

		assertThat(merged).filteredOn((trip) -> trip.starts.get(trip.starts.size() - 1) > world.millis() - 10_000)
			.hasSize(10);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "recordsThatWaitForTheirRetryDoNotSuspendPriorities")
	void recordThatComesBackWaitsForHigherPrioritiesUpToTheirLimit(boolean isMerged) {
		World world = new Setup().withPriorities()
			.with("priority.max-delta", "30s")
			.with("dispatch.max-in-flight", 10)
			.start();
		List<Trip> low = isMerged ? deadLetter(world, 100) : world.send(100, (trip, number) -> trip.due = 20_000);
		world.run(15_000 - world.millis());

		for (int second = 15; second < 70; second++) {
			if (isMerged && second == 20) {
				world.merge(world.instances.get(0));
			}
			// The slots are never free, but these records are never old.
			world.send((second == 15) ? 300 : 100, (trip, number) -> {
				trip.topic = "high";
				trip.millis = 100;
			});
			world.run(1_000);
		}

		assertThat(low).allSatisfy((trip) -> assertThat(trip.processed).isBetween(50_000L, 65_000L));
	}

	@Test
	void waitingRecordsAreCountedByTheirReason() {
		World world = new Setup().on(1, 2).with("ordering", "key").with("dispatch.max-in-flight", 1).start();
		world.operator.pause("trips-1");
		world.send(3, (trip, number) -> trip.partition = 1);
		world.send(6, (trip, number) -> {
			trip.partition = 0;
			trip.key = "card" + number % 2;
			trip.millis = 20_000;
		});

		world.run(3_000);

		Queue queue = world.instances.get(0).queue;
		assertThat(queue.figures().waiting())
			.isEqualTo(Map.of(WaitReason.PAUSE, 3, WaitReason.KEY, 4, WaitReason.SLOT, 1));
		assertThat(queue.partitions()).extracting(PartitionView::held).containsExactly(false, true);
	}

	@Test
	@Variant(of = "scheduledRecordChangesNoShareOfPartitions")
	void movesGiveARecordNoFurtherAttempts() {
		World world = new Setup().with("ledger.capacity", 20).start();
		world.run(10_000);

		List<Trip> trips = world.send(100, (trip, number) -> {
			trip.retryAfter = 20_000;
			trip.retries = 99;
		});
		world.finish(10 * MINUTE);

		assertThat(world.kafka.records(World.SIDE + "-scheduled")).isNotEmpty();
		assertThat(trips).allMatch((trip) -> trip.starts.size() == 10 && trip.letter != null);
		assertThat(trips).allSatisfy((trip) -> assertThat(DeadLetterHeaders.original(trip.letter))
			.containsExactlyElementsOf(world.kafka.log(trip.source()).get((int) trip.offset).headers()));
	}

	@Test
	void retriedRecordOfABatchRunsBeforeItsFollowers() {
		World world = new Setup().with("ordering", "key").withBatches(10).start();
		world.operator.pause("");
		List<Trip> trips = world.send(3, (trip, number) -> trip.key = "card");
		world.kafka.refuses = (topic) -> true;
		world.run(1_000);
		world.operator.command(Command.Action.DEAD_LETTER, trips.get(1));
		world.operator.resume("");
		world.run(500);

		world.operator.command(Command.Action.RETRY, trips.get(1));
		world.finish(MINUTE);

		assertThat(world.started).isEqualTo(trips);
	}

	@Test
	void lowerPriorityIsNotStoppedByAPausedHigherOne() {
		World world = new Setup().withPriorities().start();
		world.operator.pause("middle-0");
		world.send(2_000, (trip, number) -> trip.topic = "middle");

		List<Trip> low = world.send(2_000, (trip, number) -> trip.topic = World.TOPIC);
		world.run(2_000);

		assertThat(low).allMatch(Trip::isFinished);
	}

	@Test
	void recordOfAPausedLaneDoesNotSuspendPriorities() {
		World world = new Setup().withPriorities().withLanes().with("priority.max-delta", "5s").start();
		world.send(1, (trip, number) -> {
			trip.lane = "test";
			trip.due = 20_000;
		});
		world.run(15_000);

		world.operator.pause("test");
		world.run(30_000);

		assertThat(world.instances.get(0).queue.figures().isPrioritySuspended()).isFalse();
	}

	@Test
	void recordsThatWaitForTheirRetryDoNotSuspendPriorities() {
		World world = new Setup().withPriorities().with("priority.max-delta", "5s").with("ledger.capacity", 20).start();
		world.run(10_000);
		world.send(100, (trip, number) -> trip.retryAfter = 10 * MINUTE);
		Queue queue = world.instances.get(0).queue;
		world.runUntil(MINUTE, () -> world.started.size() == 100);

		world.runAtMost(MINUTE, queue.figures()::isPrioritySuspended);

		assertThat(world.kafka.records(World.SIDE)).isNotEmpty();
		assertThat(queue.figures().isPrioritySuspended()).isFalse();
	}

	@Test
	void tenantsOfALaneDoNotBreakTheOrder() {
		World world = new Setup().withLanes()
			.with("ordering", "key")
			.with("dispatch.max-in-flight", 4)
			.with("lanes.named.test.dispatch.tenant-header", "tenant")
			.start();

		List<Trip> trips = world.send(1_500, (trip, number) -> {
			trip.lane = "test";
			trip.key = "card" + number % 8;
			trip.millis = 10;
		});
		world.finish(2 * MINUTE);

		assertThat(world.kafka.records(World.SIDE)).isEmpty();
		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	void writeThatIsDelayedDoesNotMakeAScheduledRecordLate() {
		World world = new Setup().start();
		world.kafka.refuses = (topic) -> true;
		Trip trip = world.send(1, (sent, number) -> sent.due = 45_000).get(0);
		world.run(10_000);

		world.kafka.refuses = (topic) -> false;
		world.finish(MINUTE);

		assertThat(trip.processed).isBetween(45_000L, 46_000L);
	}

	/** Each record of the one that runs leaves a gap between two of the other. */
	@Test
	@Variant(of = "PartialOutageTests#serviceThatHangsForSomeRecordsCostsNone")
	void commitDescribesAllFinishedRecordsOfTenantsThatAlternate() {
		World world = tenants().with("circuit-breaker.key-header", "tenant").start();
		world.down.add("a");
		world.send(60_000, (trip, number) -> {
			trip.tenant = (number % 2 == 0) ? "a" : "b";
			trip.millis = 1;
		});
		// The window of the side partition stops the other tenant, too.
		world.rules.disturbed(10 * MINUTE);
		world.run(MINUTE);

		world.down.clear();
		world.trips.forEach((trip) -> trip.millis = 0);
		world.finish(5 * MINUTE);

		assertThat(world.trips).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	/** The first ones take a longer way than those behind them. */
	@Test
	void lateRecordsKeepTheirOrderAfterARestart() {
		World world = new Setup().with("ordering", "partition").start();
		for (int burst = 0; burst < 2; burst++) {
			world.send(1_000, (trip, number) -> trip.due = 13_000);
			world.run(2_000);
		}
		world.leave(world.instances.get(0));
		world.run(20_000);

		world.join();
		world.finish(MINUTE);

		assertThat(world.started).isEqualTo(world.trips);
	}

	@Test
	void recordThatIsJustDuePassesNoneThatHasJustLeft() {
		World world = new Setup().on(2, 2).with("ordering", "partition").start();
		world.run(1_000);
		world.kafka.isUnresolvable = true;
		for (long due : List.of(world.millis() + 150, world.millis() + 160)) {
			world.send(1, (trip, number) -> trip.due = due);
			world.run(100);
		}
		world.kafka.isUnresolvable = false;
		// The queue tries to create the consumer again after five seconds.
		world.rules.disturbed(5_000);

		world.finish(MINUTE);

		assertThat(world.started).isEqualTo(world.trips);
	}

	@Test
	void sourceGoesOnWhileNoFurtherConsumerCanBeCreated() {
		World world = new Setup().start();
		Queue queue = world.instances.get(0).queue;
		world.kafka.isUnresolvable = true;
		world.send(1, (trip, number) -> trip.due = 3_000);
		world.run(1_000);

		List<Trip> live = world.send(10, (trip, number) -> trip.due = 0);
		world.run(1_000);

		assertThat(live).allMatch(Trip::isFinished);
		assertThat(queue.findings().all()).singleElement().asString().contains("are not read");
		world.kafka.isUnresolvable = false;
		world.finish(MINUTE);
		assertThat(queue.findings().all()).isEmpty();
	}

	@ParameterizedTest
	@Cases(value = "false", variants = "true")
	@Variant(of = "recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void largeTenantThatComesLaterGetsItsTurns(boolean hasBatches) {
		World world = (hasBatches ? tenants().withBatches(10) : tenants()).start();
		world.step = 20;
		world.send(30_000, (trip, number) -> trip.millis = 100);
		world.run(5_000);

		List<Trip> later = world.send(30_000, (trip, number) -> {
			trip.tenant = "b";
			trip.millis = 100;
		});
		world.run(10_000);

		assertThat(finished(later)).isBetween(400L, 600L);
		assertThat(world.instances.get(0).handler.calls).isLessThan(hasBatches ? 200 : 2_000);
	}

	/** A delay of over a minute leaves at once, a shorter one when the window fills. */
	@ParameterizedTest
	@Cases(value = "55", variants = "1800")
	@Variant(of = "recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void longRetryDelaysDoNotHoldTheWindowOfASidePartition(int seconds) {
		World world = new Setup().with("dispatch.tenant-header", "tenant").start();
		world.isWatched = Effort.HAS_VARIANTS;
		world.run(10_000);
		List<Trip> trips = world.send(60_000, (trip, number) -> {
			trip.retryAfter = (number % 25 == 0) ? 1_000L * seconds : 0;
			trip.millis = 1;
		});
		world.runUntil(2 * MINUTE, () -> world.started.size() >= trips.size());

		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	void recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow() {
		World world = tenants().withLanes().with("dispatch.max-in-flight", 2).with("ledger.capacity", 40).start();
		List<Trip> trips = world.send(400, (trip, number) -> {
			trip.lane = (number % 5 == 0) ? "test" : "default";
			trip.millis = (number % 5 == 0) ? 1_000 : 100;
		});
		world.run(8_000);

		world.operator.pause("test");
		world.run(MINUTE);

		assertThat(world.kafka.records(World.SIDE)).hasSizeGreaterThan(100);
		assertThat(trips).filteredOn((trip) -> trip.lane.equals("default")).allMatch(Trip::isFinished);
	}

	@Test
	void recordsThatTheLastOwnerHasSettledCountAsFinishedBeforeTheyArePolled() {
		Setup setup = new Setup().with("shutdown.drain-timeout", "0s");
		World world = setup.start();
		world.send(2_000, (trip, number) -> trip.hangs = number % 10 == 0);
		world.run(2_000);
		world.operator.pause("");

		world.deploy(setup.copy().with("buffer.max-records", 100).with("dispatch.max-in-flight", 10));
		world.run(10_000);

		assertThat(world.instances.get(0).queue.partitions()).singleElement().satisfies((view) -> {
			assertThat(view.outstanding()).as("polled").isLessThan(200);
			assertThat(view.unfinished()).isEqualTo(200);
		});
	}

	private static Setup tenants() {
		return new Setup().with("dispatch.tenant-header", "tenant").with("dispatch.max-in-flight", 10);
	}

	/** Healthy records between them keep the queue from pausing. */
	private static List<Trip> deadLetter(World world, int count) {
		List<Trip> trips = world.send(10 * count, (trip, number) -> trip.isPoison = number % 10 == 0);
		world.finish(10 * MINUTE);
		return trips.stream().filter((trip) -> trip.isPoison).toList();
	}

	private static long finished(List<Trip> trips) {
		return trips.stream().filter(Trip::isFinished).count();
	}

	/** Each header also takes two bytes for its lengths. */
	private static int size(ConsumerRecord<byte[], byte[]> record) {
		return record.value().length + Stream.of(record.headers().toArray())
			.mapToInt((header) -> 2 + header.key().length() + header.value().length)
			.sum();
	}

}
