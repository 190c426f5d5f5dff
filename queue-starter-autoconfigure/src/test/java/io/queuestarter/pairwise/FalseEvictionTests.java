package io.queuestarter.pairwise;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With a short session, the group also removes instances that have only paused. Their
 * crash marks stay, because their calls are slow.
 */
@Tag("slow")
@Tag("simulation")
class FalseEvictionTests {

	/**
	 * Most cases have no handovers. If the new owner of a handed-over call is evicted,
	 * that call runs again, which {@link Accounts} does not allow for.
	 */
	@ParameterizedTest
	@Cases(value = { "2,2,false", "3,3,true" }, variants = { "1,1,true", "2,1,false", "3,1,false", "3,3,false" })
	void twentyEvictionsStartNoCrashSearch(int instances, int evicted, boolean handsOver) {
		World world = start(handsOver ? new Setup().withReports() : new Setup(), instances);
		try (LogLines searches = LogLines.of(CrashSearch.class.getName(), Level.WARN)) {
			for (int round = 0; round < 20; round++) {
				world.send(24, (trip, number) -> trip.millis = (number < 12) ? 25_000 : 20);
				evict(world, world.instances.get(round % evicted));
			}
			world.finish(600_000);

			assertThat(searches.texts(Level.WARN)).isEmpty();
			assertThat(world.trips).allMatch((trip) -> trip.letter == null);
		}
	}

	@Test
	void deadlyRecordIsFoundAlthoughAnEvictionPrecedesEachCrash() {
		World world = start(new Setup(), 1);
		Trip deadly = world.send(1, (trip, number) -> {
			trip.isDeadly = true;
			trip.millis = 15_000;
		}).get(0);
		while (deadly.letter == null && world.crashes < 12) {
			int crashes = world.crashes;
			evict(world, world.instances.get(0));
			world.runUntil(120_000,
					() -> deadly.letter != null || (world.crashes > crashes && !world.instances.isEmpty()));
		}

		assertThat(deadly.letter).isNotNull();
	}

	private static World start(Setup setup, int instances) {
		World world = setup.on(instances, 6).start();
		world.isWatched = false;
		world.run(1_000);
		return world;
	}

	private static void evict(World world, Instance instance) {
		world.run(5_000);
		world.cutOff(instance, World.SESSION_MILLIS + 2_000);
		world.run(World.SESSION_MILLIS + 2_000);
		world.reconnect(instance);
	}

}
