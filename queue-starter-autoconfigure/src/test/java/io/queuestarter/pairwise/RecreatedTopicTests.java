package io.queuestarter.pairwise;

import java.util.List;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A topic is deleted and created again, and its partition gets a new owner soon after.
 */
@ExtendWith(Quiet.class)
class RecreatedTopicTests {

	private final World world = new Setup().start();

	private final Instance instance = this.world.instances.get(0);

	/** Only with a slow record does the commit have metadata that names its topic. */
	@ParameterizedTest
	@CsvSource({ "kill, 5000", "kill, 0", "stop, 5000", "lose, 0" })
	void nextOwnerRunsAllRecordsOfTheNewTopic(String end, long slowMillis) {
		finishFifty(0);

		recreate(World.TOPIC);
		List<Trip> trips = this.world.send(100, (trip, number) -> trip.millis = (number == 50) ? slowMillis : 0);
		runUntilCommit(trips);
		switch (end) {
			case "kill" -> this.world.crash(this.instance);
			case "stop" -> this.world.leave(this.instance);
			default -> this.world.cutOff(this.instance, 60_000);
		}

		assertNextOwnerFinishes(trips);
	}

	@ParameterizedTest
	@CsvSource({ World.SIDE, World.SIDE + "-scheduled" })
	void nextOwnerRunsAllCopiesInTheNewTopic(String topic) {
		finishFifty(2_000);

		recreate(topic);
		long due = this.world.millis() + 1_500;
		List<Trip> trips = this.world.send(100, (trip, number) -> trip.due = due);
		trips.forEach((trip) -> trip.causesToRepeat++);
		this.world.run(2_500);
		this.world.crash(this.instance);

		assertNextOwnerFinishes(trips);
	}

	@Test
	void mirrorKeepsTheCommittedOffset() {
		finishFifty(0);
		List<Trip> trips = this.world.send(10, (trip, number) -> trip.millis = (number == 0) ? 5_000 : 0);
		runUntilCommit(trips);

		this.world.crash(this.instance);
		this.world.kafka.clusterId = "mirror";
		this.world.kafka.ids.put(World.TOPIC, new Uuid(2, 1));

		assertNextOwnerFinishes(trips);
		assertThat(this.world.started).hasSize(50 + 2 * 10);
	}

	private void finishFifty(long due) {
		// The rules assume that an offset names one record.
		this.world.isWatched = false;
		this.world.send(50, (trip, number) -> trip.due = due);
		this.world.run(33_000);
		assertThat(this.world.kafka.lag()).isZero();
	}

	private void recreate(String topic) {
		int partitions = this.world.kafka.partitions(topic).size();
		this.world.kafka.delete(topic);
		this.world.kafka.create(topic, partitions);
	}

	/** The records that run before the new topic is noticed run again. */
	private void runUntilCommit(List<Trip> trips) {
		trips.forEach((trip) -> trip.causesToRepeat++);
		this.world.run(1_000);
	}

	private void assertNextOwnerFinishes(List<Trip> trips) {
		this.world.join();
		this.world.run(30_000);
		assertThat(trips.stream().filter(Trip::isFinished).count()).isEqualTo(trips.size());
	}

}
