package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.browse.scan.DeadLetter;

import static org.assertj.core.api.Assertions.assertThat;

/** Whatever makes a backlog wait, it becomes letters before Kafka deletes it. */
@ExtendWith(Quiet.class)
@Tag("simulation")
class BacklogRetentionTests {

	private static final long RETENTION = 240_000;

	private World world;

	@ParameterizedTest
	@CsvSource({ "circuit-breaker.key-header, tenant, down", "dispatch.max-in-flight, 20, down",
			"dispatch.rate.records, 2/m, up", "retry.side-topic, none, delayed" })
	void noRecordIsUnfinishedWhenItMayBeDeleted(String setting, String value, String service) {
		start(new Setup().with(setting, value));
		this.world.down.add("down");
		List<Trip> trips = this.world.send(300, (trip, number) -> {
			trip.tenant = service;
			trip.retryAfter = service.equals("delayed") ? 3_600_000 : 0;
		});
		if (setting.startsWith("circuit")) {
			this.world.send(10, (trip, number) -> trip.tenant = "up");
		}
		this.world.run(RETENTION / 2);
		assertThat(trips).allMatch((trip) -> trip.letter == null);

		this.world.run(RETENTION / 2 - 1_000);

		assertThat(trips).allMatch(Trip::isFinished);
		assertThat(DeadLetter.of(trips.getLast().letter).reason()).isEqualTo("retention");
	}

	@Test
	void oldRecordsThatOnlyWaitForASlotRun() {
		start(new Setup().with("dispatch.max-in-flight", 1));
		List<Trip> trips = this.world.send(60, (trip, number) -> {
			trip.age = RETENTION - 10_000;
			trip.millis = 1_000;
		});

		this.world.finish(90_000);

		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.step = 250;
		this.world.run(3_000);
		Stream.of(World.TOPIC, World.SIDE)
			.forEach((topic) -> this.world.kafka.configs.put(topic, Map.of("retention.ms", Long.toString(RETENTION))));
	}

}
