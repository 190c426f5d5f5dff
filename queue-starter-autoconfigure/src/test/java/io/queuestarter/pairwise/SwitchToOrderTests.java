package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The copies that a queue without ordering has left run before newer records. */
@ExtendWith(Quiet.class)
@Tag("simulation")
class SwitchToOrderTests {

	@ParameterizedTest
	@CsvSource({ "key, retry, 5", "partition, retry, 5", "key, backlog, 400", "key, backlog, 6000" })
	void movedRecordsRunBeforeNewerOnesOfTheirKey(String ordering, String cause, int count) {
		Setup before = new Setup().with("dispatch.tenant-header", "tenant")
			.with("ledger.capacity", 1_000)
			.withReports();
		World world = before.start();
		world.isWatched = false;
		world.run(20_000);
		TenantRequests requests = new TenantRequests(world);
		if (cause.equals("backlog")) {
			requests.act("pause", "a");
		}
		List<Trip> moved = world.send(count, (trip, number) -> {
			trip.key = "row" + number % 5;
			trip.retryAfter = cause.equals("retry") ? 600_000 : 0;
		});
		world.send(2_000, (trip, number) -> trip.tenant = "b");
		world.run(30_000);
		assertThat(moved.getFirst().lastCopy).isNotNull();
		world.operator.pause("");
		requests.act("resume", "a");
		world.deploy(before.copy().with("ordering", ordering));
		List<Trip> newer = world.send(5, (trip, number) -> trip.key = "row" + number);
		world.run(5_000);
		world.started.clear();

		world.operator.resume("");
		world.runUntil(700_000, () -> world.trips.stream().allMatch(Trip::isFinished));

		for (Trip last : newer) {
			assertThat(world.started.stream().filter((trip) -> last.key.equals(trip.key)).map((trip) -> trip.offset))
				.hasSize(count / 5 + 1)
				.isSorted();
		}
	}

}
