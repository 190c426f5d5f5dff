package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.OneTimeCommands;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Neither an operator's retry nor a failed move lets a scheduled record overtake its key,
 * and the result of the command says what has happened.
 */
@ExtendWith(Quiet.class)
class RetryInOrderTests {

	private World world;

	private List<Trip> backlog;

	@ParameterizedTest
	@ValueSource(strings = { "deferred", "dropped", "plain" })
	void retryOfADueRecordBehindItsKeyHasNoEffect(String state) {
		holdKey(state, Ledgers.strict());
		Trip scheduled = schedule(-1_000);

		retry(scheduled, WaitReason.KEY);

		assertThat(results()).containsExactly(OneTimeCommands.STILL_WAITS);
		assertRunsAfterTheBacklog(scheduled);
	}

	@ParameterizedTest
	@ValueSource(strings = { "deferred", "plain" })
	void retryEndsTheWaitForAScheduledTimeButNotForTheKey(String state) {
		holdKey(state, Ledgers.strict().with("retry.side-topic", "none"));
		Trip scheduled = schedule(3_600_000);

		retry(scheduled, WaitReason.SCHEDULE);

		assertThat(results()).containsExactly(1);
		assertRunsAfterTheBacklog(scheduled);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void recordWhoseMoveFailsWaitsForTheBacklog(boolean isRetried) {
		holdKey("deferred", Ledgers.strict());
		this.world.kafka.refuses = (topic) -> true;
		Trip scheduled = schedule(isRetried ? 3_600_000 : 8_000);

		if (isRetried) {
			retry(scheduled, WaitReason.MOVE);
		}
		this.world.run(10_000);

		assertRunsAfterTheBacklog(scheduled);
	}

	@Test
	void retryDoesNotRunARecordOnTheOwnerOfItsSchedulePartition() {
		holdKey("plain", Ledgers.strict());
		this.world.kafka.refuses = World.SIDE::equals;
		Trip scheduled = schedule(15_000);
		this.world.run(20_000);

		retry(scheduled, WaitReason.MOVE);

		assertThat(results()).containsExactly(OneTimeCommands.STILL_WAITS);
		this.world.kafka.refuses = (topic) -> false;
		assertRunsAfterTheBacklog(scheduled);
	}

	@Test
	void retryDuringAPauseLeavesAScheduledRecordItsTime() {
		start(new Setup().with("retry.side-topic", "none"));
		Trip scheduled = schedule(60_000);
		this.world.operator.pause("");

		retry(scheduled, WaitReason.SCHEDULE);
		this.world.operator.resume("");
		this.world.run(5_000);

		assertThat(results()).containsExactly(OneTimeCommands.STILL_WAITS);
		assertThat(scheduled.starts).isEmpty();
	}

	@Test
	void retryOfARecordThatWaitsForASlotSaysThatItHasNoEffect() {
		start(new Setup().with("dispatch.max-in-flight", 1));
		Trip second = this.world.send(2, (trip, number) -> trip.millis = 20_000).get(1);
		this.world.run(1_000);

		retry(second, WaitReason.SLOT);

		assertThat(results()).containsExactly(OneTimeCommands.STILL_WAITS);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		// The rules do not know that an operator ends a schedule.
		this.world.isWatched = false;
		this.world.run(2_000);
	}

	/** Only a part of the backlog fits into memory, unless the state is plain. */
	private void holdKey(String state, Setup setup) {
		start(switch (state) {
			case "deferred" -> setup.with("buffer.max-size", "200KB");
			case "dropped" -> setup.with("ledger.capacity", 1_000_000).with("buffer.partition.max-size", "200KB");
			default -> setup;
		});
		this.world.defersEarly = state.equals("deferred");
		this.backlog = this.world.send(100, (trip, number) -> {
			trip.key = "acct-7";
			trip.bytes = 5_000;
			trip.isPoison = number == 0;
		});
		this.world.run(5_000);
		assertThat(open().stream().anyMatch(Delivery::isInBacklog)).isEqualTo(state.equals("deferred"));
	}

	private Trip schedule(long inMillis) {
		Trip scheduled = this.world.send(1, (trip, number) -> {
			trip.key = "acct-7";
			trip.due = this.world.millis() + inMillis;
		}).get(0);
		this.world.run(5_000);
		return scheduled;
	}

	private void retry(Trip trip, WaitReason expected) {
		Delivery delivery = open().stream()
			.filter((each) -> ((each.polled().copiedFrom() != null) ? each.polled().copiedFrom().offset()
					: each.offset()) == trip.offset)
			.findAny()
			.orElseThrow();
		assertThat(delivery.waitsFor()).isEqualTo(expected);
		this.world.operator.command(Command.Action.RETRY, trip, delivery.toString());
		this.world.runUntil(10_000, () -> !results().isEmpty());
	}

	private List<Delivery> open() {
		List<Delivery> open = new ArrayList<>();
		this.world.instances.get(0).queue.records().forEach((records) -> records.forEach(open::add));
		return open;
	}

	private Collection<Integer> results() {
		return this.world.instances.get(0).commands.results().values();
	}

	private void assertRunsAfterTheBacklog(Trip scheduled) {
		this.backlog.get(0).isPoison = false;
		Ledgers.await(this.world, this.world.trips, 120_000);
		assertThat(this.world.started.indexOf(scheduled)).isEqualTo(this.world.started.size() - 1);
	}

}
