package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.Consumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * More failing records wait in the side topic than fit into its memory. The healthy
 * records that pass through that topic still run on time.
 */
@ExtendWith(Quiet.class)
@Tag("slow")
@Tag("simulation")
class FullSideTopicTests {

	/** What each of five queues has for its side topics, with a heap of 256 MB. */
	private static final int SIDE_BYTES = 1024 * 1024;

	private static final int LARGE = 200_000;

	private World world;

	private long mostBytes;

	@ParameterizedTest
	@Cases(value = { "plain, 40, 200000", "keys, 100, 200000" },
			variants = { "plain, 400, 200000", "plain, 40, 900000", "plain, 4000, 2000", "tenants, 400, 200000",
					"lanes, 100, 200000", "batches, 40, 200000", "instances, 400, 200000", "delay, 40, 200000" })
	void scheduledRecordsRunOnTime(String feature, int count, int bytes) {
		start(switch (feature) {
			case "keys" -> new Setup().with("circuit-breaker.key-header", "tenant");
			case "tenants" -> new Setup().with("dispatch.tenant-header", "tenant");
			case "lanes" -> new Setup().withLanes();
			case "batches" -> new Setup().withBatches(10);
			case "instances" -> new Setup().on(2, 12);
			case "delay" -> new Setup().with("delay", "5s");
			default -> new Setup();
		});
		List<Trip> scheduled = schedule(90_000);
		run(10);
		this.world.leave(this.world.instances.get(0));
		this.world.join();
		sendFailing(count, (trip) -> {
			trip.bytes = bytes;
			trip.lane = feature.equals("lanes") ? "test" : "default";
		});

		run(85);

		assertOnTime(scheduled);
		assertThat(this.mostBytes).isLessThan(2L * (SIDE_BYTES + bytes));
		recover();
	}

	@Test
	@Variant(of = "scheduledRecordsRunOnTime")
	void scheduledRecordsPassRecordsThatFailSlowly() {
		start(new Setup());
		List<Trip> scheduled = schedule(150_000);
		sendFailing(40, (trip) -> trip.millis = 10_000);

		run(155);

		assertOnTime(scheduled);
		recover();
	}

	@Test
	void largeScheduledRecordsPassRecordsThatTimeOut() {
		start(new Setup());
		List<Trip> scheduled = this.world.send(10, (trip, number) -> {
			trip.due = 120_000;
			trip.bytes = LARGE;
		});
		sendFailing(40);
		run(20);
		this.world.hanging.add("visa");

		run(105);

		assertOnTime(scheduled);
	}

	@Test
	@Variant(of = "scheduledRecordsRunOnTime")
	void scheduledRecordsPassTheRetriesOfAPausedLane() {
		start(new Setup().withLanes());
		List<Trip> scheduled = schedule(60_000);
		sendFailing(40, (trip) -> trip.lane = "test");
		run(20);
		this.world.operator.pause("test");

		run(45);

		assertOnTime(scheduled);
		this.world.operator.resume("test");
		recover();
	}

	@Test
	void scheduledRecordEndsAPauseOfTheWholeQueue() {
		start(new Setup());
		List<Trip> scheduled = schedule(90_000);
		sendFailing(55);

		this.world.run(95_000);

		assertThat(scheduled).allMatch(Trip::isFinished);
		recover();
	}

	@Test
	void pauseHasATrialEachSecondAlthoughItsRecordsWereDropped() {
		start(new Setup().with("retry.give-up-after", "30s"));
		sendFailing(10, (trip) -> trip.bytes = SIDE_BYTES);
		this.world.run(60_000);
		assertThat(this.world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();
		int before = this.world.started.size();

		this.world.run(30_000);

		assertThat(this.world.started.size() - before).isBetween(15, 30);
		recover();
	}

	@Test
	void orderedQueueRunsScheduledRecordsAndMergedLettersOfOtherKeys() {
		start(new Setup().with("ordering", "key").with("retry.max-attempts", 10));
		Trip letter = this.world.send(1, (trip, number) -> trip.isPoison = true).get(0);
		List<Trip> scheduled = schedule(60_000);
		List<Trip> failing = sendFailing(40, (trip) -> {
			trip.due = 5_000;
			trip.key = "card" + this.world.trips.size() % 20;
		});
		run(60);

		this.world.merge(this.world.instances.get(0));
		run(3);

		assertOnTime(scheduled);
		assertThat(letter.processed).isNotEqualTo(Trip.NEVER);
		recover();
		for (int first = 0; first < 20; first++) {
			assertThat(this.world.started.lastIndexOf(failing.get(first)))
				.isLessThan(this.world.started.indexOf(failing.get(first + 20)));
		}
	}

	@Test
	@Variant(of = "scheduledRecordsRunOnTime")
	void requestedDelayEndsOnTime() {
		start(new Setup());
		sendFailing(40);
		run(20);
		Trip delayed = this.world.send(1, (trip, number) -> trip.retryAfter = 70_000).get(0);

		run(75);

		assertThat(delayed.processed - delayed.starts.get(0)).isBetween(70_000L, 72_000L);
	}

	@Test
	void eachFailingRecordIsRetriedUntilGiveUpAfter() {
		start(new Setup().with("retry.give-up-after", "1m"));
		List<Trip> failing = sendFailing(40, (trip) -> trip.millis = 1_000);

		run(135);

		assertThat(failing).allSatisfy((trip) -> {
			assertThat(trip.deadLettered - trip.starts.get(0)).isBetween(60_000L, 85_000L);
			assertThat(trip.letter.value()).hasSize(LARGE);
		});
	}

	private void start(Setup setup) {
		this.world = setup.with("buffer.max-size", 2 * SIDE_BYTES + "B").start();
		this.world.isWatched = false;
		this.world.down.add("visa");
	}

	private List<Trip> schedule(long due) {
		return this.world.send(10, (trip, number) -> trip.due = due);
	}

	private List<Trip> sendFailing(int count) {
		return sendFailing(count, (trip) -> trip.bytes = LARGE);
	}

	/**
	 * Of over 60 records, each fifth is healthy, so that the whole queue does not pause.
	 */
	private List<Trip> sendFailing(int count, Consumer<Trip> change) {
		return this.world.send(count, (trip, number) -> {
			if (count > 60 && number % 5 == 0) {
				return;
			}
			trip.tenant = "visa";
			trip.bytes = LARGE;
			change.accept(trip);
		});
	}

	/** A healthy record arrives each second. */
	private void run(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.world.send(1, Shop.taking(0));
			this.world.run(1_000);
			this.world.instances.forEach((instance) -> this.mostBytes = Math.max(this.mostBytes, sideBytes(instance)));
		}
	}

	private static long sideBytes(Instance instance) {
		return instance.queue.records()
			.stream()
			.flatMap((records) -> records.first(5_000).stream())
			.map(OpenRecord::record)
			.filter((record) -> record.topic().equals(World.SIDE) && record.value() != null)
			.mapToLong((record) -> record.value().length)
			.sum();
	}

	private static void assertOnTime(List<Trip> scheduled) {
		assertThat(scheduled.stream().map((trip) -> trip.processed - trip.due))
			.allMatch((late) -> late >= 0 && late <= 1_000);
	}

	private void recover() {
		this.world.down.clear();
		this.world.finish(3 * Shop.MINUTE);
		assertThat(this.world.trips).allMatch((trip) -> trip.letter == null && trip.successes == 1);
	}

}
