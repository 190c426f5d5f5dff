package io.queuestarter.pairwise;

import java.util.List;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** A scheduled record that two owners have copied runs once. */
@ExtendWith(Quiet.class)
class ScheduledTwiceTests {

	/** The next owner starts before the due time, or just after it. */
	@ParameterizedTest
	@CsvSource({ "unordered, 120000", "key, 120000", "unordered, 20000", "key, 20000" })
	void killBetweenTheCopyAndItsCommit(String ordering, long delay) {
		World world = new Setup().with("ordering", ordering).start();
		world.send(1, (trip, number) -> trip.due = 5_000);
		world.finish(30_000);
		world.run(5_000);
		world.step = 10;
		List<Trip> trips = world.send(20, (trip, number) -> trip.due = delay);
		world.runUntil(1_000, () -> trips.stream().allMatch((trip) -> trip.lastCopy != null));

		world.crash(world.instances.get(0));
		world.step = 100;
		world.run(30_000);
		world.join();
		world.finish(300_000);
		world.run(30_000);

		assertThat(trips).allSatisfy((trip) -> assertThat(trip.starts).as("%s", trip).hasSize(1));
		assertThat(world.kafka.lag()).isZero();
	}

	/**
	 * While this instance is away, another one may have read the copies in the other
	 * order, and committed the skip of the copy that this one has kept.
	 */
	@Test
	void skipThatWasNeverCommittedIsNotRemembered() {
		World world = new Setup().start();
		world.isWatched = false;
		world.send(1, (trip, number) -> trip.due = 5_000);
		world.finish(30_000);
		world.run(5_000);
		world.step = 10;
		Trip trip = world.send(1, (each, number) -> {
			each.due = 20_000;
			each.hangs = true;
		}).get(0);
		world.runUntil(1_000, () -> trip.lastCopy != null);
		world.crash(world.instances.get(0));
		world.run(30_000);
		world.join();
		Instance next = world.instances.get(0);
		world.runUntil(30_000, () -> !trip.starts.isEmpty());

		world.cutOff(next, World.SESSION_MILLIS + 5_000);
		world.step = 100;
		world.run(World.SESSION_MILLIS + 5_000);
		world.kafka.commits.put(new TopicPartition(World.TOPIC, 0), new OffsetAndMetadata(trip.offset + 1));
		world.reconnect(next);
		world.run(120_000);

		assertThat(trip.successes).isOne();
	}

}
