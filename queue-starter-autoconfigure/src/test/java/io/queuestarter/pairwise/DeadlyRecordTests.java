package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record that kills the process is dead-lettered after a few crashes, and no other
 * record is.
 */
@Tag("slow")
@Tag("simulation")
class DeadlyRecordTests {

	private static final long MINUTE = 60_000;

	/** Most crashes if ten seconds are too short to reach the record. */
	private static final int WITH_WIDENING = 12;

	@ParameterizedTest
	@Cases(value = { "1, 1, 0, 0, 132", "2, 4, 50, 3000, 2500", "1, 1, 5000, 0, 260" },
			variants = { "1, 4, 50, 0, 0", "1, 4, 50, 0, 4700", "3, 6, 1000, 0, 4700" })
	void deadlyRecordIsFound(int instances, int partitions, long millis, long deadlyMillis, int place) {
		World world = start(new Setup().on(instances, partitions));
		world.step = Math.max(10, millis / 50);
		List<Trip> trips = world.send(5_000, (trip, number) -> {
			trip.isDeadly = number == place;
			trip.millis = trip.isDeadly ? deadlyMillis : millis;
		});

		world.finish(60 * MINUTE);

		requireFound(world, trips, WITH_WIDENING);
	}

	static Stream<Feature> features() {
		return Stream.concat(Feature.ofSetups(), Stream.of(Feature.SCHEDULE, Feature.ASYNCHRONOUS));
	}

	@ParameterizedTest
	@MethodSource("features")
	@Variant(of = "deadlyRecordIsFound")
	void itIsFoundWithEachFeature(Feature feature) {
		for (int seed = 1; seed <= Effort.of(1, 2, 100); seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			World world = start(feature.configureWithoutExpiry(new Setup().on(2, 2), random));
			int place = random.nextInt(400);
			long due = (feature == Feature.SCHEDULE) ? world.millis() + 45_000 : 0;
			List<Trip> trips = world.send(400, (trip, number) -> {
				trip.isDeadly = number == place;
				trip.millis = (feature == Feature.ASYNCHRONOUS) ? 300 : 20;
				// Only the newest record of a key is sure to run.
				boolean needsOwnKey = feature == Feature.LATEST && trip.isDeadly;
				trip.key = needsOwnKey ? "deadly" : "card" + number % 30;
				trip.tenant = "tenant" + number % 3;
				trip.lane = (feature == Feature.LANES && number % 3 == 0) ? "test" : trip.lane;
				trip.due = due;
			});

			world.finish(30 * MINUTE);

			requireFound(world, trips, WITH_WIDENING);
		}
	}

	@Test
	void itIsFoundAmongSoManyPartitionsThatLooksArePostponed() {
		World world = start(new Setup().on(1, 200));
		world.step = 2;
		List<Trip> trips = world.send(2_000, (trip, number) -> {
			trip.isDeadly = number == 700;
			trip.millis = 20;
		});

		world.finish(10 * MINUTE);

		requireFound(world, trips, WITH_WIDENING);
	}

	@Test
	void itIsFoundBehindARecordThatHangs() {
		World world = start(new Setup().with("retry.give-up-after", "1m"));
		List<Trip> trips = world.send(50, (trip, number) -> {
			trip.millis = (number == 0) ? 60 * MINUTE : 20;
			trip.isDeadly = number == 1;
		});

		world.finish(10 * MINUTE);

		requireFound(world, trips.subList(1, 50), 6);
	}

	@Test
	void itIsFoundFarBehindASlowRecord() {
		World world = killed(new Setup().with("dispatch.max-in-flight", 4), 1, 500,
				(trip, number) -> trip.millis = (number == 0) ? 25_000 : 0);
		world.step = 200;
		world.send(6_000, (trip, number) -> trip.isDeadly = number == 5_000);

		world.finish(30 * MINUTE);

		requireFound(world, world.trips, WITH_WIDENING);
	}

	@Test
	void itIsFoundBehindManyRecordsThatFail() {
		World world = start(new Setup());
		world.down.add("b");
		List<Trip> trips = world.send(400, (trip, number) -> {
			trip.millis = 500;
			trip.tenant = (number < 40) ? "b" : "a";
			trip.isDeadly = number == 45;
		});
		world.runUntil(10 * MINUTE, () -> trips.get(45).letter != null);
		world.down.clear();

		world.finish(10 * MINUTE);

		requireFound(world, trips, WITH_WIDENING);
	}

	@Test
	void itIsFoundAmongEndlessTraffic() {
		World world = start(new Setup().on(2, 2));
		Trip deadly = world.send(1, (trip, number) -> {
			trip.isDeadly = true;
			trip.millis = 8_000;
		}).get(0);

		for (int second = 0; second < 120 && deadly.letter == null; second++) {
			world.send(20, (trip, number) -> trip.millis = 20);
			world.run(1_000);
		}
		world.finish(MINUTE);

		requireFound(world, world.trips, 6);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	@Variant(of = "recordThatRunsOutOfMemoryIsFound")
	void severalAreFoundOneAfterAnother(int partitions) {
		World world = start(new Setup().on(1, partitions));
		List<Trip> trips = world.send(2_000, (trip, number) -> {
			trip.isDeadly = List.of(100, 101, 102, 1_500).contains(number);
			trip.millis = 20;
		});

		world.finish(30 * MINUTE);

		requireFound(world, trips, 4 * 6);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void recordThatRunsOutOfMemoryIsFound(boolean atOnce) {
		World world = start(new Setup().on(1, 2));
		List<Trip> trips = world.send(2_000, (trip, number) -> {
			trip.isHuge = number == 700;
			trip.millis = (atOnce && trip.isHuge) ? 0 : 20;
		});

		while (trips.get(700).letter == null && world.crashes <= 7) {
			Instance instance = world.instances.get(0);
			instance.workersPreempt = atOnce && world.crashes >= 2;
			world.runUntil(MINUTE, () -> instance.queue.failure() != null || trips.get(700).letter != null);
			if (instance.queue.failure() != null) {
				world.crashes++;
				world.run(200);
				world.leave(instance);
				world.join();
			}
		}
		world.finish(MINUTE);

		requireFound(world, trips, 7);
	}

	@Test
	void restartsBetweenTheCrashesDoNotEndTheSearch() {
		World world = start(new Setup());
		List<Trip> trips = world.send(500, (trip, number) -> {
			trip.isDeadly = number == 100;
			trip.millis = 20;
		});
		world.runUntil(MINUTE, () -> world.crashes == 3);

		world.runUntil(MINUTE, () -> !world.instances.isEmpty());
		world.run(100);
		world.leave(world.instances.get(0));
		world.join();
		world.finish(MINUTE);

		requireFound(world, trips, 6);
	}

	@Test
	void withoutADeadLetterTopicItWaitsForAnOperator() {
		World world = start(new Setup().with("dlq.enabled", false));
		List<Trip> trips = world.send(500, (trip, number) -> trip.isDeadly = number == 100);
		world.run(2 * MINUTE);
		world.leave(world.instances.get(0));
		world.join();
		world.run(MINUTE);
		assertThat(world.crashes).isLessThanOrEqualTo(6);
		assertThat(trips).filteredOn(Predicate.not(Trip::isFinished)).containsExactly(trips.get(100));

		trips.get(100).isDeadly = false;
		world.operator.command(Command.Action.RETRY, trips.get(100));

		world.finish(MINUTE);
	}

	@Test
	void withoutADeadLetterTopicASecondOneStopsItsPartitionButNotTheProcess() {
		World world = start(new Setup().with("dlq.enabled", false));
		List<Trip> trips = world.send(500, (trip, number) -> trip.isDeadly = number == 100 || number == 300);
		world.run(3 * MINUTE);
		assertThat(world.crashes).isLessThanOrEqualTo(9);

		trips.forEach((trip) -> trip.isDeadly = false);
		world.operator.command(Command.Action.RETRY, trips.get(100));

		world.finish(MINUTE);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3, 4 })
	void pauseOfAnOperatorDoesNotEndTheSearch(int crashes) {
		World world = start(new Setup());
		world.run(1_000);
		List<Trip> trips = world.send(500, (trip, number) -> {
			trip.isDeadly = number == 100;
			trip.millis = 20;
		});
		world.runUntil(MINUTE, () -> world.crashes == crashes);

		world.operator.pause("");
		world.run(MINUTE);
		world.operator.resume("");
		world.finish(MINUTE);

		requireFound(world, trips, 6);
	}

	@ParameterizedTest
	@CsvSource({ "2, 1, 3000", "2, 12, 3000", "3, 1, 3000", "4, 1, 1500", "8, 1, 3000" })
	@Variant(of = "searchReadsNoFurtherAheadThanItNeeds")
	void queueIsAtHalfItsRateHalfAMinuteAfterUnrelatedKills(int kills, int partitions, long lifeMillis) {
		World world = killed(new Setup().on(1, partitions), kills, lifeMillis);
		world.run(26_000);
		int before = world.started.size();

		world.run(4_000);

		assertThat(world.started.size() - before).isGreaterThanOrEqualTo(250);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

	@Test
	void recordsThatFailDoNotProlongTheSearch() {
		World world = killed(new Setup(), 2, 700, (trip, number) -> {
			trip.millis = 500;
			trip.isPoison = number % 5 == 0;
		});
		world.run(1_200);
		assertThat(world.instances.get(0).queue.figures().inFlight()).isOne();
		int before = world.started.size();

		world.run(29_000);

		assertThat(world.started.size() - before).isGreaterThan(1_000);
	}

	@Test
	void searchReadsNoFurtherAheadThanItNeeds() {
		World world = killed(new Setup().on(1, 2), 2, 3_000);
		world.runUntil(MINUTE, () -> world.instances.get(0).queue.figures().inFlight() == 250);
		int before = world.started.size();

		world.run(10_000);

		assertThat(world.instances.get(0).queue.figures().buffered()).isLessThanOrEqualTo(1_000);
		assertThat(world.started.stream().skip(before).map((trip) -> trip.partition).distinct()).hasSize(2);
	}

	@Test
	void slowRecordDoesNotKeepOthersWaitingForCommitsAfterACrash() {
		World world = killed(new Setup().with("dispatch.max-in-flight", 4), 1, 500,
				(trip, number) -> trip.millis = (number == 0) ? 25_000 : 0);
		world.step = 200;
		world.send(20_000, Shop.taking(0));

		world.run(4_000);

		assertThat(Shop.finished(world.trips)).isEqualTo(world.trips.size() - 1);
	}

	@Test
	void tenantAtItsLimitHoldsNoOtherAfterACrash() {
		World world = killed(
				new Setup().with("dispatch.tenant-header", "tenant").with("dispatch.tenant-max-in-flight", 3), 1, 1_000,
				(trip, number) -> {
					trip.millis = 20_000;
					trip.tenant = (number == 200) ? "b" : "a";
				});

		world.run(2_000);

		assertThat(world.trips.get(200).starts).hasSize(2);
	}

	@ParameterizedTest
	@ValueSource(ints = { 4, 5 })
	void nobodyWaitsForASuspectThatIsSettled(int crashes) {
		World world = start(new Setup().on(0, 1));
		List<Trip> trips = world.send(10, Shop.taking(20));
		AckedSet settled = new AckedSet(OffsetRanges.EMPTY.missing(5, 6), 6);
		world.kafka.commits.put(trips.get(0).source(),
				new OffsetAndMetadata(0,
						new AckedSetCodec()
							.encode(0, settled, PartitionStamp.NONE, new CrashMark(CrashMark.Step.ALONE, crashes, 5),
									CopyMark.NONE)
							.text()));

		world.join();
		world.run(2_000);

		assertThat(Shop.finished(trips)).isEqualTo(9);
	}

	@Test
	void suspectOfAnOrderedQueueRunsAloneAlthoughItsSidePartitionMustBeReadFirst() {
		World world = start(new Setup().with("ordering", "key"));
		Trip scheduled = world.send(1, (trip, number) -> trip.due = world.millis() + 2_500).get(0);
		world.run(2_000);
		world.leave(world.instances.get(0));
		Trip suspect = world.send(1, (trip, number) -> {
			trip.key = "k";
			trip.millis = 2_000;
		}).get(0);
		CrashMark mark = new CrashMark(CrashMark.Step.ALONE, 4, suspect.offset);
		world.kafka.commits.put(suspect.source(),
				new OffsetAndMetadata(suspect.offset,
						new AckedSetCodec()
							.encode(suspect.offset, new AckedSet(OffsetRanges.EMPTY, suspect.offset + 1),
									PartitionStamp.NONE, mark, CopyMark.NONE)
							.text()));

		world.join();
		world.finish(MINUTE);

		assertThat(suspect.starts.get(0) - suspect.sent).isLessThan(2_000);
		assertThat(scheduled.starts.get(0)).isGreaterThanOrEqualTo(suspect.succeeded);
	}

	@Test
	void operatorEndsASearch() {
		World world = killed(new Setup(), 2, 3_000);
		world.run(1_000);
		Queue queue = world.instances.get(0).queue;
		assertThat(queue.figures().inFlight()).isOne();

		world.operator
			.give(new Command(Command.Action.END_SEARCH, Command.SEARCH, Instant.EPOCH, null, "operator", "test"));
		world.run(500);

		assertThat(queue.figures().inFlight()).isEqualTo(250);
	}

	@Test
	void settingTurnsTheSearchOff() {
		World world = killed(new Setup().with("retry.crash-search", false), 8, 1_000);

		world.run(500);

		assertThat(world.instances.get(0).queue.figures().inFlight()).isEqualTo(250);
	}

	/** A backlog of slow records, whose owners were killed soon after each start. */
	private static World killed(Setup setup, int kills, long lifeMillis) {
		return killed(setup, kills, lifeMillis, (trip, number) -> trip.millis = 2_000);
	}

	private static World killed(Setup setup, int kills, long lifeMillis, BiConsumer<Trip, Integer> backlog) {
		World world = setup.start();
		world.isWatched = false;
		world.step = 20;
		world.send(10_000, backlog);
		for (int kill = 0; kill < kills; kill++) {
			world.run(lifeMillis);
			world.kill(world.instances.get(0));
			world.runUntil(MINUTE, () -> !world.instances.isEmpty());
		}
		return world;
	}

	@ParameterizedTest
	@Cases(value = "2, 150", variants = { "1, 20", "2, 20" })
	@Variant(of = "slowRecordDoesNotKeepOthersWaitingForCommitsAfterACrash")
	void twentyRandomKillsDeadLetterNothing(int instances, long millis) {
		for (int seed = 1; seed <= Effort.of(2, 100); seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			World world = start(new Setup().on(instances, 4).with("dispatch.max-in-flight", 10));
			for (int kill = 0; kill < 20; kill++) {
				world.send((int) (20_000 / millis), (trip, number) -> trip.millis = millis);
				world.runUntil(MINUTE, () -> world.instances.size() == instances);
				world.run(200 + random.nextLong(3_000));
				world.kill(world.instances.get(random.nextInt(instances)));
			}

			world.finish(30 * MINUTE);

			assertThat(world.trips).as("seed %d", seed).allMatch((trip) -> trip.letter == null);
		}
	}

	@Test
	void suspectOfALowPriorityAndTheBacklogOfAHighOneDoNotWaitForEachOther() {
		World world = start(new Setup().withPriorities());
		Trip deadly = world.send(1, (trip, number) -> {
			trip.topic = World.TOPIC;
			trip.isDeadly = true;
		}).get(0);
		world.runUntil(10 * MINUTE, () -> world.crashes == 4);
		deadly.isDeadly = false;
		List<Trip> high = world.send(100, (trip, number) -> trip.topic = "high");

		world.runUntil(MINUTE, () -> !world.instances.isEmpty());
		world.run(4_000);

		assertThat(high).allMatch((trip) -> trip.isFinished() && trip.starts.get(0) >= deadly.succeeded);
		assertThat(deadly.successes).isOne();
	}

	@Test
	void restartsOfARecordThatNeverFinishesAreNoCrashes() {
		World world = start(new Setup().with("shutdown.drain-timeout", "1s"));
		Trip slow = world.send(1, (trip, number) -> trip.millis = 20_000).get(0);

		for (int restart = 0; restart < 10; restart++) {
			world.run(2_000);
			world.leave(world.instances.get(0));
			world.join();
		}
		world.finish(MINUTE);

		assertThat(slow.letter).isNull();
	}

	@Test
	void healthyQueueCommitsAsUsualAfterItsFirstSeconds() {
		World world = start(new Setup());
		Instance instance = world.instances.get(0);
		world.send(30_000, (trip, number) -> trip.millis = 100);
		world.run(3_000);
		int commits = instance.member.commitCount;

		world.run(5_000);

		assertThat(commits).isLessThan(60);
		assertThat(instance.member.commitCount - commits).isLessThanOrEqualTo(10);
		assertThat(instance.queue.figures().inFlight()).isEqualTo(250);
		world.finish(MINUTE);
		assertThat(world.kafka.commits.values()).extracting(OffsetAndMetadata::metadata)
			.isNotEmpty()
			.allMatch(AckedSetText::isIdleMark);
	}

	private static World start(Setup setup) {
		World world = setup.start();
		world.isWatched = false;
		world.step = 10;
		world.run(1_000);
		return world;
	}

	private static void requireFound(World world, List<Trip> trips, int mostCrashes) {
		assertThat(world.crashes).isBetween(5, mostCrashes);
		assertThat(trips).allMatch((trip) -> (trip.letter != null) == (trip.isDeadly || trip.isHuge));
		assertThat(trips).filteredOn((trip) -> trip.letter != null)
			.extracting((trip) -> new String(trip.letter.headers().lastHeader("kafka_queue-reason").value(),
					StandardCharsets.UTF_8))
			.containsOnly("crash");
	}

}
