package io.queuestarter.pairwise;

import java.util.Arrays;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Low rates, and the rate of a cost, hold over time.
 */
@ExtendWith(Quiet.class)
class RateUnitTests {

	private static final long MINUTE = 60_000;

	private final Setup tokens = new Setup().with("dispatch.rate.cost", "60000/m")
		.with("dispatch.rate.cost-header", "cost");

	@ParameterizedTest
	@CsvSource({ "2, 58", "1, 54" })
	void lowRateHoldsForTheGroup(int busyPartitions, int least) {
		World world = new Setup().withReports().on(2, 2).with("dispatch.rate.records", "30/m").start();
		world.send(200, (trip, number) -> trip.partition = number % busyPartitions);

		world.run(2 * MINUTE);

		assertThat(world.started).hasSizeBetween(least, 62);
	}

	@Test
	void restartsNeitherAddNorTakeStarts() {
		World world = new Setup().with("dispatch.rate.records", "1/m").start();
		world.send(20, (trip, number) -> trip.partition = 0);

		for (int life = 0; life < 9; life++) {
			world.run(20_000);
			world.leave(world.instances.getFirst());
			world.join();
		}

		assertThat(world.started).hasSize(3);
	}

	@Test
	void lowRateOfAnOperatorReachesAllInstances() {
		World world = new Setup().on(2, 2).start();
		world.run(1_000);
		world.operator.limit(LiveSetting.RATE, "12/m");
		world.run(Operator.LEARN_MILLIS);
		world.send(100, (trip, number) -> trip.partition = number % 2);

		world.run(MINUTE);

		assertThat(world.started).hasSizeBetween(12, 14);
	}

	@Test
	void costlyRecordKeepsItsTurnAndIsPaidFor() {
		World world = this.tokens.start();
		List<Trip> trips = world.send(300, (trip, number) -> {
			trip.partition = 0;
			trip.cost = (number == 100) ? "20000" : "100";
		});

		world.finish(MINUTE);

		assertThat(world.started).isEqualTo(trips);
		assertThat(startOf(trips.get(100))).isBetween(9_500L, 11_000L);
		assertThat(startOf(trips.get(101)) - startOf(trips.get(100))).isBetween(19_700L, 20_300L);
	}

	@Test
	void recordsWithoutAValidCostRunAndAreNotFree() {
		World world = this.tokens.start();
		List<String> costs = Arrays.asList("2000", null, "-5", "many", "1700000000000", "");
		List<Trip> trips = world.send(costs.size(), (trip, number) -> {
			trip.partition = 0;
			trip.cost = costs.get(number);
		});

		world.finish(MINUTE);

		assertThat(trips).allMatch((trip) -> trip.processed != Trip.NEVER);
		assertThat(startOf(trips.getLast()) - startOf(trips.getFirst())).isBetween(9_700L, 10_300L);
	}

	@Test
	void retriesAndScheduledRecordsCostAsMuchAfterTheirMove() {
		World world = this.tokens.on(2, 2).start();
		List<Trip> trips = world.send(100, (trip, number) -> {
			trip.cost = "200";
			trip.due = (number % 2 == 0) ? 60_000 : 0;
			trip.retryAfter = (number % 2 == 0) ? 0 : 60_000;
		});

		world.finish(2 * MINUTE);

		assertThat(trips).filteredOn((trip) -> trip.lastCopy != null).hasSizeGreaterThanOrEqualTo(50);
		assertThat(world.millis()).isBetween(79_000L, 84_000L);
		assertCostHolds(world);
	}

	@Test
	void droppedRecordsCostOnce() {
		World world = this.tokens.withLanes().with("ordering", "partition").with("buffer.max-size", "200KB").start();
		world.operator.pause("test");
		world.send(100, (trip, number) -> {
			trip.lane = "test";
			trip.bytes = 10_000;
			trip.cost = "200";
		});
		world.run(5_000);
		assertThat(world.instances.getFirst().queue.records().getFirst().find(50).polled().isDropped()).isTrue();

		world.operator.resume("test");
		world.finish(MINUTE);

		assertThat(world.millis() - 5_000).isBetween(19_500L, 23_000L);
		assertCostHolds(world);
	}

	@Test
	@Variant(of = "droppedRecordsCostOnce")
	void eachRecordOfABatchCounts() {
		World world = this.tokens.withBatches(10).start();
		world.send(2_000, (trip, number) -> trip.cost = "10");

		world.finish(MINUTE);

		assertThat(world.millis()).isBetween(19_500L, 22_000L);
		assertCostHolds(world);
	}

	@Test
	void cheapTenantDoesNotStarveASlowAndCostlyOne() {
		World world = this.tokens.with("dispatch.tenant-header", "tenant").start();
		world.send(200, (trip, number) -> {
			trip.tenant = (number % 2 == 0) ? "cheap" : "costly";
			trip.cost = (number % 2 == 0) ? "100" : "900";
			trip.millis = (number % 2 == 0) ? 0 : 5_000;
		});

		world.run(20_000);

		assertThat(world.started).filteredOn((trip) -> trip.tenant.equals("costly")).hasSizeBetween(11, 13);
	}

	@Test
	void laneWithAnotherHeaderSharesTheLimit() {
		World world = this.tokens.withLanes().with("lanes.named.test.dispatch.rate.cost-header", "COST").start();
		world.send(400, (trip, number) -> {
			trip.lane = (number % 2 == 0) ? "test" : "default";
			trip.cost = "100";
		});

		world.run(10_000);

		assertThat(world.started).hasSizeBetween(95, 101);
	}

	private static long startOf(Trip trip) {
		return trip.starts.getFirst();
	}

	/** Any five seconds have their rate, and a burst and a record for each instance. */
	private static void assertCostHolds(World world) {
		List<Long> starts = world.started.stream().distinct().flatMap((trip) -> trip.starts.stream()).toList();
		long cost = Long.parseLong(world.started.getFirst().cost);
		for (long from = 0; from < world.millis(); from += 1_000) {
			long begin = from;
			assertThat(cost * starts.stream().filter((start) -> start >= begin && start < begin + 5_000).count())
				.isLessThanOrEqualTo(5_250 + cost * world.instances.size());
		}
	}

}
