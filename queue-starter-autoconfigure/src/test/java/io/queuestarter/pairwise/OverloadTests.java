package io.queuestarter.pairwise;

import java.util.List;
import java.util.Random;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With default settings, a backlog does not crush a small service, and nothing else
 * lowers the limit for long.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class OverloadTests {

	private static final long MINUTE = 60_000;

	private static final int UNLIMITED = 10_000;

	@ParameterizedTest
	@Cases(value = { "1", "4" }, variants = "10")
	void serviceWhoseClientTimesOutIsKeptBusy(int instances) {
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;

		assertThat(processed(idle(new Setup(), instances), service, 4_000, 3 * MINUTE)).isGreaterThan(0.8 * 3_600);
	}

	@Test
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void timeoutThatHasLostItsCauseCountsToo() {
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;
		service.timeout = new IllegalStateException("Billing failed");

		assertThat(processed(idle(new Setup(), 1), service, 4_000, 3 * MINUTE)).isGreaterThan(0.8 * 3_600);
	}

	@ParameterizedTest
	@Cases(value = "4", variants = { "1", "10" })
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void serviceThatOnlyTheQueueTimesOutIsKeptBusy(int instances) {
		SmallService service = new SmallService(4, () -> 1_000);

		assertThat(processed(idle(new Setup(), instances), service, 3_000, 10 * MINUTE)).isGreaterThan(0.8 * 2_400);
	}

	/** Some instances see only timeouts, as if each of their tenants hung. */
	@ParameterizedTest
	@CsvSource({ "4, 5", "1, 5" })
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void serviceThatTenantsShareIsKeptBusy(int instances, int tenants) {
		World world = idle(new Setup().with("dispatch.tenant-header", "tenant"), instances);
		SmallService service = new SmallService(4, () -> 1_000);
		Random random = new Random(1);
		List<Trip> trips = world.send(3_000, (trip, number) -> {
			trip.service = service;
			trip.tenant = "tenant" + random.nextInt(tenants);
		});
		world.run(10 * MINUTE);

		assertThat(trips).allMatch((trip) -> trip.letter == null);
		assertThat(Shop.finished(trips)).isGreaterThan(2_400 * 4 / 5);
	}

	@Test
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void instancesThatJoinOneAfterAnotherKeepItBusy() {
		World world = idle(new Setup(), 1);
		for (int count = 1; count < 4; count++) {
			world.later(4_000L * count, world::join);
		}

		assertThat(processed(world, new SmallService(4, () -> 1_000), 3_000, 10 * MINUTE)).isGreaterThan(0.8 * 2_400);
	}

	@ParameterizedTest
	@Cases(value = "1", variants = "10")
	@Variant(of = "quickCallsOfAnotherServiceDoNotHideAnOverload")
	void recordsThatCallNoServiceDoNotHideAnOverload(int instances) {
		World world = idle(new Setup(), instances);
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;
		Random random = new Random(1);
		List<Trip> trips = world.send(10_000, (trip, number) -> trip.service = random.nextBoolean() ? service : null);

		world.run(3 * MINUTE);

		assertThat(trips).filteredOn((trip) -> trip.service != null && trip.processed != Trip.NEVER)
			.hasSizeGreaterThan(3_600 * 4 / 5);
	}

	@ParameterizedTest
	@CsvSource({ "unordered, 250", "key, 1000" })
	void recordsThatTimeOutTogetherAreNotDeadLettered(String ordering, int records) {
		World world = idle(new Setup().with("ordering", ordering), 1);
		SmallService service = new SmallService(4, () -> 1_000);
		List<Trip> trips = world.send(records, (trip, number) -> {
			trip.service = service;
			trip.key = "card" + number % 140;
		});

		world.finish(10 * MINUTE);

		assertThat(trips).allMatch((trip) -> trip.letter == null);
	}

	@ParameterizedTest
	@CsvSource({ "1, 5", "1, 45", "2, 20" })
	@Variant(of = "FailureMatrixTests#recordsBehindSixtyThatHangDoNotWait")
	void recordsThatAlwaysHangDoNotSlowTheRest(int instances, int hanging) {
		World world = idle(new Setup(), instances);
		SmallService never = new SmallService(UNLIMITED, () -> 60 * MINUTE);
		List<Trip> bad = world.send(hanging, (trip, number) -> trip.service = never);

		for (int second = 0; second < 500; second += 2) {
			List<Trip> good = world.send(60, (trip, number) -> trip.millis = 200);
			world.run(2_000);
			assertThat(good).allMatch((trip) -> trip.processed < trip.sent + 700);
		}

		assertThat(bad).allMatch((trip) -> trip.letter == null && trip.starts.size() > 10);
	}

	@Test
	@Variant(of = "recordsThatTimeOutTogetherAreNotDeadLettered")
	void recordGetsPastThoseThatHangInAllSlots() {
		World world = idle(new Setup().with("retry.give-up-after", "5m"), 1);
		SmallService never = new SmallService(UNLIMITED, () -> 60 * MINUTE);
		List<Trip> bad = world.send(100, (trip, number) -> trip.service = never);
		world.run(5 * MINUTE);

		Trip good = world.send(1, (trip, number) -> trip.millis = 50).get(0);
		for (int second = 0; second < 2_000; second += 10) {
			world.run(10_000);
			world.send(1, (trip, number) -> trip.millis = 50);
		}

		assertThat(good.processed).isLessThan(good.sent + 5_000);
		assertThat(bad).allMatch((trip) -> trip.letter != null);
	}

	/** The service has no limit, so fewer records in flight would prevent no timeout. */
	@ParameterizedTest
	@Cases(value = { "1000, 1, 5000, 0", "1000, 1, 5000, 20000" },
			variants = { "300, 1.5, 5000, 0", "15000, 0.6, 30000, 0" })
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void serviceWithASlowTailKeepsTheLimit(long median, double spread, long timeout, long hangsUntil) {
		World world = idle(new Setup(), 1);
		Random random = new Random(1);
		SmallService service = new SmallService(UNLIMITED, () -> (world.millis() < hangsUntil) ? MINUTE
				: (long) (median * Math.exp(spread * random.nextGaussian())));
		service.clientTimeout = timeout;
		world.send(20_000, (trip, number) -> trip.service = service);

		world.run(hangsUntil * 3 + 20 * median + timeout);

		assertThat(world.instances.get(0).queue.figures().inFlight()).isGreaterThan(230);
	}

	@Test
	void queueStartsSlowlyAfterAPauseAndIsSoonBackAtItsMaximum() {
		World world = idle(new Setup(), 1);
		Queue queue = world.instances.get(0).queue;
		world.down.add("a");
		world.send(5_000, (trip, number) -> trip.millis = (number < 60) ? 0 : 500);
		world.run(10_000);
		assertThat(queue.figures().isPausedByOutage()).isTrue();

		world.down.clear();
		world.runUntil(5_000, () -> queue.figures().inFlight() > 5);

		assertThat(queue.figures().inFlight()).isBetween(6, 20);
		assertThat(queue.figures().limitReason()).isEqualTo(LimitReason.SLOW_START);
		world.run(4_000);
		assertThat(queue.figures().inFlight()).isEqualTo(250);
	}

	@ParameterizedTest
	@CsvSource({ "1, 0", "2, 2", "10, 6" })
	void instancesWithoutTimeoutsReachTheirMaximumInAFewRounds(int instances, int rounds) {
		World world = idle(new Setup(), instances);
		assertThat(world.instances).allMatch((instance) -> instance.queue.figures().limit() == 250);
		world.send(3_000 * instances, (trip, number) -> trip.millis = 1_000);

		world.run(1_000L * rounds + 500);

		assertThat(world.instances).allMatch((instance) -> instance.queue.figures().inFlight() == 250);
	}

	/**
	 * The first calls after the timeouts are quick, so the later ones seem to wait in a
	 * line.
	 */
	@ParameterizedTest
	@CsvSource({ "1, 1000, 0", "1, 1500, 1000", "2, 2000, 0" })
	void limitComesBackIfCallsAreSlowByNature(int instances, int millis, int spread) {
		World world = idle(new Setup().with("dispatch.max-in-flight", 20).with("timeout", "3s"), instances);
		List<Trip> hanging = world.send(20 * instances, (trip, number) -> trip.hangs = true);
		world.runUntil(MINUTE, () -> Shop.finished(hanging) == hanging.size());
		world.send(4, Shop.taking(100));
		Random random = new Random(1);
		world.send(2_000, (trip, number) -> trip.millis = millis + random.nextInt(-spread, spread + 1));

		world.run(MINUTE);

		assertThat(world.instances).allMatch((instance) -> instance.queue.figures().inFlight() == 20);
	}

	@Test
	@Variant(of = "serviceWhoseClientTimesOutIsKeptBusy")
	void instancesThatCheckForALineDoNotOverloadTheServiceAgain() {
		World world = idle(new Setup(), 4);
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;

		double processed = processed(world, service, 8_000, 6 * MINUTE);

		assertThat(world.started.size() - processed).as("wasted calls").isLessThan(350);
	}

	@Test
	void overloadDoesNotUseUpTheAttempts() {
		World world = idle(new Setup().with("retry.max-attempts", 1), 1);
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;
		service.timeout = new IllegalStateException("Billing timed out");
		world.send(250, (trip, number) -> trip.service = service);

		world.run(2 * MINUTE);

		assertThat(world.trips).filteredOn((trip) -> trip.letter != null).hasSizeLessThan(30);
	}

	@Test
	void exceptionThatOnlyNamesATimeoutKeepsTheLimit() {
		World world = idle(new Setup(), 1);
		SmallService expired = new SmallService(UNLIMITED, () -> 1_000);
		expired.clientTimeout = 0;
		expired.timeout = new IllegalStateException("The customer's session timed out");
		world.send(10, Shop.taking(1_000));
		world.run(2_000);
		List<Trip> bad = world.send(100, (trip, number) -> trip.service = expired);

		world.run(16_000);

		assertThat(bad).allMatch((trip) -> trip.letter != null && trip.starts.size() == 10);
	}

	@Test
	void quickCallsOfAnotherServiceDoNotHideAnOverload() {
		World world = idle(new Setup(), 1);
		SmallService service = new SmallService(10, () -> 500);
		service.clientTimeout = 5_000;
		world.send(5_000, (trip, number) -> {
			trip.millis = 100;
			trip.service = (number % 10 == 0) ? null : service;
		});

		world.run(3 * MINUTE);

		assertThat(Shop.finished(world.trips)).isGreaterThan(4_000 * 4 / 5);
	}

	@Test
	@Variant(of = "queueStartsSlowlyAfterAPauseAndIsSoonBackAtItsMaximum")
	void limitComesBackAfterAServiceHungThatIsSlowAnyway() {
		World world = idle(new Setup(), 1);
		long recovery = world.millis() + 3 * MINUTE;
		SmallService service = new SmallService(UNLIMITED, () -> (world.millis() < recovery) ? 60 * MINUTE : 20_000);
		world.send(10_000, (trip, number) -> trip.service = service);

		world.run(8 * MINUTE);

		assertThat(world.instances.get(0).queue.figures().inFlight()).isEqualTo(250);
	}

	@ParameterizedTest
	@Cases(value = { "2000, 50", "2000, 10000" }, variants = { "20000, 50", "20000, 10000" })
	@Variant(of = "AdaptiveLimitTests#findsTheBestLimitAndFollowsTheService")
	void adaptiveLimitSuitsSlowHandlers(long millis, int workers) {
		World world = idle(new Setup().with("dispatch.adaptive.enabled", true), 1);
		world.step = millis / 100;
		int rounds = Effort.of(40, 400);
		int possible = rounds * Math.min(250, workers);

		assertThat(processed(world, new SmallService(workers, () -> millis), possible + 500, rounds * millis))
			.isGreaterThan(0.85 * possible);
	}

	private static World idle(Setup setup, int instances) {
		World world = setup.on(instances, (instances > 2) ? 20 : 2).start();
		world.isWatched = false;
		world.run(7_000);
		return world;
	}

	private static double processed(World world, SmallService service, int records, long millis) {
		List<Trip> trips = world.send(records, (trip, number) -> trip.service = service);
		world.run(millis);
		assertThat(trips).allMatch((trip) -> trip.letter == null);
		return trips.stream().filter(Trip::isFinished).count();
	}

}
