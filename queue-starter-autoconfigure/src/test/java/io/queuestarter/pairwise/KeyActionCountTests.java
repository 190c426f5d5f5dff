package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.control.commands.Command;

import static org.assertj.core.api.Assertions.assertThat;

/** An action on a key reports the records that it has ended, and its own end. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class KeyActionCountTests {

	private static final String DEAD_LETTER = "dead-letter-key";

	private World world;

	private KeyRequests requests;

	private List<Trip> account;

	@ParameterizedTest
	@CsvSource({ "dead-letter-key,12,false", "skip-key,12,true", "dead-letter-key,30,false" })
	void recordsThatHaveFinishedSinceThePlanAreNotCounted(String action, int finished, boolean hasBatches) {
		start(30, hasBatches);
		KeyPlan plan = this.requests.plan(other(), action, "trips-0@0").plan();
		this.account.forEach((trip) -> trip.isPoison = this.account.indexOf(trip) >= finished);
		this.world.operator.command(Command.Action.RETRY, this.account.getFirst());
		this.world.run(30_000);
		long left = this.account.stream().filter((trip) -> trip.successes == 0).count();

		CommandResult result = this.requests.execute(other(), action, plan);

		assertThat(plan.records()).isEqualTo(30);
		assertThat(left).isEqualTo(30 - finished);
		assertThat(result).extracting(CommandResult::carriedOut, CommandResult::ended, CommandResult::atLeast)
			.containsExactly(true, left, false);
		KeyAction done = new KeyAction(result.actionId(), "trips-0@0-29", action.equals("skip-key"), "ann", "INC-7",
				true, false, 1, 1, left, false, null);
		for (int second = 0; second < 60; second++) {
			assertThat(this.world.instances)
				.allSatisfy((instance) -> assertThat(this.requests.list(instance).actions()).containsExactly(done));
			this.world.run(1_000);
		}
		assertThat(owner().commands.keyCommands().inForce()).isEmpty();
		this.world.run(25_000);
		assertThat(this.requests.list(other()).actions()).isEmpty();
	}

	@Test
	void longActionShowsItsProgressAndItsCancellationTheLettersSoFar() {
		start(1_000, false);
		CommandResult begun = deadLetter();
		this.world.run(5_000);
		KeyAction running = action();

		assertThat(begun.carriedOut()).isFalse();
		assertThat(running.running()).isTrue();
		assertThat(running.ended()).isGreaterThan(begun.ended()).isLessThanOrEqualTo(letters());

		CommandResult cancelled = this.requests.act(other(), "cancel-key", running.target(), null);
		this.world.run(5_000);

		assertThat(cancelled.actionId()).isEqualTo(begun.actionId());
		// A letter may be on its way.
		assertThat(cancelled.ended()).isBetween(letters() - 1, letters());
		assertThat(this.requests.list(other()).actions()).isEmpty();
	}

	@Test
	void countIsALowerBoundAfterTheOwnerHasDied() {
		start(1_000, false);
		deadLetter();
		long before = letters();
		this.world.kill(owner());
		this.world.runUntil(300_000, () -> this.account.getLast().letter != null);
		this.world.run(2_000);

		assertThat(action()).extracting(KeyAction::done, KeyAction::atLeast).containsExactly(true, true);
		assertThat(action().ended()).isBetween(1_000 - before - 1, 999L);
	}

	private void start(int records, boolean hasBatches) {
		Setup setup = new Setup().with("ordering", "key").with("retry.max-attempts", 1_000).withReports().on(2, 2);
		this.world = (hasBatches ? setup.withBatches(10) : setup).start();
		this.world.isWatched = false;
		this.requests = new KeyRequests(this.world);
		this.world.run(5_000);
		this.account = this.world.send(records, (trip, number) -> {
			trip.partition = 0;
			trip.key = "acct-7";
			trip.isPoison = number == 0;
			trip.command = Command.Action.DEAD_LETTER;
		});
		this.world.run(10_000);
	}

	private CommandResult deadLetter() {
		return this.requests.execute(other(), DEAD_LETTER,
				this.requests.plan(other(), DEAD_LETTER, "trips-0@0").plan());
	}

	private KeyAction action() {
		return this.requests.list(this.world.instances.getLast()).actions().getFirst();
	}

	private long letters() {
		return this.world.kafka.records("trips-dlq").size();
	}

	private Instance owner() {
		return this.world.instances.stream()
			.filter((instance) -> instance.queue.recordsOf(this.account.getFirst().source()) != null)
			.findAny()
			.orElseThrow();
	}

	private Instance other() {
		return this.world.instances.get(1 - this.world.instances.indexOf(owner()));
	}

}
