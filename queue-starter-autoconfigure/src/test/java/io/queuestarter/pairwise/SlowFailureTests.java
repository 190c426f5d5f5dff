package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An ordinary exception after a slow call counts as a timeout only if the durations of
 * the successes show an overload.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class SlowFailureTests {

	/**
	 * The service takes about a second whatever its load is, and declines 14 records.
	 * Over 150 slow failures in a row would lower the limit.
	 */
	@ParameterizedTest
	@CsvSource({ "1, 0, 1000, 0", "1, 100, 1000, 0", "1, 300, 1000, 0", "1, 0, 1400, 100", "50, 0, 3000, 0",
			"50, 100, 1000, 0" })
	void quickSuccessesGiveSlowFailuresNoFurtherAttempts(int quickCalls, long quick, long failing, long spread) {
		World world = new Setup().with("dispatch.max-in-flight", 7).start();
		succeed(world, quickCalls, quick);
		world.send(5, (trip, number) -> trip.millis = 1_000 + number * spread);
		world.run(2_000);

		List<Trip> poison = world.send(14, (trip, number) -> {
			trip.millis = failing;
			trip.isPoison = true;
		});
		world.finish(10 * Shop.MINUTE);

		assertThat(poison.stream().mapToInt((trip) -> trip.starts.size()).sum()).isEqualTo(140);
		// 140 calls in 7 slots, and the delays between the attempts.
		assertThat(poison).allMatch((trip) -> trip.deadLettered - trip.sent < 20 * failing + 15_000);
	}

	@Test
	void oneLongCallGivesLaterFailuresNoFurtherAttempts() {
		World world = new Setup().with("dispatch.max-in-flight", 7).start();
		world.send(1, (trip, number) -> {
			trip.millis = Shop.MINUTE;
			trip.extendsTimeout = true;
		});
		world.finish(2 * Shop.MINUTE);
		succeed(world, 5, 100);

		List<Trip> poison = world.send(20, (trip, number) -> {
			trip.millis = 1_000;
			trip.isPoison = true;
		});
		world.finish(10 * Shop.MINUTE);

		assertThat(poison).allMatch((trip) -> trip.starts.size() == 10);
	}

	/** Calls took 100 ms before. The records arrive at once, or a little too quickly. */
	@ParameterizedTest
	@Cases(value = { "1, 3000, 1000", "1, 1600, 1000", "1, 500, 22", "4, 500, 1000" },
			variants = { "1, 500, 1000", "1, 2000, 1000", "1, 2500, 1000", "1, 4000, 1000", "2, 500, 1000",
					"3, 400, 1000", "2, 1600, 1000", "2, 500, 22", "1, 1600, 8", "1, 3000, 4" })
	@Variant(of = "oneLongCallGivesLaterFailuresNoFurtherAttempts")
	void hiddenTimeoutsOfAnOverloadCostNoRecord(int instances, long millis, int perSecond) {
		World world = new Setup().on(instances, 4).start();
		world.isWatched = false;
		world.run(7_000);
		succeed(world, 100, 100);
		SmallService service = new SmallService(10, () -> millis);
		service.clientTimeout = 5_000;
		service.timeout = new IllegalStateException("Billing failed");

		for (int second = 0; second < 120; second++) {
			world.send((world.trips.size() < 2_000) ? perSecond : 0, (trip, number) -> trip.service = service);
			world.run(1_000);
		}

		assertThat(world.trips.stream().filter((trip) -> trip.letter != null).count()).isZero();
	}

	/** The service has never been quicker, so no success shows that calls queue. */
	@ParameterizedTest
	@Cases(value = { "1, 3000, 480", "2, 3000, 480" },
			variants = { "1, 3000, 40", "1, 3000, 100", "1, 4000, 480", "1, 2000, 480" })
	@Variant(of = "OverloadTests#serviceWhoseClientTimesOutIsKeptBusy")
	void serviceThatIsAlwaysSlowAndHidesItsTimeoutIsKeptBusy(int instances, long millis, int keys) {
		Setup setup = new Setup().on(instances, 4).with("ordering", (keys < 480) ? "key" : "unordered");
		World world = setup.start();
		world.isWatched = false;
		world.run(7_000);
		SmallService service = new SmallService(10, () -> millis);
		service.clientTimeout = 5_000;
		service.timeout = new IllegalStateException("Billing failed");
		List<Trip> trips = world.send(480, (trip, number) -> {
			trip.service = service;
			trip.key = "card" + number % keys;
		});

		world.run(300_000);

		assertThat(trips.stream().filter((trip) -> trip.successes > 0).count()).isGreaterThan(300);
		assertThat(trips.stream().filter((trip) -> trip.letter != null).count()).isZero();
	}

	/** A call takes two seconds whether it fails or not. */
	@Test
	@Variant(of = "OverloadTests#limitComesBackIfCallsAreSlowByNature")
	void limitComesBackAfterARunOfBadRecordsAtTheStart() {
		World world = new Setup().start();
		world.isWatched = false;
		world.send(10_000, (trip, number) -> {
			trip.millis = 2_000;
			trip.isPoison = number < 300 || number % 3 == 0;
		});

		world.run(90_000);

		assertThat(world.instances.get(0).queue.figures().limit()).isEqualTo(250);
	}

	/** Its trials fail only a little later than the calls of the other tenant succeed. */
	@Test
	void pausedTenantDoesNotLowerTheLimitOfTheOthers() {
		World world = new Setup().with("dispatch.tenant-header", "tenant").start();
		world.isWatched = false;
		world.down.add("down");
		world.send(15_000, (trip, number) -> {
			trip.tenant = (number < 1_000 && number % 10 == 0) ? "down" : "up";
			trip.millis = trip.tenant.equals("down") ? 2_400 : 2_000;
		});
		world.run(20_000);

		for (int second = 0; second < 60; second++) {
			world.run(1_000);
			assertThat(world.instances.get(0).queue.figures().limit()).isEqualTo(250);
		}
	}

	private static void succeed(World world, int count, long millis) {
		for (int call = 0; call < count; call++) {
			world.send(1, (trip, number) -> {
				trip.millis = millis;
				trip.partition = world.trips.size() % world.kafka.partitions(World.TOPIC).size();
			});
			world.run(100);
		}
	}

}
