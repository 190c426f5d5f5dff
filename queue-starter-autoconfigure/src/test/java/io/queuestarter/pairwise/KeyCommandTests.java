package io.queuestarter.pairwise;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.FailingKeysCommand;
import io.queuestarter.internal.control.commands.FailingKeysPlan;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.control.commands.OneTimeCommands;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * An operator skips or dead-letters all records of a key. Its first record always fails,
 * and the others would succeed, so none of them may start.
 */
@Tag("simulation")
@ExtendWith(Quiet.class)
class KeyCommandTests {

	private World world;

	private List<Trip> account;

	@ParameterizedTest
	@CsvSource({ "true,plain", "false,plain", "true,batches", "false,batches", "true,paused", "false,paused",
			"true,running", "true,dropped", "false,dropped", "true,deferred", "false,deferred", "true,outage",
			"false,outage" })
	@Variant(of = "nextOwnerCarriesOutACommandForARecordThatItHasNotReadYet")
	void allRecordsEndInOrderAndLaterOnesRun(boolean skips, String state) {
		start(state);
		if (state.equals("paused")) {
			this.world.operator.pause("");
		}
		List<Trip> later = sendAccount(2);

		this.world.operator.endKey(skips, this.account);
		this.world.runUntil(120_000, this::isDone);

		assertThat(isDone()).isTrue();
		this.world.down.clear();
		this.world.operator.resume("");
		this.world.finish(60_000);
		assertEnded(skips);
		assertThat(later).allMatch((trip) -> trip.starts.size() >= 1 && trip.letter == null);
		this.world.run(12_000 + Operator.LEARN_MILLIS);
		assertThat(this.world.instances).allMatch((instance) -> instance.commands.keyCommands().inForce().isEmpty());
	}

	@ParameterizedTest
	@CsvSource({ "true,plain,crash", "false,plain,crash", "false,plain,leave", "false,deferred,crash",
			"false,deferred,leave" })
	void nextOwnerContinuesAndRunsNoCoveredRecord(boolean skips, String state, String how) {
		start(state);
		Instance owner = owner();

		this.world.operator.endKey(skips, this.account);
		this.world.run(skips ? 100 : 700);
		if (how.equals("crash")) {
			this.world.kill(owner);
		}
		else {
			this.world.leave(owner);
		}
		assertThat(this.world.kafka.lag()).isPositive();
		this.world.finish(180_000);

		assertEnded(skips);
	}

	@ParameterizedTest
	@ValueSource(strings = { "paused", "deferred" })
	void commandThatBeginsBehindTheFirstRecordIsRefusedInsteadOfWaiting(String state) {
		start(state);
		this.world.operator.pause("");

		this.world.operator.endKey(false, this.account.subList(2, 30));
		this.world.run(1_000);

		assertThat(owner().commands.results().values()).containsExactly(KeyCommands.NOT_FIRST);
		this.account.get(0).isPoison = false;
		this.world.operator.resume("");
		this.world.finish(60_000);
		assertThat(this.account).allMatch((trip) -> trip.letter == null);
	}

	@Test
	void resetRightAfterTheCommandRunsTheRecords() {
		start("plain");
		this.world.operator.endKey(false, this.account);
		this.world.finish(10_000);
		assertThat(owner().commands.keyCommands().inForce()).hasSize(1);
		this.account.get(0).isPoison = false;

		this.world.faults.resetToEarliest();
		this.world.run(20_000);

		assertThat(this.account).allMatch((trip) -> trip.successes == 1);
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(30);
		assertThat(owner().commands.keyCommands().inForce()).isEmpty();
	}

	@Test
	void skipReplacesAnOlderCommandForTheSameRecords() {
		start("plain");
		this.world.operator.endKey(false, this.account);
		this.world.run(300);
		List<Trip> rest = new ArrayList<>(this.account.stream().filter((trip) -> trip.letter == null).toList());
		rest.addAll(sendAccount(1));

		this.world.operator.endKey(true, rest);
		this.world.run(2_000);

		assertThat(this.world.kafka.lag()).isZero();
		assertThat(this.world.kafka.records("trips-dlq")).hasSizeLessThan(10);
	}

	@Test
	void cancelledCommandLetsTheRestRun() {
		start("plain");
		KeyCommand command = this.world.operator.endKey(false, this.account);
		this.world.run(1_000);

		this.world.operator.resume(command.target());
		this.world.finish(30_000);

		long letters = this.account.stream().takeWhile((trip) -> trip.letter != null).count();
		assertThat(letters).isBetween(1L, 29L);
		assertThat(this.account.stream().skip(letters))
			.allMatch((trip) -> trip.letter == null && trip.starts.size() == 1);
	}

	@Test
	void sameKeyInAnotherLaneOrPartitionAndRecordsWithoutKeyRun() {
		this.world = ordered().withLanes().start();
		this.world.isWatched = false;
		this.world.operator.pause("");
		List<Trip> all = this.world.send(12, (trip, number) -> {
			trip.partition = (number % 4 == 1) ? 1 : 0;
			trip.lane = (number % 4 == 2) ? "test" : "default";
			trip.key = (number % 4 == 0) ? null : "acct-7";
		});
		this.account = all.stream().filter((trip) -> all.indexOf(trip) % 4 == 3).toList();
		this.world.run(2_000);

		this.world.operator.endKey(true, this.account);
		this.world.operator.resume("");
		this.world.finish(30_000);

		assertThat(all).allMatch((trip) -> trip.starts.isEmpty() == this.account.contains(trip));
	}

	@Test
	void lettersThatAreMergedAtOnceRun() {
		start("plain");
		this.world.operator.endKey(false, this.account);
		this.world.runUntil(30_000, this::isDone);
		assertThat(owner().commands.keyCommands().inForce()).hasSize(1);

		this.world.merge(owner());
		this.world.finish(30_000);

		assertThat(this.account).allMatch((trip) -> trip.letter == null && !trip.starts.isEmpty());
	}

	@Test
	void retryOfARecordThatWaitsForItsKeySaysSo() {
		start("plain");

		this.world.operator.command(Command.Action.RETRY, this.account.get(1));

		assertThat(owner().commands.results().values()).containsExactly(OneTimeCommands.STILL_WAITS);
	}

	@ParameterizedTest
	@CsvSource({ "SKIP,deferred", "DEAD_LETTER,deferred", "RETRY,deferred", "SKIP,dropped", "DEAD_LETTER,dropped" })
	void nextOwnerCarriesOutACommandForARecordThatItHasNotReadYet(Command.Action action, String state) {
		start(state);
		Trip trip = this.account.get(state.equals("dropped") ? 99 : 0);
		Instance former = owner();
		Instance next = this.world.instances.get(1 - this.world.instances.indexOf(former));
		this.world.leave(former);
		for (int millis = 0; millis < 20_000 && next.queue.partitions()
			.stream()
			.noneMatch((view) -> view.partition().equals(trip.source())); millis++) {
			this.world.run(1);
		}

		this.world.operator.command(action, trip);
		this.world.run(10_000);

		assertThat(next.commands.results().values()).containsExactly(1);
		assertThat(trip.letter != null).isEqualTo(action == Command.Action.DEAD_LETTER);
	}

	@Tag("slow")
	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	@Variant(of = "nextOwnerContinuesAndRunsNoCoveredRecord")
	void sixtyActionsEndAndTheStoppedPartitionContinues(boolean skips) {
		this.world = ordered().on(2, 1).start();
		this.world.isWatched = false;
		this.world.run(5_000);
		List<Trip> all = this.world.send(36_000, (trip, number) -> {
			trip.isPoison = number % 2 == 0;
			trip.key = trip.isPoison ? "closed-" + (number / 2 % 120) : "open-" + number;
		});
		List<Trip> healthy = all.stream().filter((trip) -> !trip.isPoison).toList();
		this.world.run(60_000);
		assertThat(healthy).anyMatch((trip) -> trip.starts.isEmpty());
		this.account = all.stream().filter((trip) -> trip.key.matches("closed-[1-5]?\\d")).toList();

		this.account.stream()
			.collect(Collectors.groupingBy((trip) -> trip.key, TreeMap::new, Collectors.toList()))
			.values()
			.forEach((trips) -> this.world.operator.endKey(skips, trips));
		this.account.forEach((trip) -> trip.starts.clear());
		this.world.leave(owner());
		this.world.runUntil(300_000, () -> this.world.instances.get(0).commands.keyCommands().inForce().isEmpty());

		assertThat(owner().commands.keyCommands().inForce()).isEmpty();
		assertThat(healthy).allMatch((trip) -> trip.successes > 0);
		assertThat(this.account).allMatch((trip) -> trip.starts.isEmpty() && (trip.letter == null) == skips);
	}

	@Test
	void commandOutlastsAnyWaitForItsRecords() {
		start("plain");
		KeyCommand command = this.world.operator.endKey(false, this.account);
		this.world.operator.resume(command.target());

		this.world.operator.give(command.command(this.world.now().minus(Duration.ofDays(30)), "ann", "INC-7"));
		this.world.finish(60_000);

		assertThat(this.account).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void commandsForSingleKeysLeaveRoomForTheActionOnAllKeys() {
		this.world = ordered().on(1, 1).start();
		this.world.run(5_000);
		Commands commands = this.world.instances.get(0).commands;
		Instant now = this.world.now();
		String text = "a text that is too long to be stored in full";
		assertThatException().isThrownBy(() -> IntStream.range(0, 200)
			.forEach((key) -> commands
				.give(new KeyCommand(KeyOutcome.SKIP, new TopicPartition("trips", 0), key, 999, 999, 1, 1).command(now,
						text, key + text))))
			.withMessageContaining("Too many commands");

		commands.give(new FailingKeysCommand(KeyOutcome.DEAD_LETTER, new TopicPartition("trips", 0), now.toEpochMilli(),
				0, 60_000, now.toEpochMilli(), 300, 0, LongStream.range(0, 300).boxed().toList())
			.command(now, text, text));
		commands.give(new Command(Command.Action.DEAD_LETTER_KEY, FailingKeysPlan.TARGET, now, now.plusSeconds(60),
				text, "", Long.toString(now.toEpochMilli())));

		assertThat(commands.keyCommands().onFailingKeys()).hasSize(1);
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key").with("retry.max-attempts", 1_000).on(2, 2);
	}

	private void start(String state) {
		this.world = switch (state) {
			case "batches" -> ordered().withBatches(10).start();
			case "dropped" ->
				ordered().with("ledger.capacity", 1_000_000).with("buffer.partition.max-size", "200KB").start();
			default -> ordered().start();
		};
		this.world.isWatched = false;
		this.world.defersEarly = state.equals("deferred");
		this.world.run(5_000);
		this.account = this.world.send(state.equals("dropped") ? 100 : 30, (trip, number) -> {
			trip.partition = 0;
			trip.key = "acct-7";
			trip.bytes = state.equals("dropped") ? 5_000 : trip.bytes;
			trip.isPoison = number == 0 && !state.equals("running");
			trip.hangs = number == 0 && state.equals("running");
		});
		if (state.equals("outage")) {
			this.world.down.add("down");
		}
		this.world.send(100, (trip, number) -> {
			trip.partition = 0;
			trip.key = "other-" + number;
			trip.tenant = state.equals("outage") ? "down" : trip.tenant;
		});
		this.world.run(10_000);
		List<Delivery> held = new ArrayList<>();
		owner().queue.records().forEach((records) -> records.forEach(held::add));
		assertThat(held.stream().anyMatch((each) -> each.polled().isDropped())).isEqualTo(state.equals("dropped"));
		assertThat(held.stream().anyMatch(Delivery::isInBacklog)).isEqualTo(state.equals("deferred"));
		assertThat(owner().queue.figures().isPausedByOutage()).isEqualTo(state.equals("outage"));
		this.account.stream().skip(1).forEach((trip) -> trip.starts.clear());
	}

	private List<Trip> sendAccount(int count) {
		return this.world.send(count, (trip, number) -> {
			trip.partition = 0;
			trip.key = "acct-7";
		});
	}

	private Instance owner() {
		return this.world.instances.stream()
			.filter((instance) -> instance.queue.partitions()
				.stream()
				.anyMatch((view) -> view.partition().equals(this.account.get(0).source())))
			.findAny()
			.orElseThrow();
	}

	private boolean isDone() {
		return owner().commands.results().containsValue(KeyCommands.DONE);
	}

	private void assertEnded(boolean skips) {
		assertThat(this.account.stream().skip(1)).allMatch((trip) -> trip.starts.isEmpty());
		// A crash may repeat letters.
		assertThat(this.world.kafka.records("trips-dlq")
			.stream()
			.map((letter) -> this.world.tripOf(letter.value()))
			.distinct()).containsExactlyElementsOf(skips ? List.of() : this.account);
	}

}
