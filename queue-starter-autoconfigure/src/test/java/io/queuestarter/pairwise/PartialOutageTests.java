package io.queuestarter.pairwise;

import java.util.List;
import java.util.SplittableRandom;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The service behind some records hangs or fails, with default settings.
 */
@Tag("slow")
class PartialOutageTests {

	private static final long MINUTE = 60_000;

	private final SplittableRandom random = new SplittableRandom(1);

	@ParameterizedTest
	@CsvSource({ "5, 170, 1", "10, 170, 1", "10, 170, 2", "25, 170, 1", "50, 170, 1", "90, 170, 1", "97, 170, 1",
			"100, 170, 1", "10, 1800, 1" })
	void serviceThatHangsForSomeRecordsCostsHardlyAny(int percent, int seconds, int instances) {
		World world = start(new Setup().on(instances, instances));
		SmallService service = new SmallService(100_000,
				() -> (world.millis() > MINUTE && world.millis() < MINUTE + 1_000L * seconds) ? 60 * MINUTE : 100);

		flow(world, 60 + seconds, percent, service);
		assertThat(world.instances)
			.allMatch((instance) -> instance.queue.isPaused() || !instance.queue.partialOutages().isEmpty());
		flow(world, 60, percent, service);
		world.finish(3 * MINUTE);

		assertThat(world.trips.stream().filter((trip) -> trip.letter != null).count()).isLessThanOrEqualTo(10);
		// Beyond that, their first attempts alone need the slots.
		if (percent <= 25) {
			assertThat(world.trips.stream()
				.filter((trip) -> trip.service == null)
				.mapToLong((trip) -> trip.processed - trip.sent)
				.max()
				.orElseThrow()).isLessThan(1_000);
		}
	}

	@Test
	void oneInAHundredThatAlwaysHangsGetsThreeAttempts() {
		World world = start(new Setup());

		flow(world, 600, 1, new SmallService(100_000, () -> 60 * MINUTE));
		world.finish(2 * MINUTE);

		assertThat(world.trips).filteredOn((trip) -> trip.service != null)
			.isNotEmpty()
			.allMatch((trip) -> trip.letter != null && trip.starts.size() == 3);
	}

	@Test
	void recordsAreGivenUpAsInAnyOutage() {
		World world = start(new Setup().with("retry.give-up-after", "3m"));

		flow(world, 480, 5, new SmallService(100_000, () -> 60 * MINUTE));

		assertThat(world.trips).filteredOn((trip) -> trip.service != null && trip.sent < MINUTE)
			.isNotEmpty()
			.allMatch((trip) -> trip.letter != null);
	}

	@Test
	void recordsOfTwoServicesRunWithoutANewOneOnceBothAreBack() {
		World world = start(new Setup().with("circuit-breaker.key-header", "tenant"));
		world.down.addAll(List.of("a", "b"));
		world.send(45_000, (trip, number) -> trip.tenant = (number % 2 == 0) ? "a" : "b");
		world.run(2 * MINUTE);
		world.down.remove("a");
		world.run(MINUTE);

		world.down.clear();
		world.finish(2 * MINUTE);

		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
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
			world.send(2, (trip, number) -> {
				trip.millis = 20;
				trip.service = (this.random.nextInt(100) < percent) ? service : null;
			});
			world.run(100);
		}
	}

}
