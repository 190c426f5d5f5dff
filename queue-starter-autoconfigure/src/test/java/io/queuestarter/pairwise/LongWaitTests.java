package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.Consumer;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Waits end at their time, whatever happens to instances and clocks.
 */
@ExtendWith(Quiet.class)
class LongWaitTests {

	private static final long MINUTE = 60_000;

	private static final long DELAY = 20 * MINUTE;

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "requestedDelayDoesNotStopItsPartitionAfterAFailedWrite")
	void requestedDelayOutlivesItsInstanceWithItsAttempts(boolean isKilled) {
		World world = new Setup().start();
		Trip trip = sendDelayed(world, 99);
		world.step = 1_000;
		assertThat(world.kafka.commits.get(trip.source()).offset()).isOne();
		assertThat(world.instances.get(0).queue.records().stream().flatMap((records) -> records.first(1).stream()))
			.singleElement()
			.extracting(OpenRecord::attempt)
			.isEqualTo(1);

		for (int restart = 0; restart < 9; restart++) {
			Consumer<Instance> end = isKilled ? world::crash : world::leave;
			end.accept(world.instances.get(0));
			world.join();
			world.run(DELAY);
		}
		world.finish(MINUTE);

		assertThat(trip.letter).isNotNull();
		assertThat(trip.starts).extracting((start) -> start / MINUTE)
			.containsExactly(0L, 20L, 40L, 60L, 80L, 100L, 120L, 140L, 160L, 180L);
	}

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key" })
	@Variant(of = "requestedDelayDoesNotStopItsPartitionAfterAFailedWrite")
	void requestedDelayEndsInMemoryIfTheRecordCannotMove(String ordering) {
		World world = new Setup().with("ordering", ordering).start();
		world.kafka.refuses = (topic) -> ordering.equals("unordered");
		Trip trip = sendDelayed(world, 1);
		assertThat(world.kafka.commits.get(trip.source()).offset()).isZero();

		world.finish(DELAY + MINUTE);

		assertThat(trip.starts).extracting((start) -> start / MINUTE).containsExactly(0L, 20L);
	}

	@Test
	void requestedDelayDoesNotStopItsPartitionAfterAFailedWrite() {
		World world = new Setup().with("ledger.capacity", 100).start();
		world.kafka.refuses = (topic) -> true;
		sendDelayed(world, 1);
		world.kafka.refuses = (topic) -> false;

		List<Trip> later = world.send(300, (trip, number) -> trip.key = "other");
		world.run(MINUTE);

		assertThat(later).allMatch(Trip::isFinished);
	}

	/** The later records fill the window, which moves the failing record. */
	@Test
	void moveDoesNotRestartGiveUpAfter() {
		World world = givingUpAfterAMinute();
		Trip failing = world.send(1, (trip, number) -> trip.looksLikeOutage = true).get(0);
		world.run(50_000);

		world.send(100, Shop.taking(0));
		world.finish(10 * MINUTE);

		assertThat(world.kafka.records(World.SIDE)).hasSize(1);
		assertThat(failing.deadLettered - failing.starts.get(0)).isBetween(MINUTE, MINUTE + 5_000);
	}

	/** The record is moved during a slow call, and its copy waits for two minutes. */
	@Test
	void giveUpAfterDoesNotStartBeforeTheFirstFailure() {
		World world = givingUpAfterAMinute();
		Trip slow = world.send(1, (trip, number) -> trip.hangs = true).get(0);
		world.send(100, Shop.taking(0));
		world.runUntil(MINUTE, () -> !world.kafka.isEmpty(World.SIDE));
		world.operator.pause("");
		world.run(2 * MINUTE);
		assertThat(slow.starts).hasSize(1);

		slow.looksLikeOutage = true;
		world.operator.resume("");
		world.finish(10 * MINUTE);

		assertThat(slow.deadLettered - slow.starts.get(1)).isBetween(MINUTE, MINUTE + 5_000);
	}

	@Test
	void pauseOfAnOperatorDoesNotCountForAMovedRecord() {
		World world = givingUpAfterAMinute();
		Trip failing = world.send(1, (trip, number) -> trip.looksLikeOutage = true).get(0);
		world.run(50_000);
		world.send(100, Shop.taking(0));
		world.runUntil(MINUTE, () -> !world.kafka.isEmpty(World.SIDE));

		world.operator.pause("");
		world.run(2 * MINUTE);
		world.operator.resume("");
		world.finish(10 * MINUTE);

		assertThat(failing.deadLettered - failing.starts.get(0)).isBetween(3 * MINUTE, 3 * MINUTE + 5_000);
	}

	/** With a small window and a short timeout, a record that blocks is moved soon. */
	private static World givingUpAfterAMinute() {
		return new Setup().with("retry.give-up-after", "1m").with("ledger.capacity", 20).with("timeout", "3s").start();
	}

	@Test
	void producerWhoseClockIsAheadDoesNotSlowADelayedQueue() {
		World world = new Setup().with("delay", "10s").start();
		world.isWatched = false;
		for (int second = 0; second < 40; second++) {
			world.send(300, (trip, number) -> trip.age = -10 * MINUTE);
			world.run(1_000);
		}

		world.finish(25_000);

		assertThat(world.trips)
			.allMatch((trip) -> trip.processed - trip.sent >= 10_000 && trip.processed - trip.sent <= 22_000);
	}

	private static Trip sendDelayed(World world, int times) {
		world.step = 1_000;
		Trip sent = world.send(1, (trip, number) -> {
			trip.key = "card";
			trip.retryAfter = DELAY;
			trip.retries = times;
		}).get(0);
		world.run(30_000);
		return sent;
	}

}
