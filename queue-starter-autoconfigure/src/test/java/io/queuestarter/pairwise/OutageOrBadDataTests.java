package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Bad data pauses no queue, and an outage dead-letters no record, with default settings.
 */
@Tag("slow")
@ExtendWith(Quiet.class)
@Tag("simulation")
class OutageOrBadDataTests {

	private static final long MINUTE = 60_000;

	@ParameterizedTest
	@Cases(value = { "unordered", "key" }, variants = "partition")
	@Variant(of = "longOutageDeadLettersNoneOfAFewRecords")
	void unreadableRecordsHoldUpNobody(String ordering) {
		// An ordered queue retries an unreadable record up to its limit.
		World world = new Setup().with("ordering", ordering)
			.with("retry.max-attempts", ordering.equals("unordered") ? 10 : 1)
			.start();
		world.step = 1;
		// Without a readable record, the queue would pause; see UnreadableTopicTests.
		world.send(1, (trip, number) -> trip.key = "first");
		world.finish(1_000);
		List<Trip> bad = world.send(Effort.of(1_000, 30_000), (trip, number) -> trip.isUnreadable = true);
		List<Trip> good = world.send(20, (trip, number) -> trip.key = "card" + number);

		world.finish(2L * bad.size() + 1_000);

		assertThat(bad).allMatch((trip) -> trip.letter != null && trip.starts.size() == 1);
		assertThat(good).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@Test
	@Variant(of = "unreadableRecordsWithoutADeadLetterTopicAreTriedOnceASecondDuringAPause")
	void unreadableRecordsDoNotProlongAPause() {
		World world = new Setup().start();
		world.down.add("a");
		List<Trip> good = world.send(100, (trip, number) -> trip.key = "card" + number);
		world.run(5_000);
		world.send(3_000, (trip, number) -> trip.isUnreadable = true);
		world.run(500);
		assertThat(world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();

		world.down.clear();
		world.rules.disturbed(0);
		world.finish(5_000);

		assertThat(good).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@Test
	void unreadableRecordsWithoutADeadLetterTopicAreTriedOnceASecondDuringAPause() {
		World world = new Setup().with("dlq.enabled", false).start();
		world.down.add("a");
		world.send(60, (trip, number) -> trip.key = "card" + number);
		world.run(3_000);
		world.send(100, (trip, number) -> trip.isUnreadable = true);
		int before = world.started.size();

		world.run(10_000);

		assertThat(world.started.size() - before).isBetween(5, 11);
	}

	@ParameterizedTest
	@Cases(value = "partition, 1, 100, 1", variants = { "key, 10, 100, 1", "key, 10, 100, 2", "unordered, 2, 2, 1" })
	void longOutageDeadLettersNoneOfAFewRecords(String ordering, int keys, int records, int instances) {
		World world = new Setup().on(instances, 2).with("ordering", ordering).start();
		world.step = 1_000;
		world.down.add("a");
		List<Trip> trips = world.send(records, (trip, number) -> trip.key = "card" + number % keys);

		world.run(Effort.of(70, 150, 150) * MINUTE);
		assertThat(world.instances).allMatch((instance) -> instance.queue.figures().isPausedByOutage());
		world.down.clear();
		world.rules.disturbed(MINUTE);
		world.finish(MINUTE);

		assertThat(trips).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@ParameterizedTest
	@Cases(value = "1", variants = "2")
	@Variant(of = "longOutageDeadLettersNoneOfAFewRecords")
	void serviceThatHangsDeadLettersNoneOfAFewKeys(int instances) {
		World world = new Setup().on(instances, 2).with("ordering", "key").start();
		world.step = 500;
		world.isWatched = false;
		SmallService service = new SmallService(10_000,
				() -> (world.millis() > 5_000 && world.millis() < 20 * MINUTE) ? 60 * MINUTE : 100);
		List<Trip> trips = world.send(500, (trip, number) -> {
			trip.key = "card" + number % 10;
			trip.service = service;
		});

		world.finish(25 * MINUTE);

		assertThat(trips).allMatch((trip) -> trip.processed != Trip.NEVER);
	}

	@Test
	@Variant(of = "longOutageDeadLettersNoneOfAFewRecords")
	void recordsThatHangInEveryKeyAreDeadLetteredIfNoOutageIsAwaited() {
		World world = new Setup().with("ordering", "key")
			.with("retry.max-attempts", 10)
			.with("retry.give-up-after", "0s")
			.start();
		world.isWatched = false;
		SmallService never = new SmallService(10_000, () -> 60 * MINUTE);
		List<Trip> trips = world.send(1_200, (trip, number) -> {
			trip.key = "card" + number % 10;
			trip.millis = 50;
			trip.service = (number % 101 == 100) ? never : null;
		});

		world.finish(33 * MINUTE);

		assertThat(trips).allMatch((trip) -> (trip.letter != null) == (trip.service != null));
	}

	@Test
	@Variant(of = "longOutageDeadLettersNoneOfAFewRecords")
	void recordsThatHangOneAfterAnotherAreDeadLettered() {
		World world = new Setup().with("ordering", "partition").with("retry.max-attempts", 10).start();
		world.step = 2_000;
		world.isWatched = false;
		SmallService never = new SmallService(10_000, () -> 60 * MINUTE);
		List<Trip> trips = world.send(100, (trip, number) -> {
			trip.key = "card" + number;
			trip.service = (number < 2) ? never : null;
		});

		// Each has the default give-up-after, and a last delay.
		world.finish(135 * MINUTE);

		assertThat(trips).allMatch((trip) -> (trip.letter != null) == (trip.service != null));
	}

	@Test
	void recordsThatAlwaysLookLikeAnOutageAreDeadLetteredOnceAnotherSucceeds() {
		World world = new Setup().start();
		world.step = 1_000;
		world.down.add("a");
		List<Trip> bad = world.send(5, (trip, number) -> trip.key = "card" + number);
		world.run(Effort.of(65, 90, 90) * MINUTE);

		Trip good = world.send(1, (trip, number) -> trip.tenant = "b").get(0);
		world.finish(10 * MINUTE);

		assertThat(good.processed).isNotEqualTo(Trip.NEVER);
		assertThat(bad).allMatch((trip) -> trip.letter != null);
	}

	@ParameterizedTest
	@CsvSource({ "250, 300", "1, 5000" })
	@Variant(of = "recordsThatAlwaysLookLikeAnOutageAreDeadLetteredOnceAnotherSucceeds")
	void giveUpAlsoTakesTheTrialAndTheRecordsThatWaitForItsSlot(int slots, long millis) {
		World world = new Setup().with("dispatch.max-in-flight", slots).start();
		world.isWatched = false;
		List<Trip> bad = world.send(60, (trip, number) -> {
			trip.millis = millis;
			trip.looksLikeOutage = true;
		});
		Queue queue = world.instances.get(0).queue;
		world.run(180 * millis);
		world.runUntil(2_000, () -> queue.figures().inFlight() == 1);

		assertThat(queue.deadLetterPaused(false)).isEqualTo(60);

		world.run(1_000);
		assertThat(bad).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void newRecordOfALowPriorityGetsPastSlowTrials() {
		World world = new Setup().withPriorities()
			.with("dispatch.max-in-flight", 1)
			.with("retry.give-up-after", "10s")
			.start();
		world.isWatched = false;
		world.send(3, (trip, number) -> {
			trip.millis = 1_200;
			trip.looksLikeOutage = true;
		});
		world.run(MINUTE);
		assertThat(world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();

		Trip good = world.send(1, Shop.taking(100)).get(0);
		world.run(10_000);

		assertThat(good.successes).isOne();
	}

	@Test
	void pauseOfAnOperatorDuringAnOutagePauseDoesNotDelayTheDeadLetters() {
		World world = new Setup().with("retry.give-up-after", "1m").start();
		world.isWatched = false;
		List<Trip> bad = world.send(60, (trip, number) -> trip.looksLikeOutage = true);
		world.run(5_000);
		world.operator.pause("");
		world.run(5 * MINUTE);
		world.operator.resume("");

		for (int second = 1; second <= 70; second++) {
			world.send(1, Shop.taking(0));
			world.run(1_000);
			assertThat(second > 58 || Shop.finished(bad) == 0).isTrue();
		}

		assertThat(Shop.finished(bad)).isEqualTo(60);
	}

	@Test
	@Variant(of = "longOutageDeadLettersNoneOfAFewRecords")
	void recordThatFailsAloneDoesNotStopItsPartitionForGood() {
		World world = new Setup().with("ordering", "partition").with("retry.give-up-after", "1h").start();
		world.step = 1_000;
		world.down.add("a");
		List<Trip> trips = world.send(3, (trip, number) -> trip.tenant = (number < 2) ? "a" : "b");

		world.finish(140 * MINUTE);

		assertThat(trips).extracting((trip) -> trip.letter != null).containsExactly(true, true, false);
	}

}
