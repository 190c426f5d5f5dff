package io.queuestarter.pairwise;

import java.time.Duration;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueBusyException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Without tenants, a service that refuses all records gets the delay that it asks for.
 */
@ExtendWith(Quiet.class)
class BusyDelayTests {

	private final Quota spent = new Quota(0);

	@BeforeEach
	void askForTwentySeconds() {
		this.spent.refusal = new QueueBusyException(Duration.ofSeconds(20), null);
	}

	@ParameterizedTest
	@ValueSource(ints = { 10, 600 })
	void laneMakesOneCallForEachDelay(int backlog) {
		World world = start(new Setup());
		world.send(backlog, (trip, number) -> trip.quota = this.spent);
		world.run(500);
		int refused = this.spent.refused;

		flow(world, 19, "a", this.spent);
		assertThat(this.spent.refused).isEqualTo(refused);
		flow(world, 45, "a", this.spent);
		assertThat(this.spent.refused - refused).isBetween(2, 3);

		this.spent.calls = 1_000;
		world.finish(60_000);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

	@Test
	void onlyTheCircuitKeyWaits() {
		World world = start(new Setup().with("circuit-breaker.key-header", "tenant"));
		flow(world, 3, "busy", this.spent);
		assertThat(this.spent.refused).isEqualTo(10);

		flow(world, 5, "busy", this.spent);
		flow(world, 5, "other", null);

		assertThat(this.spent.refused).isEqualTo(10);
		assertThat(world.trips).filteredOn((trip) -> trip.quota == null).allMatch(Trip::isFinished);
	}

	@Test
	void nineRecordsStopNobodyHoweverOftenTheyAreRefused() {
		World world = start(new Setup());
		world.send(9, (trip, number) -> trip.quota = this.spent);
		world.run(90_000);

		flow(world, 2, "a", null);

		assertThat(this.spent.refused).isGreaterThan(30);
		assertOthersArePrompt(world);
	}

	@Test
	void quickRefusalsOfOneAccountDoNotOutvoteCallsThatStillRun() {
		World world = start(new Setup());

		for (int round = 0; round < 10; round++) {
			world.send(40, (trip, number) -> {
				trip.millis = 200;
				trip.quota = (number % 2 == 1) ? this.spent : null;
			});
			world.run(5_000);
		}

		assertThat(world.trips).filteredOn((trip) -> trip.quota == null)
			.allMatch((trip) -> trip.processed - trip.sent < 5_000);
	}

	@Test
	void anotherAccountIsTriedFirstAfterTheDelay() {
		World world = start(new Setup());
		world.send(10, (trip, number) -> trip.quota = this.spent);
		world.run(1_000);
		flow(world, 25, "a", null);
		assertThat(world.trips).filteredOn((trip) -> trip.quota == null).allMatch(Trip::isFinished);
		world.trips.removeIf((trip) -> trip.quota == null);

		world.run(45_000);
		flow(world, 2, "a", null);

		assertOthersArePrompt(world);
	}

	private static void assertOthersArePrompt(World world) {
		assertThat(world.trips).filteredOn((trip) -> trip.quota == null)
			.isNotEmpty()
			.allMatch((trip) -> trip.processed - trip.sent < 1_000);
	}

	private static World start(Setup setup) {
		World world = setup.start();
		world.isWatched = false;
		world.run(1_000);
		return world;
	}

	/** Five records a second. */
	private static void flow(World world, int seconds, String circuitKey, Quota quota) {
		for (int step = 0; step < 5 * seconds; step++) {
			world.send(1, (trip, number) -> {
				trip.tenant = circuitKey;
				trip.quota = quota;
			});
			world.run(200);
		}
	}

}
