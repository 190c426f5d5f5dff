package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.testkit.Cases;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the default retries do with exceptions that nobody can recognize.
 */
@Tag("slow")
@Tag("simulation")
class DefaultRetryTests {

	@ParameterizedTest
	@ValueSource(strings = { "plain", "batches", "ordered", "lanes", "small window" })
	void attemptsSpanTenSeconds(String kind) {
		World world = start(kind);
		// Ten failing keys would start a pause: see FailingKeysTests.
		List<Trip> bad = world.send(kind.equals("ordered") ? 9 : 20, (trip, number) -> {
			trip.isPoison = true;
			trip.key = "bad" + number;
			trip.lane = kind.equals("lanes") ? "test" : "default";
		});
		// These fill a small window when half of the attempts are over.
		world.run(2_500);
		world.send(300, (trip, number) -> trip.key = "good" + number);

		world.finish(30_000);

		assertThat(bad).allSatisfy((trip) -> {
			assertThat(trip.letter).isNotNull();
			assertThat(trip.starts.get(trip.starts.size() - 1) - trip.starts.get(0)).isBetween(10_000L, 20_000L);
		});
		assertThat(bad.stream().anyMatch((trip) -> trip.lastCopy != null)).isEqualTo(kind.equals("small window"));
	}

	@Test
	void recordRunsSoonAfterItsTroubleHasPassed() {
		World world = start("plain");
		world.step = 10;
		List<Trip> trips = world.send(20, (trip, number) -> trip.isPoison = true);
		world.later(400, () -> trips.forEach((trip) -> trip.isPoison = false));

		world.finish(30_000);

		assertThat(trips).allSatisfy((trip) -> assertThat(trip.processed - trip.sent).isLessThan(1_000));
	}

	@ParameterizedTest
	@Cases(value = { "plain,0,1", "plain,2000,1", "tenants,0,5", "circuit keys,0,50", "batches,0,1",
			"two instances,0,1", "ordered,0,1", "few slots,50,1" },
			variants = { "tenants,0,1", "tenants,2000,5", "tenants,0,1000", "batches,500,1", "two instances,2000,1",
					"few slots,200,1" })
	void brokenHandlerPausesTheQueueBeforeTheFirstDeadLetter(String kind, int millis, int tenants) {
		World world = start(kind);
		world.send(20, (trip, number) -> trip.millis = 20);
		world.run(1_000);
		List<Trip> trips = world.send(1_000, (trip, number) -> {
			trip.isPoison = true;
			trip.millis = millis;
			trip.key = "key" + number;
			trip.tenant = "tenant" + number % tenants;
		});

		world.run(60_000);

		assertThat(trips.stream().filter(Trip::isFinished).count()).as("dead letters").isZero();
		assertThat(world.instances)
			.allMatch((instance) -> instance.queue.figures().circuitStates().stream().anyMatch(CircuitState::paused));

		trips.forEach((trip) -> trip.isPoison = false);
		world.finish(300_000);

		assertThat(trips).allMatch((trip) -> trip.letter == null);
	}

	private static World start(String kind) {
		Setup setup = new Setup();
		Setup changed = switch (kind) {
			case "batches" -> setup.withBatches(50);
			case "ordered" -> setup.with("ordering", "key").with("retry.max-attempts", 10);
			case "lanes" -> setup.withLanes();
			case "small window" -> setup.with("ledger.capacity", 100);
			case "tenants" -> setup.with("dispatch.tenant-header", "tenant");
			case "circuit keys" -> setup.with("circuit-breaker.key-header", "tenant");
			case "two instances" -> setup.on(2, 2);
			case "few slots" -> setup.with("dispatch.max-in-flight", 9);
			default -> setup;
		};
		World world = changed.start();
		world.isWatched = false;
		world.run(5_000);
		return world;
	}

}
