package io.queuestarter.pairwise;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The service behind some records hangs or fails, with default settings.
 */
@Tag("slow")
@ExtendWith(Quiet.class)
@Tag("simulation")
class PartialOutageTests {

	private static final long MINUTE = 60_000;

	private final SplittableRandom random = new SplittableRandom(1);

	@ParameterizedTest
	@Cases(value = { "5, 170, 1", "10, 170, 2", "100, 170, 1" },
			variants = { "10, 170, 1", "25, 170, 1", "50, 170, 1", "90, 170, 1", "97, 170, 1", "10, 1800, 1" })
	void serviceThatHangsForSomeRecordsCostsNone(int percent, int seconds, int instances) {
		World world = start(new Setup().on(instances, instances));
		SmallService service = new SmallService(100_000,
				() -> (world.millis() > MINUTE && world.millis() < MINUTE + 1_000L * seconds) ? 60 * MINUTE : 100);

		flow(world, 60 + seconds, percent, service);
		assertThat(world.instances).allMatch(PartialOutageTests::showsOutage);
		flow(world, 60, percent, service);
		world.finish(3 * MINUTE);

		assertThat(letters(world)).isZero();
		// Beyond that, their first attempts alone need the slots.
		if (percent <= 25) {
			assertThat(world.trips.stream()
				.filter((trip) -> trip.service == null)
				.mapToLong((trip) -> trip.processed - trip.sent)
				.max()
				.orElseThrow()).isLessThan(1_000);
		}
	}

	@ParameterizedTest
	@Cases(value = "1000, 10", variants = { "200, 10", "1000, 5", "1000, 50", "20000, 10" })
	@Variant(of = "serviceThatHangsForSomeRecordsCostsNone")
	void serviceThatHangsCostsNoneOfABacklog(int count, int percent) {
		World world = start(new Setup());
		SmallService service = hangingUntil(world, 10 * MINUTE);

		send(world, count, percent, service);
		world.run(9 * MINUTE);
		assertThat(world.instances).allMatch(PartialOutageTests::showsOutage);
		world.finish(10 * MINUTE);

		assertThat(world.trips).noneMatch((trip) -> trip.letter != null);
		assertThat(world.instances.get(0).queue.figures().partialOutages()).isEmpty();
	}

	@Test
	@Variant(of = "serviceThatHangsForSomeRecordsCostsNone")
	void nextOwnerSparesRecordsThatWereMoved() {
		World world = start(new Setup().with("ledger.capacity", 2_000));
		flow(world, 300, 10, hangingUntil(world, 20 * MINUTE));
		world.send(2_000, (trip, number) -> trip.millis = 20);
		world.run(2 * MINUTE);
		assertThat(world.kafka.records(World.SIDE)).hasSizeGreaterThan(500);

		world.leave(world.instances.get(0));
		world.join();
		world.finish(30 * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@Test
	@Variant(of = "serviceThatHangsForSomeKeysCostsNone")
	void serviceOfATenantWithOneSlotCostsNone() {
		World world = start(
				new Setup().with("dispatch.tenant-header", "tenant").with("dispatch.tenant-max-in-flight", 1));
		SmallService service = hangingUntil(world, 15 * MINUTE);
		world.send(30, (trip, number) -> {
			trip.tenant = "hanging";
			trip.service = service;
		});
		while (world.millis() < 16 * MINUTE) {
			world.send(2, Shop.taking(0));
			world.run(1_000);
		}

		assertThat(letters(world)).isZero();
	}

	@Test
	@Variant(of = "recordsAreGivenUpAsInAnyOutage")
	void outageOutlastsTheTraffic() {
		World world = start(new Setup());
		SmallService service = hangingUntil(world, 10 * MINUTE);

		flow(world, 120, 10, service);
		world.finish(20 * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@ParameterizedTest
	@Cases(value = "60", variants = "10")
	@Variant(of = "recordsAreGivenUpAsInAnyOutage")
	void recordsOfTheServiceMayArriveInBursts(int seconds) {
		World world = start(new Setup());
		SmallService service = hangingUntil(world, 5 * MINUTE);

		while (world.millis() < 6 * MINUTE) {
			send(world, 2 * seconds, 100, service);
			flow(world, seconds, 0, service);
		}
		world.finish(10 * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@ParameterizedTest
	@MethodSource("features")
	@Variant(of = "serviceThatHangsForSomeKeysCostsNone")
	void itCostsNoneWithEachFeature(Feature feature) {
		World world = start(feature.configureWithoutExpiry(new Setup().on(2, 2), this.random));
		SmallService service = hangingUntil(world, 170_000);

		flow(world, 200, 10, service);
		world.finish(20 * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@ParameterizedTest
	@Cases(value = "100, 170", variants = { "2000, 170", "100, 900", "500, 170", "20000, 600" })
	void serviceThatHangsForSomeKeysCostsNone(int keys, int seconds) {
		World world = start(new Setup().with("ordering", "key"));
		SmallService service = hangingUntil(world, 1_000L * seconds);

		while (world.millis() < 1_000L * seconds + MINUTE) {
			world.send(20, (trip, number) -> {
				int key = this.random.nextInt(keys);
				trip.key = "card" + key;
				trip.service = (key % 10 == 0) ? service : null;
			});
			world.run(1_000);
		}
		world.finish(10 * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@Test
	@Variant(of = "recordsAreGivenUpAsInAnyOutage")
	void oneInAHundredThatAlwaysHangsIsGivenUpAsInAnyOutage() {
		World world = start(new Setup().with("retry.give-up-after", "10m"));
		send(world, 3_000, 1, hangingUntil(world, 60 * MINUTE));

		while (world.millis() < 16 * MINUTE) {
			send(world, 1, 0, null);
			world.run(5_000);
		}

		assertThat(world.trips).filteredOn((trip) -> trip.service != null)
			.isNotEmpty()
			.allMatch((trip) -> trip.letter != null && trip.deadLettered - trip.sent >= 10 * MINUTE);
	}

	@ParameterizedTest
	@ValueSource(ints = { 20, 90 })
	@Variant(of = "serviceThatHangsForSomeRecordsCostsNone")
	void serviceThatHangsCostsNoRecordOfAQuietQueue(int minutes) {
		World world = start(new Setup());
		world.step = 1_000;
		send(world, 3, 100, hangingUntil(world, minutes * MINUTE));

		world.finish((minutes + 10) * MINUTE);

		assertThat(letters(world)).isZero();
	}

	@Test
	void recordsAreGivenUpAsInAnyOutage() {
		// With the default timeout, a quarter of the slots is too few for ten attempts
		// each.
		World world = start(new Setup().with("retry.give-up-after", "3m").with("timeout", "5s"));

		flow(world, 480, 5, new SmallService(100_000, () -> 60 * MINUTE));

		assertThat(world.trips).filteredOn((trip) -> trip.service != null && trip.sent < MINUTE)
			.isNotEmpty()
			.allMatch((trip) -> trip.letter != null);
	}

	@ParameterizedTest
	@ValueSource(ints = { 10, 50, 90 })
	@Variant(of = "serviceThatHangsForSomeRecordsCostsNone")
	void recordsOfTwoServicesRunWithoutANewOneAsEachIsBack(int percent) {
		World world = start(new Setup().with("circuit-breaker.key-header", "tenant"));
		world.down.addAll(List.of("a", "b"));
		int count = Effort.of(45_000, 150_000);
		world.send(count, (trip, number) -> trip.tenant = (number * percent % 100 < percent) ? "a" : "b");
		world.run(2 * MINUTE);
		world.down.remove("a");
		world.run(5 * MINUTE);
		assertThat(world.trips.stream().filter(Trip::isFinished).count()).isEqualTo(count * percent / 100);

		world.down.clear();
		world.finish(2 * MINUTE);

		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

	@Test
	@Variant(of = "serviceThatHangsForSomeRecordsCostsNone")
	void recordsOfAServiceThatIsBackRunAlsoAfterWritesHaveFailed() {
		World world = start(new Setup().with("circuit-breaker.key-header", "tenant"));
		world.down.addAll(List.of("a", "b"));
		world.step = Effort.of(500, 100, 100);
		world.send(45_000, (trip, number) -> trip.tenant = (number % 2 == 0) ? "a" : "b");
		world.run(MINUTE);
		world.kafka.refuses = (topic) -> true;
		world.down.remove("a");
		world.run(MINUTE);

		world.kafka.refuses = (topic) -> false;
		world.run(5 * MINUTE);

		assertThat(world.trips.stream().filter(Trip::isFinished).count()).isEqualTo(22_500);
		world.down.clear();
		world.finish(2 * MINUTE);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

	@Test
	@Variant(of = "recordsAreGivenUpAsInAnyOutage")
	void copiesOfAPausedPartitionKeepNoSlotsForRetries() {
		World world = start(new Setup().on(1, 2).with("ledger.capacity", 1_000));
		SmallService service = hangingUntil(world, 60 * MINUTE);
		flow(world, 400, 10, service);
		world.leave(world.instances.get(0));
		world.join();
		flow(world, 75, 10, service);

		world.operator.pause(World.SIDE + "-0");
		flow(world, 180, 10, service);
		int before = world.started.size();
		flow(world, 60, 10, service);

		// About 40 to 90, by seed and size of the copies; almost none without slots.
		assertThat(world.started.stream().skip(before).filter((trip) -> trip.starts.size() > 2).count())
			.isGreaterThan(20);
	}

	/** With GIVE_UP, this outage would outlast give-up-after. */
	static Set<Feature> features() {
		return Effort.HAS_VARIANTS ? EnumSet.complementOf(EnumSet.of(Feature.GIVE_UP))
				: EnumSet.of(Feature.ORDERING, Feature.BATCHES, Feature.TENANTS, Feature.SMALL_WINDOW);
	}

	private static World start(Setup setup) {
		World world = setup.start();
		world.isWatched = false;
		world.run(1_000);
		return world;
	}

	/** Twenty records a second, of which some call a service. */
	private void flow(World world, int seconds, int percent, SmallService service) {
		for (int step = 0; step < 10 * seconds; step++) {
			send(world, 2, percent, service);
			world.run(100);
		}
	}

	private void send(World world, int count, int percent, SmallService service) {
		world.send(count, (trip, number) -> {
			trip.millis = 20;
			trip.key = "card" + this.random.nextInt(1_000);
			trip.service = (this.random.nextInt(100) < percent) ? service : null;
		});
	}

	private static SmallService hangingUntil(World world, long millis) {
		return new SmallService(100_000, () -> (world.millis() < millis) ? 60 * MINUTE : 100);
	}

	private static boolean showsOutage(Instance instance) {
		return instance.queue.figures().isPausedByOutage() || !instance.queue.figures().partialOutages().isEmpty();
	}

	private static long letters(World world) {
		return world.trips.stream().filter((trip) -> trip.letter != null).count();
	}

}
