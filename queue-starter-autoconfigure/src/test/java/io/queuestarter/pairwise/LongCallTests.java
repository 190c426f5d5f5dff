package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Calls of minutes do not make a slow start or a crash search last for hours.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class LongCallTests {

	private static final long MINUTE = 60_000;

	@ParameterizedTest
	@CsvSource({ "1, 1, 2000", "2, 1, 2000", "1, 20, 300000" })
	void halfHaveBegunSoonAfterAPause(int instances, long minutes, long pauseMillis) {
		World world = start(new Setup().on(instances, 2));
		world.send(2, Shop.taking(MINUTE));
		world.finish(2 * MINUTE);
		world.operator.pause("");
		List<Trip> trips = world.send(200, Shop.taking(minutes * MINUTE));
		world.run(pauseMillis);

		world.operator.resume("");
		world.run(90_000);

		assertThat(trips.stream().filter((trip) -> !trip.starts.isEmpty()).count()).isGreaterThanOrEqualTo(100);
	}

	@ParameterizedTest
	@CsvSource({ "1, 0, 2", "12, 0, 2", "1, 3, 2", "1, 0, 3" })
	void halfHaveBegunSoonAfterUnrelatedKills(int partitions, int shorterCalls, int kills) {
		World world = new Setup().on(1, partitions).with("timeout", "30m").start();
		world.isWatched = false;
		world.send(200, (trip, number) -> trip.millis = (number < shorterCalls) ? 6_000 : 20 * MINUTE);
		for (int kill = 0; kill < kills; kill++) {
			world.run(5_000);
			world.kill(world.instances.get(0));
			world.runUntil(MINUTE, () -> !world.instances.isEmpty());
		}

		world.run(5_000);
		assertThat(world.instances.get(0).queue.figures().inFlight()).as("in the search").isEqualTo(partitions);
		world.run(80_000);

		assertThat(world.instances.get(0).queue.figures().inFlight()).isGreaterThanOrEqualTo(100);
		world.step = 1_000;
		world.finish(22 * MINUTE);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

	@ParameterizedTest
	@CsvSource({ "1, 120, 0, 7, 3", "3, 120, 0, 7, 5", "1, 0, 60000, 8, 10", "1, 20, 3000, 12, 240" })
	@Variant(of = "halfHaveBegunSoonAfterUnrelatedKills")
	void deadlyRecordIsStillFound(int partitions, int place, long deadlyMillis, int mostCrashes, long mostMinutes) {
		World world = start(new Setup().on(1, partitions));
		world.step = (mostMinutes > 10) ? 1_000 : 100;
		Trip deadly = world.send(200, (trip, number) -> {
			trip.isDeadly = number == place;
			trip.millis = trip.isDeadly ? deadlyMillis : 20 * MINUTE;
		}).get(place);

		world.runUntil(mostMinutes * MINUTE, () -> deadly.letter != null);

		assertThat(world.trips).filteredOn((trip) -> trip.letter != null).containsExactly(deadly);
		assertThat(world.crashes).isBetween(5, mostCrashes);
	}

	private static World start(Setup setup) {
		World world = setup.with("timeout", "30m").start();
		world.isWatched = false;
		world.run(1_000);
		return world;
	}

}
