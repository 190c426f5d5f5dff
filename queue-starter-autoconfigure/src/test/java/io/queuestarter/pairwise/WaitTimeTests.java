package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** What the timer of waits gets. */
@ExtendWith(Quiet.class)
class WaitTimeTests {

	private final List<Long> waits = new ArrayList<>();

	@ParameterizedTest
	@CsvSource({ "0s, 0, 0, 0", "0s, 60000, 0, 60000", "20s, 0, 0, 0", "20s, 60000, 0, 40000", "0s, 60000, 30000, 0",
			"0s, -60000, 0, 0" })
	void waitCountsFromTheDueTime(String delay, long age, long due, long expected) {
		World world = start(new Setup().with("delay", delay));
		// The rules count a delay from the send, not from the timestamp.
		world.isWatched = false;
		world.send(1, (trip, number) -> {
			trip.age = age;
			trip.due = due;
		});

		world.finish(60_000);

		assertThat(this.waits).hasSize(1).allMatch((wait) -> wait >= expected && wait < expected + 1_500);
	}

	@Test
	void retriesAndMergesDoNotCount() {
		World world = start(new Setup());
		world.send(2, (trip, number) -> {
			trip.isPoison = number == 0;
			trip.retryAfter = number * 90_000;
		});
		world.finish(120_000);

		world.merge(world.instances.get(0));
		world.finish(10_000);

		assertThat(world.started).hasSizeGreaterThan(5);
		assertThat(this.waits).hasSize(2);
	}

	private World start(Setup setup) {
		World world = setup.start();
		world.instances.get(0).queue.engines().get(0).waitTimes().addListener(this.waits::add);
		world.run(5_000);
		return world;
	}

}
