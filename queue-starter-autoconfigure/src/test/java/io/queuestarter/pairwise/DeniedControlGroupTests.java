package io.queuestarter.pairwise;

import java.time.Instant;
import java.util.List;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Cases;

import static org.assertj.core.api.Assertions.assertThat;

/** Two instances restart, and may not read the group that stores their commands. */
@ExtendWith(Quiet.class)
class DeniedControlGroupTests {

	private final World world = new Setup().withLanes().on(2, 2).start();

	private final Operator operator = this.world.operator;

	@BeforeEach
	void start() {
		this.world.run(3_000);
	}

	@ParameterizedTest
	@Cases(value = "false", variants = "true")
	void pausedQueueStaysPausedUntilItIsAllowedAndResumed(boolean hasCommits) {
		send(hasCommits ? 8 : 0);
		this.world.finish(3_000);
		this.operator.pause("");

		restartDenied();
		List<Trip> trips = send(20);
		this.world.run(10_000);
		List.copyOf(this.world.instances).forEach(this.world::crash);
		this.world.join();
		this.world.run(20_000);

		assertThat(trips).allMatch((trip) -> trip.starts.isEmpty());
		Instance instance = this.world.instances.get(0);
		assertThat(instance.queue.state()).isEqualTo(QueueState.PAUSED);
		assertThat(instance.commands.pauses()).singleElement()
			.asString()
			.contains("may not read group 'billing.control'", "Grant READ");

		this.world.kafka.deniedGroup = null;
		this.operator.isHeardAtOnce = false;
		this.operator.resume("");
		this.world.finish(10_000);
	}

	@ParameterizedTest
	@ValueSource(strings = { "trips-1", "test" })
	void partitionOrLaneStaysPausedAlone(String target) {
		this.operator.pause(target);

		restartDenied();
		List<Trip> trips = send(8);
		this.world.run(10_000);

		assertThat(trips).filteredOn((trip) -> trip.starts.isEmpty()).hasSize(4).allMatch(this.operator::hasPaused);
	}

	@Test
	void pauseOfATenantPausesTheQueue() {
		this.operator.pauseTenant("a");

		restartDenied();
		List<Trip> trips = send(8);
		this.world.run(10_000);

		assertThat(trips).allMatch((trip) -> trip.starts.isEmpty());
	}

	@Test
	void pauseEndsAtItsTime() {
		Instant now = this.world.now();
		long end = this.world.millis() + 30_000;
		this.operator.give(new Command(Command.Action.PAUSE, "", now, now.plusSeconds(30), "ops", "test"));

		restartDenied();
		List<Trip> trips = send(4);
		this.world.finish(32_000);

		assertThat(trips).allSatisfy((trip) -> assertThat(trip.processed).isBetween(end, end + 2_200));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void queueThatIsNotPausedRuns(boolean wasPaused) {
		if (wasPaused) {
			this.operator.pause("");
			this.world.run(6_000);
			this.operator.resume("");
		}

		restartDenied();
		List<Trip> trips = send(20);
		this.world.finish(10_000);

		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1);
	}

	/** A container that is stopped during a poll drops the result. */
	@Test
	void firstCommitOfAPauseSkipsNoRecordOfTheLastPoll() {
		List<Trip> trips = send(8);
		this.world.instances.forEach((instance) -> assertThat(instance.pollOnce()).isNotEmpty());
		this.operator.pause("");

		restartDenied();
		this.world.run(5_000);

		assertThat(trips).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(this.world.kafka.commits.values()).extracting(OffsetAndMetadata::offset).containsExactly(0L, 0L);
	}

	/** A mirror may keep the commit of a pause long after its end. */
	@Test
	void markThatAMirrorHasCopiedStopsNoRecord() {
		this.operator.pause("");
		this.world.isWatched = false;
		List.copyOf(this.world.instances).forEach(this.world::leave);
		this.world.kafka.ids.put(World.TOPIC, new Uuid(7, 7));

		// The first commits come before the answer about the control group.
		this.world.kafka.silentGroup = World.GROUP + ".control";
		restartDenied();
		this.world.run(2_000);
		this.world.kafka.silentGroup = null;
		List<Trip> trips = send(8);
		this.world.run(10_000);

		assertThat(trips).allMatch((trip) -> trip.starts.size() == 1);
	}

	private void restartDenied() {
		// The rules expect each instance to follow the very command that was given.
		this.world.isWatched = false;
		List.copyOf(this.world.instances).forEach(this.world::leave);
		this.world.kafka.deniedGroup = World.GROUP + ".control";
		this.world.join();
		this.world.join();
	}

	private List<Trip> send(int count) {
		return this.world.send(count, (trip, number) -> trip.lane = (number < count / 2) ? "test" : "default");
	}

}
