package io.queuestarter.pairwise;

import java.time.Instant;
import java.util.List;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Command.Action;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.queue.QueueState;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An operator tells one of two instances what the queue should do. The other reads it in
 * its own time.
 */
@ExtendWith(Quiet.class)
class OperatorCommandTests {

	private final World world = new Setup().withLanes().on(2, 2).start();

	private final Operator operator = this.world.operator;

	@BeforeEach
	void becomeIdle() {
		this.operator.isHeardAtOnce = false;
		this.world.run(30_000);
	}

	@Test
	void allInstancesPauseAndLaterOnesToo() {
		Command pause = new Command(Action.PAUSE, "", Instant.EPOCH, null, "ops", "INC-7: call & wait");
		this.operator.give(pause);
		this.world.run(Operator.LEARN_MILLIS);
		assertThat(this.world.instances).allSatisfy((instance) -> {
			assertThat(instance.queue.state()).isEqualTo(QueueState.PAUSED);
			assertThat(instance.commands.pauses()).containsExactly(pause);
		});

		send(10, 0);
		List.copyOf(this.world.instances).forEach(this.world::crash);
		this.world.join();
		this.world.run(30_000);
		assertThat(this.world.started).isEmpty();

		this.operator.resume("");
		this.world.finish(1_000);
	}

	@Test
	void noRecordStartsUntilTheCommandsAreRead() {
		List.copyOf(this.world.instances).forEach(this.world::leave);
		this.world.kafka.silentGroup = World.GROUP + ".control";
		this.world.rules.disturbed(60_000);
		send(10, 0);
		this.world.join();

		this.world.run(60_000);
		assertThat(this.world.started).isEmpty();
		assertThat(this.world.instances.get(0).queue.findings().all())
			.anyMatch((finding) -> finding.text().startsWith("no new record starts"));

		this.world.kafka.silentGroup = null;
		this.world.finish(4_000);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void pauseEndsByItself(boolean isReadable) {
		Instant now = this.world.now();
		long end = this.world.millis() + 60_000;
		this.operator.give(new Command(Action.PAUSE, "", now, now.plusSeconds(60), "ops", "test"));
		this.world.rules.disturbed(60_000);
		this.world.run(Operator.LEARN_MILLIS);
		this.world.kafka.silentGroup = isReadable ? null : World.GROUP + ".control";

		List<Trip> trips = send(2, 0);
		this.world.finish(60_000);

		assertThat(trips).allSatisfy((trip) -> assertThat(trip.processed).isBetween(end, end + 1_200));
	}

	@ParameterizedTest
	@ValueSource(strings = { "trips-0", "trips-1", "test" })
	void partitionOrLanePausesAlone(String target) {
		this.operator.pause(target);
		this.world.run(Operator.LEARN_MILLIS);

		this.world.send(8, (trip, number) -> trip.lane = (number < 4) ? "test" : "default");
		this.world.run(30_000);
		assertThat(this.world.started).hasSize(4).noneMatch(this.operator::hasPaused);
		assertThat(this.world.instances).allMatch((instance) -> instance.queue.state() == QueueState.RUNNING)
			.flatMap((instance) -> instance.queue.partitions())
			.noneMatch((view) -> view.partition().toString().equals(target) && view.waitsSince() != null);

		this.operator.resume(target);
		this.world.finish(Operator.LEARN_MILLIS);
	}

	@ParameterizedTest
	@CsvSource({ "RETRY, 2, 0", "SKIP, 1, 0", "DEAD_LETTER, 1, 2" })
	void commandForARunningRecordIsCarriedOutOnceByItsOwner(Action action, int starts, int letters) {
		List<Trip> trips = this.world.send(2, (trip, number) -> {
			trip.partition = 1;
			trip.hangs = true;
		});
		this.world.run(1_000);

		trips.forEach((trip) -> this.operator.command(action, trip));
		this.world.run(10_000);

		assertThat(trips).allSatisfy((trip) -> assertThat(trip.starts).hasSize(starts));
		assertThat(this.world.kafka.lag()).isZero();
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(letters)
			.allSatisfy((letter) -> assertThat(letter.headers().lastHeader(DeadLetterHeaders.REASON).value()).asString()
				.isEqualTo("operator"));
	}

	@Test
	void liveLimitsHoldOnAllInstancesUntilTheyAreEnded() {
		this.operator.limit(LiveSetting.MAX_IN_FLIGHT, 3);
		this.world.run(Operator.LEARN_MILLIS);
		send(100, 20_000);
		this.world.run(1_000);
		assertThat(this.world.started).hasSize(6);

		this.operator.limit(LiveSetting.RATE, 2);
		this.operator.resume(LiveSetting.MAX_IN_FLIGHT.target(""));
		this.world.run(10_000);
		assertThat(this.world.started).hasSizeBetween(6 + 16, 6 + 22);

		this.operator.resume(LiveSetting.RATE.target(""));
		this.world.run(3_000);
		assertThat(this.world.started).hasSize(100);
	}

	@Test
	void pauseOutlivesTheTopicWhoseCommitStoredIt() {
		this.operator.pause("");
		this.world.run(Operator.LEARN_MILLIS);

		this.world.kafka.delete(World.SIDE);
		this.world.run(Operator.LEARN_MILLIS);
		this.world.join();
		this.world.run(1_000);

		assertThat(this.world.instances).hasSize(3).allMatch((instance) -> instance.queue.state() == QueueState.PAUSED);
	}

	private List<Trip> send(int count, long millis) {
		return this.world.send(count, (trip, number) -> trip.millis = millis);
	}

}
