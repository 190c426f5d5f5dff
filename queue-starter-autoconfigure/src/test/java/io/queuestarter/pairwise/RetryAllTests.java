package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The command {@code retry-all}, for records that wait in side and schedule topics. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class RetryAllTests {

	private static final long HOUR = 3_600_000;

	private static final String SCHEDULE = World.SIDE + "-scheduled";

	/** So small that most retries move on to the schedule topic. */
	private final Setup setup = new Setup().on(2, 2).withLanes().with("ledger.capacity", 100);

	private World world;

	private List<Trip> failed;

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	@Variant(of = "newInstancesEndNoDelayThatBeganAfterTheCommand")
	void eachRecordIsRetriedOnceWhicheverInstanceHearsFirst(int first) {
		startWithRetries(2);
		this.world.operator.isHeardAtOnce = false;
		// The next command goes through the other instance.
		IntStream.range(0, first).forEach((turn) -> this.world.operator.resume(""));

		this.world.operator.retryAll();
		this.world.run(30_000);

		assertThat(starts()).containsOnlyKeys(2);
	}

	@Test
	void newInstancesEndNoDelayThatBeganAfterTheCommand() {
		startWithRetries(2);
		this.world.operator.retryAll();
		this.world.run(12_000);

		this.world.deploy(this.setup);
		this.world.run(30_000);

		assertThat(starts()).containsOnlyKeys(2);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void nextOwnerContinuesAfterACrash(int crashed) {
		startWithRetries(1);
		this.world.operator.retryAll();

		this.world.crash(this.world.instances.get(crashed));
		this.world.finish(60_000);

		assertThat(starts()).containsOnlyKeys(2);
	}

	@Test
	void commandOutlastsAllInstances() {
		startWithRetries(1);
		this.world.operator.retryAll();

		List.copyOf(this.world.instances).forEach(this.world::crash);
		this.world.run(300_000);
		this.world.join();
		this.world.finish(60_000);

		assertThat(starts()).containsOnlyKeys(2);
		assertThat(this.world.kafka.records(World.SIDE)).as("with those that came back from the schedule topic")
			.hasSizeGreaterThan(this.failed.size());
	}

	@Test
	void retriesOfAPausedLaneRunWhenItResumes() {
		startWithRetries(1);
		this.world.operator.pause("test");
		this.world.operator.retryAll();
		this.world.run(30_000);
		assertThat(this.failed).allMatch((trip) -> trip.isFinished() == trip.lane.equals("default"));

		this.world.operator.resume("test");
		this.world.finish(60_000);
	}

	@Test
	void orderedQueueRetriesWhatWasStoredBeforeAndKeepsItsSchedule() {
		startWithRetries(1);
		this.world.deploy(new Setup().with("ordering", "key"));
		List<Trip> scheduled = this.world.send(20, (trip, number) -> {
			trip.partition = 0;
			trip.key = "card";
			trip.due = 200_000;
		});
		this.world.run(20_000);

		this.world.operator.retryAll();
		this.world.run(30_000);

		assertThat(starts()).containsOnlyKeys(2);
		this.world.finish(200_000);
		assertThat(this.world.started).filteredOn(scheduled::contains).isEqualTo(scheduled);
		assertThat(scheduled).allMatch((trip) -> trip.processed >= trip.due);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void orderedQueueNeedsNoCommandAfterARestart(boolean isMerged) {
		this.world = new Setup().with("ordering", "key").with("retry.max-attempts", 4).start();
		this.world.isWatched = false;
		Trip trip = this.world.send(1, (sent, number) -> {
			sent.isUnreadable = isMerged;
			sent.retryAfter = HOUR;
			sent.retries = 3;
		}).get(0);
		this.world.run(20_000);
		this.world.merge(this.world.instances.get(0));
		this.world.run(20_000);
		int before = trip.starts.size();

		this.world.leave(this.world.instances.get(0));
		this.world.join();
		this.world.run(20_000);

		assertThat(trip.starts).hasSizeGreaterThan(1).hasSize(before + 1);
	}

	private void startWithRetries(int retries) {
		this.world = this.setup.start();
		this.world.isWatched = false;
		this.world.run(10_000);
		this.failed = this.world.send(500, (trip, number) -> {
			trip.retryAfter = HOUR;
			trip.retries = retries;
			trip.lane = (number % 7 == 0) ? "test" : "default";
		});
		this.world.run(30_000);
		assertThat(starts()).containsOnlyKeys(1);
		assertThat(this.world.kafka.records(SCHEDULE)).hasSizeBetween(100, 499);
	}

	/** The number of records for each number of starts. */
	private Map<Integer, Long> starts() {
		return this.failed.stream().collect(Collectors.groupingBy((trip) -> trip.starts.size(), Collectors.counting()));
	}

}
