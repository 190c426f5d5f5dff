package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.OneTimeCommands;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionRevoker;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The first of three records of a key has a call that ignores its interrupt. The rule
 * {@link RunningCalls} watches all tests in which no operator frees the key.
 */
@ExtendWith(Quiet.class)
class StuckCallTests {

	private static final long MINUTE = 60_000;

	private World world;

	private List<Trip> account;

	@Test
	void keyWaitsForItsCallWhileOtherKeysGetTheSlot() {
		start(ordered().with("dispatch.max-in-flight", 1), MINUTE);
		Trip other = sendOthers(1).get(0);

		this.world.run(50_000);

		assertThat(other.isFinished()).isTrue();
		assertWaitsForTheCall(this.account.get(0));
		this.world.finish(MINUTE);
		assertThat(startsOfAccount()).containsExactly(0, 0, 1, 2);
	}

	@Test
	void keyWaitsAlthoughItsRecordIsADeadLetter() {
		start(limitedTo(1), MINUTE);

		this.world.run(50_000);

		assertThat(this.account.get(0).letter).isNotNull();
		assertWaitsForTheCall(this.account.get(1));
		this.world.finish(MINUTE);
		assertThat(startsOfAccount()).containsExactly(0, 1, 2);
	}

	@ParameterizedTest
	@Variant(of = "keyWaitsForItsCallWhileOtherKeysGetTheSlot")
	@ValueSource(strings = { "partition", "batches", "lanes", "no leak", "max-age", "merge", "scheduled" })
	void keyWaitsWithOtherFeatures(String feature) {
		start(switch (feature) {
			case "partition" -> ordered().with("ordering", "partition");
			case "batches" -> ordered().withBatches(10);
			case "lanes" -> ordered().withLanes();
			case "no leak" -> ordered().with("dispatch.max-leaked", 0);
			case "max-age" -> ordered().with("max-age", "20s");
			default -> limitedTo(1);
		}, MINUTE);
		this.world.run(45_000);
		if (feature.equals("merge")) {
			this.world.merge(owner(), true);
		}
		this.world.send(1, (trip, number) -> {
			trip.key = "acct-7";
			trip.due = feature.equals("scheduled") ? this.world.millis() + 2_000 : 0;
		});
		int starts = this.world.started.size();
		this.world.run(10_000);

		assertThat(this.world.started).hasSize(starts);
		assertThat(unfinished()).anyMatch((delivery) -> delivery.waitsFor() == WaitReason.CALL);
		this.world.finish(MINUTE);
	}

	@Test
	void unorderedQueueRetriesBesideTheCall() {
		start(new Setup(), MINUTE);

		this.world.run(40_000);

		assertThat(this.account).allMatch((trip) -> trip.successes == 1);
		this.world.finish(MINUTE);
	}

	@ParameterizedTest
	@CsvSource({ "1, 0, 1", "1000, 0, 0", "1, 1, 1" })
	void skipFreesTheKey(int attempts, int skipped, int maxLeaked) {
		start(limitedTo(attempts).with("dispatch.max-leaked", maxLeaked), MINUTE);
		this.world.isWatched = false;
		this.world.run(40_000);

		this.world.operator.command(Command.Action.SKIP, this.account.get(skipped));
		this.world.run(2_000);

		assertThat(owner().commands.results().values()).containsExactly(1);
		assertThat(startsOfAccount()).isEqualTo((skipped == 0) ? List.of(0, 1, 2) : List.of(0, 2));
		this.world.run(MINUTE);
	}

	@Test
	void skipOfTheWholeKeyFreesIt() {
		start(limitedTo(1), MINUTE);
		this.world.isWatched = false;
		this.world.run(40_000);
		Trip later = this.world.send(1, (trip, number) -> trip.key = "acct-7").get(0);

		this.world.operator.endKey(true, this.account.subList(1, 3));
		this.world.run(3_000);

		assertThat(later.isFinished()).isTrue();
		this.world.finish(MINUTE);
	}

	@ParameterizedTest
	@CsvSource({ "RETRY, 0, " + OneTimeCommands.STILL_WAITS, "DEAD_LETTER, 0, 1", "SKIP, 2, 1" })
	void otherCommandsLeaveTheKeyHeld(Command.Action action, int record, int result) {
		start(ordered(), MINUTE);
		this.world.isWatched = false;
		this.world.run(40_000);

		this.world.operator.command(action, this.account.get(record));
		this.world.run(5_000);

		assertThat(owner().commands.results().values()).containsExactly(result);
		assertThat(startsOfAccount()).containsExactly(0);
		this.world.run(MINUTE);
	}

	@Test
	void findingNamesTheCallUntilItReturns() {
		start(ordered().withReports(), MINUTE);
		this.world.isWatched = false;

		this.world.run(58_000);
		assertThat(stuckFindings()).singleElement()
			.asString()
			.contains("1 key waits", "ignores its interrupt", "trips-0@0", "skip");
		this.world.run(40_000);

		assertThat(stuckFindings()).isEmpty();
	}

	@Test
	@Variant(of = "findingNamesTheCallUntilItReturns")
	void findingNamesAMissingAcknowledgmentInsteadOfAnInterrupt() {
		this.world = ordered().withReports().start();
		this.world.isWatched = false;
		this.world.run(1_000);
		this.account = this.world.send(1, (trip, number) -> {
			trip.key = "acct-7";
			trip.hangs = true;
		});
		this.world.run(5_000);
		unfinished().get(0).attempt().hold().awaitAcknowledgment();

		this.world.run(55_000);

		assertThat(stuckFindings()).singleElement()
			.asString()
			.contains("1 key waits", "acknowledgment", "nack", "trips-0@0", "skip")
			.doesNotContain("interrupt");
	}

	@ParameterizedTest
	@Variant(of = "keyWaitsAlthoughItsRecordIsADeadLetter")
	@ValueSource(ints = { 1, 1_000 })
	void otherKeysRunWhenTheWindowFillsBehindTheKey(int attempts) {
		start(limitedTo(attempts), 5 * MINUTE);
		this.world.isWatched = false;
		this.world.run(40_000);

		List<Trip> sent = this.world.send(60_000,
				(trip, number) -> trip.key = (number % 2 == 0) ? "acct-7" : "other-" + number);
		this.world.run(MINUTE);

		assertThat(sent.stream().filter(Trip::isFinished).count()).isEqualTo(30_000);
		assertThat(this.account.get(1).starts).isEmpty();
		this.world.finish(5 * MINUTE);
	}

	/** Twenty calls time out in the pause, so their records are among its trials. */
	@Test
	@Variant(of = "keyWaitsForItsCallWhileOtherKeysGetTheSlot")
	void outagePauseEndsWhileRecordsWaitForTheirCalls() {
		start(ordered(), 3 * MINUTE);
		this.world.isWatched = false;
		this.world.send(20, (trip, number) -> {
			trip.key = "stuck-" + number;
			trip.blockMillis = 3 * MINUTE;
		});
		this.world.run(1_000);
		this.world.down.add("a");
		List<Trip> others = sendOthers(30);
		this.world.run(40_000);
		assertThat(owner().queue.figures().isPausedByOutage()).isTrue();

		this.world.down.clear();
		this.world.run(20_000);

		assertThat(others).allMatch(Trip::isFinished);
		this.world.finish(3 * MINUTE);
	}

	@ParameterizedTest
	@CsvSource({ "joins, 27000, 1000", "joins, 60000, 40000", "leaves, 27000, 1000" })
	void partitionIsKeptUntilTheCallReturns(String event, long callMillis, long eventMillis) {
		start(ordered().on(event.equals("joins") ? 1 : 2, 2), callMillis, 2);
		this.world.run(eventMillis);

		try (LogLines log = LogLines.of(PartitionRevoker.class.getName(), Level.WARN)) {
			if (event.equals("joins")) {
				this.world.join();
			}
			else {
				this.world.leave(owner());
			}
			this.world.finish(2 * MINUTE);

			assertThat(log.texts(Level.WARN)).anyMatch((line) -> line.matches(".* keeps .* calls for \\[trips-.@0].*"));
		}
		assertThat(startsOfAccount()).containsExactly(0, 0, 1, 2);
		assertThat(this.world.instances).allMatch((instance) -> instance.consumers == 1);
	}

	@Test
	void skipThatEndsTheWaitOfAKeptPartitionIsAudited() {
		start(ordered().withReports().on(2, 1), 4 * MINUTE);
		this.world.isWatched = false;
		this.world.run(1_000);
		Instance former = owner();
		List<Object> audited = new ArrayList<>();
		List<WebEndpointResponse<?>> answers = new ArrayList<>();
		QueueCommands endpoint = new QueueCommands(new QueueAudit(audited::add), new GroupCommands(former.reports));
		// The consumer waits inside of a step of the world.
		this.world.later(45_000, () -> answers.add(this.world.operator.request(former, () -> endpoint
			.execute(former.queue, "skip", new QueueCommands.Request("trips-0@0", null, "INC-7", "ann")))));
		this.account.get(0).command = Command.Action.SKIP;

		this.world.leave(former);
		this.world.run(MINUTE);

		assertThat(answers).singleElement()
			.satisfies((answer) -> assertThat(answer.getStatus()).as("%s", answer.getBody()).isIn(200, 202));
		assertThat(audited).hasSize(1);
	}

	@Test
	void partitionIsGivenUpBeforeTheGroupRemovesItsOwner() {
		start(ordered().on(2, 2), 6 * MINUTE);
		this.world.isWatched = false;
		this.world.run(1_000);
		long start = this.world.millis();

		try (LogLines log = LogLines.of(PartitionRevoker.class.getName(), Level.ERROR)) {
			this.world.leave(owner());

			assertThat(log.texts(Level.ERROR)).filteredOn((line) -> line.contains("[trips-0@0] still run")).hasSize(1);
		}
		assertThat(this.world.millis() - start).isBetween(270_000L, 271_000L);
		assertThat(this.world.kafka.lag()).isEqualTo(3);
		this.world.finish(2 * MINUTE);
	}

	/** The call's deadline is after 30 s. */
	@ParameterizedTest
	@CsvSource({ "130000, 170000", "400000, 0" })
	void waitForACallCountsFromItsDeadline(long ageMillis, long waitMillis) {
		start(ordered().on(2, 2), 10 * MINUTE);
		this.world.isWatched = false;
		this.world.run(ageMillis);
		long start = this.world.millis();

		try (LogLines log = LogLines.of(PartitionRevoker.class.getName(), Level.ERROR)) {
			this.world.leave(owner());

			assertThat(log.texts(Level.ERROR)).anyMatch((line) -> line.contains("[trips-0@0] still run"));
		}
		assertThat(this.world.millis() - start).isBetween(waitMillis, waitMillis + 1_000);
		this.world.finish(10 * MINUTE);
	}

	@ParameterizedTest
	@ValueSource(strings = { "closed", "skipped", "unordered" })
	void stopDoesNotWaitForTheCallIfThatIsOfNoUse(String reason) {
		start(reason.equals("unordered") ? new Setup() : ordered(), MINUTE);
		this.world.isWatched = false;
		this.world.run(36_000);
		Instance owner = owner();
		this.world.blockedWorkers.schedule(() -> {
			if (reason.equals("closed")) {
				owner.queue.close();
			}
			else {
				this.world.operator.command(Command.Action.SKIP, this.account.get(0));
			}
		}, 3, TimeUnit.SECONDS);

		this.world.leave(owner);

		assertThat(this.world.millis()).isLessThan(42_000);
		this.world.run(MINUTE);
	}

	@Test
	void keyStaysHeldWhenItsLostPartitionReturns() {
		start(ordered(), MINUTE);
		this.world.run(1_000);

		this.world.cutOff(owner(), 5_000);
		this.world.run(5_000);
		this.world.reconnect(this.world.instances.get(0));
		this.world.run(30_000);

		assertWaitsForTheCall(this.account.get(0));
		this.world.finish(MINUTE);
		assertThat(startsOfAccount()).containsExactly(0, 0, 1, 2);
	}

	/** Timeouts end after so many attempts. */
	private static Setup limitedTo(int attempts) {
		return ordered().with("retry.max-attempts", attempts).with("retry.give-up-after", "0s");
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key");
	}

	private void start(Setup setup, long callMillis) {
		start(setup, callMillis, 1);
	}

	/** The key exists in each of the first partitions, so that one of them moves. */
	private void start(Setup setup, long callMillis, int partitions) {
		this.world = setup.start();
		this.world.run(1_000);
		for (int partition = partitions - 1; partition >= 0; partition--) {
			int chosen = partition;
			this.account = this.world.send(3, (trip, number) -> {
				trip.partition = chosen;
				trip.key = "acct-7";
				trip.blockMillis = (number == 0) ? callMillis : 0;
			});
		}
	}

	private List<Trip> sendOthers(int count) {
		return this.world.send(count, (trip, number) -> trip.key = "other-" + number);
	}

	private Instance owner() {
		return this.world.instances.stream()
			.filter((instance) -> instance.member == this.world.kafka.owners.get(this.account.get(0).source()))
			.findAny()
			.orElseThrow();
	}

	private List<Integer> startsOfAccount() {
		return this.world.started.stream().map(this.account::indexOf).filter((index) -> index >= 0).toList();
	}

	private List<Delivery> unfinished() {
		List<Delivery> all = new ArrayList<>();
		owner().queue.records().forEach((records) -> records.forEach(all::add));
		return all;
	}

	private void assertWaitsForTheCall(Trip first) {
		assertThat(startsOfAccount()).containsExactly(0);
		assertThat(unfinished()).allSatisfy((delivery) -> assertThat(delivery.waitsFor())
			.isEqualTo((delivery.offset() == first.offset) ? WaitReason.CALL : WaitReason.KEY));
	}

	private List<Finding> stuckFindings() {
		return owner().doctor.findings(owner().queue)
			.stream()
			.filter((finding) -> finding.kind() == Finding.Kind.HANDLERS_STUCK)
			.toList();
	}

}
