package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

@ExtendWith(Quiet.class)
class ForeignLaneTests {

	@ParameterizedTest
	@CsvSource({ "hold, 1", "skip, 3" })
	void recordOfAnotherLaneNeverRunsAndIsCommittedOnlyIfSkipped(String onForeign, long committed) {
		World world = new Setup().withLanes()
			.with("lanes.serve", "default")
			.with("lanes.on-foreign", onForeign)
			.start();
		// The rules expect every record to run.
		world.isWatched = false;

		List<Trip> trips = world.send(3, (trip, number) -> trip.lane = (number == 1) ? "test" : "default");
		world.run(5_000);

		assertThat(world.started).containsExactly(trips.get(0), trips.get(2));
		assertThat(world.kafka.commits.get(trips.get(1).source()).offset()).isEqualTo(committed);
	}

	@ParameterizedTest
	@CsvSource({ "default, skip", "test, " })
	void unknownLaneIsSkippedOnRequestOrOutsideTheGroupOfTheDefaultLane(String serve, String onForeign) {
		Setup setup = new Setup().withLanes().with("lanes.serve", serve);
		World world = ((onForeign != null) ? setup.with("lanes.on-foreign", onForeign) : setup).start();
		world.isWatched = false;
		List<String> lanes = List.of("default", "tset", "test");

		List<Trip> trips = world.send(3, (trip, number) -> trip.lane = lanes.get(number));
		world.run(5_000);

		assertThat(world.started).containsExactly(trips.get(lanes.indexOf(serve)));
		assertThat(world.kafka.commits.get(trips.get(1).source()).offset()).isEqualTo(3);
		assertThat(trips).allMatch((trip) -> trip.letter == null);
	}

}
