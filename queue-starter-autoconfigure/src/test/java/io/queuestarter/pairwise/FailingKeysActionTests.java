package io.queuestarter.pairwise;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.command.KeyActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.FailingKeysCommand;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.control.commands.UnconfirmedException;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** An operator skips or dead-letters all failing keys of a queue with one action. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FailingKeysActionTests {

	private static final String SKIP = "skip-failing-keys";

	private static final String DEAD_LETTER = "dead-letter-failing-keys";

	private final List<AuditEvent> audited = new ArrayList<>();

	private Runnable onAudit = () -> {
	};

	private World world;

	private List<Trip> failing;

	private List<Trip> healthy;

	@ParameterizedTest
	@CsvSource({ SKIP + ",1000,60000", DEAD_LETTER + ",1000,8000", DEAD_LETTER + ",20,1000" })
	@Variant(of = "actionFollowsItsPartitionsToOtherInstances")
	void allFailingKeysEndAndThePartitionsContinue(String action, int keys, int records) {
		start(keys, records, keys == 20);
		assertThat(this.healthy.stream().anyMatch((trip) -> trip.starts.isEmpty())).isEqualTo(records > 50_000);

		KeyPlan plan = plan(action);
		execute(action, plan);
		this.world.runUntil(120_000, () -> progress().done());
		this.world.run(15_000);

		assertThat(plan.keys()).isEqualTo(keys);
		assertThat(this.healthy).allMatch((trip) -> trip.successes == 1);
		assertThat(this.failing.stream().skip(keys)).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(this.failing).allMatch((trip) -> (trip.letter == null) == action.equals(SKIP));
		assertThat(progress().done()).isTrue();
		assertThat(progress().ended()).isEqualTo(this.failing.size());
		assertThat(progress().atLeast()).isFalse();
		assertThat(this.world.kafka.lag()).isZero();
		assertThat(this.audited).singleElement()
			.satisfies((event) -> assertThat(event.getData()).containsEntry("keys", keys));
		this.world.run(90_000);
		assertThat(progress()).isNull();
	}

	@Test
	void sparesKeysThatFailedOrRecoveredAfterThePlanAndLaterRecords() {
		start(4, 80, false);
		KeyPlan plan = plan(SKIP);
		List<Trip> recovered = this.failing.stream().filter((trip) -> trip.key.equals("closed-0")).toList();
		recovered.get(0).isPoison = false;
		List<Trip> later = this.world.send(2, (trip, number) -> {
			trip.partition = 1;
			trip.key = (number == 0) ? "closed-1" : "new";
			trip.isPoison = number == 1;
		});
		this.world.operator.command(Command.Action.RETRY, recovered.get(0));
		this.world.run(10_000);

		assertThat((CommandResult) execute(SKIP, plan).getBody())
			.extracting(CommandResult::carriedOut, CommandResult::actionId, CommandResult::ended,
					CommandResult::atLeast)
			.containsExactly(true, progress().id(), 30L, false);
		this.world.run(2_000);

		assertThat(later.get(0).successes).isOne();
		later.get(1).isPoison = false;
		recovered.forEach((trip) -> trip.isPoison = false);
		this.world.run(120_000);
		assertThat(later.get(1).successes).isOne();
		assertThat(recovered).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@Cases(value = { "leave,false,false", "kill,true,true", "restart,true,false" },
			variants = { "leave,true,false", "kill,true,false", "restart,false,true" })
	void actionFollowsItsPartitionsToOtherInstances(String how, boolean hasBegun, boolean isDeferred) {
		start(4, 2_000, isDeferred);
		KeyPlan plan = plan(DEAD_LETTER);
		// Whoever runs a record now would not notice that its key was failing.
		this.failing.stream().skip(4).forEach((trip) -> trip.isPoison = false);
		if (hasBegun) {
			assertThat(execute(DEAD_LETTER, plan).getStatus()).isEqualTo(202);
		}
		switch (how) {
			case "leave" -> this.world.leave(this.world.instances.get(1));
			case "kill" -> this.world.kill(this.world.instances.get(1));
			default -> this.world.faults.restart(this.world.offsetReset, () -> {
			});
		}
		if (!hasBegun) {
			this.world.run(10_000);
			execute(DEAD_LETTER, plan);
		}
		this.world.runUntil(180_000, () -> progress() != null && progress().done());

		KeyAction action = progress();
		assertThat(action).isEqualTo(new KeyAction(action.id(), "failing-keys", false, "ann", "INC-7", true, false, 4,
				4, action.ended(), hasBegun, null));
		assertThat(action.ended()).isBetween(hasBegun ? 1L : 1_000L, 1_000L);
		assertThat(this.failing).allMatch((trip) -> trip.letter != null && trip.successes == 0);
		assertThat(this.healthy).allMatch((trip) -> trip.letter == null && trip.successes > 0);
		assertThat(execute(DEAD_LETTER, plan).getStatus()).isEqualTo(404);
	}

	@Test
	void actionIsDoneOnlyWhenItsResultIsCommitted() {
		this.world = new Setup().with("ordering", "key")
			.with("ledger.commit-interval", "5s")
			.withReports()
			.on(1, 1)
			.start();
		this.world.isWatched = false;
		this.failing = this.world.send(6, (trip, number) -> {
			trip.key = "closed-" + number % 2;
			trip.isPoison = true;
		});
		this.world.run(20_000);

		assertThat(execute(SKIP, plan(SKIP)).getStatus()).isEqualTo(200);

		assertThat(this.world.kafka.lag()).isZero();
	}

	@Test
	void actionIsShownAsPartlyDoneIfTheOffsetsAreResetMeanwhile() {
		start(2, 4_000, false);
		execute(DEAD_LETTER, plan(DEAD_LETTER));
		this.failing.forEach((trip) -> trip.isPoison = false);

		this.world.faults.resetToEarliest();
		this.world.run(120_000);

		String advice = progress().advice();
		assertThat(advice).contains("remaining records run", "repeat the action with a new plan");
		assertThat(progress()).isEqualTo(new KeyAction(progress().id(), "failing-keys", false, "ann", "INC-7", false,
				false, 2, 0, null, false, advice));
		assertThat(this.failing).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "actionEndsAlthoughTheLastOffsetHasNoRecord")
	void onlyTheFirstOwnerKnowsAKeyWhoseFailingRecordIsDeleted(boolean isFirstOwner) {
		start(2, 1_600, false);
		KeyPlan plan = plan(DEAD_LETTER);
		this.failing.stream().skip(2).forEach((trip) -> trip.isPoison = false);
		this.world.kafka.removed.add(this.world.kafka.records(World.TOPIC)
			.stream()
			.filter((record) -> record.partition() == 0 && record.offset() == 0)
			.findAny()
			.orElseThrow());

		execute(DEAD_LETTER, plan);
		if (!isFirstOwner) {
			this.world.faults.restart(this.world.offsetReset, () -> {
			});
		}
		this.world.run(90_000);

		assertThat(progress().finishedKeys()).isEqualTo(isFirstOwner ? 2 : 1);
		assertThat(progress().done()).isEqualTo(isFirstOwner);
		assertThat(progress().running()).isFalse();
	}

	@Test
	void keysThatDoNotFitIntoTheStoreAreLeftForTheNextPlan() {
		this.world = new Setup().with("ordering", "key").withReports().on(1, 1).start();
		this.world.run(5_000);
		Commands commands = this.world.instances.get(0).commands;
		Instant now = this.world.now();
		Random random = new Random(1);
		List<Command> parts = IntStream.range(0, 30)
			.mapToObj((number) -> new FailingKeysCommand(KeyOutcome.SKIP, new TopicPartition("trips", 0),
					now.toEpochMilli(), number, 99_999, now.toEpochMilli(), 300, 0,
					random.longs(0, 3_000).distinct().limit(300).sorted().boxed().toList())
				.command(now, "ann", "INC-7"))
			.toList();

		assertThatExceptionOfType(UnconfirmedException.class).isThrownBy(() -> commands.replace(List.of(), parts))
			.withMessageContainingAll("of the 30 parts of the command are stored", "Too many commands");

		commands.refresh();
		List<Command> stored = commands.keyCommands().onFailingKeys();
		assertThat(stored).hasSizeGreaterThanOrEqualTo(10).hasSameElementsAs(parts.subList(0, stored.size()));
		this.world.operator.pause("");
	}

	@Test
	void cancelledActionLetsTheRestRunAndASecondOneIsRefusedMeanwhile() {
		start(2, 4_000, false);
		KeyPlan skip = plan(SKIP);
		assertThat(execute(DEAD_LETTER, plan(DEAD_LETTER)).getStatus()).isEqualTo(202);
		assertThat(progress().running()).isTrue();
		assertThat(execute(SKIP, skip).getStatus()).isEqualTo(409);

		this.failing.forEach((trip) -> trip.isPoison = false);
		act("cancel-key", "failing-keys", null);
		this.world.finish(300_000);

		assertThat(this.failing).anyMatch((trip) -> trip.successes == 1)
			.allMatch((trip) -> (trip.letter != null) != (trip.successes == 1));
	}

	@Test
	@Variant(of = "secondActionDoesNotReviveOneThatWasCancelledAfterItsPlan")
	void secondActionTakesOverIfKeysThatWereUnreadStopThePartitionAgain() {
		this.world = new Setup().with("ordering", "key").withReports().on(1, 1).start();
		this.world.isWatched = false;
		this.world.run(5_000);
		List<Trip> all = this.world.send(70_000, (trip, number) -> {
			trip.isPoison = number % 2 == 0;
			trip.key = trip.isPoison ? "closed-" + (number / 2 % ((number < 30_000) ? 120 : 240)) : "open-" + number;
		});
		this.world.run(40_000);
		KeyPlan first = plan(SKIP);
		KeyPlan outdated = plan(SKIP);
		assertThat(first.keys()).isEqualTo(120);
		execute(SKIP, first);
		this.world.run(40_000);
		assertThat(progress().running()).isTrue();
		assertThat(progress().advice()).contains("Repeat the action");
		assertThat(execute(SKIP, outdated).getStatus()).isEqualTo(409);

		KeyPlan second = plan(SKIP);
		execute(SKIP, second);
		this.world.runUntil(60_000, () -> progress().done());
		this.world.run(15_000);

		assertThat(second.keys()).isEqualTo(240);
		assertThat(progress().done()).isTrue();
		assertThat(this.world.kafka.lag()).isZero();
		assertThat(all.stream().filter((trip) -> trip.isPoison && !trip.starts.isEmpty())).hasSize(240);
	}

	@Test
	void secondActionDoesNotReviveOneThatWasCancelledAfterItsPlan() {
		start(2, 4_000, false);
		execute(DEAD_LETTER, plan(DEAD_LETTER));
		KeyPlan second = plan(DEAD_LETTER);
		this.world.operator.pause("");
		act("cancel-key", "failing-keys", null);
		this.world.run(5_000);
		int letters = this.world.kafka.records("trips-dlq").size();

		execute(DEAD_LETTER, second);
		this.world.run(20_000);

		assertThat(second.keys()).isEqualTo(2);
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(letters);
	}

	@Test
	@Variant(of = "actionEndsAlthoughTheLastOffsetHasNoRecord")
	void actionOnOneKeySaysWhyItWaitsAndEndsAfterTheActionOnAll() {
		start(1_000, 60_000, false);
		KeyCommand single = this.world.operator.endKey(true,
				this.failing.stream().filter((trip) -> trip.key.equals("closed-0")).toList());
		this.world.run(30_000);
		Instance instance = this.world.instances.get(0);
		KeyAction waiting = KeyAction.of(instance.commands.keyCommands().inForce().get(0),
				instance.reports.of(instance.queue));
		assertThat(waiting.target()).isEqualTo(single.range());
		assertThat(waiting.advice()).contains("not read yet", SKIP);

		execute(SKIP, plan(SKIP));
		this.world.run(45_000);

		assertThat(instance.commands.keyCommands().inForce()).isEmpty();
		assertThat(this.failing.stream().skip(1_000)).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(this.world.kafka.lag()).isZero();
	}

	/**
	 * The other 940 keys fill the commit, so nothing but the commands can say that the
	 * unread records of these keys must not run.
	 */
	@Test
	@Variant(of = "actionEndsAlthoughTheLastOffsetHasNoRecord")
	void sixtyActionsStayInForceWhileOtherKeysStopThePartition() {
		this.world = new Setup().with("ordering", "key").withReports().on(1, 1).start();
		this.world.isWatched = false;
		this.world.run(5_000);
		List<Trip> all = this.world.send(36_000, (trip, number) -> {
			trip.isPoison = number % 2 == 0;
			trip.key = trip.isPoison ? "closed-" + (number / 2 % 1_000) : "open-" + number;
		});
		this.world.run(60_000);
		IntStream.range(0, 60)
			.mapToObj((key) -> "closed-" + key)
			.forEach((key) -> this.world.operator.endKey(true,
					all.stream().filter((trip) -> trip.key.equals(key)).toList()));
		this.world.run(30_000);
		KeyCommands commands = this.world.instances.get(0).commands.keyCommands();
		assertThat(commands.inForce()).hasSize(60);

		execute(SKIP, plan(SKIP));
		this.world.run(45_000);

		assertThat(commands.inForce()).isEmpty();
		assertThat(all.stream().filter((trip) -> trip.isPoison && !trip.starts.isEmpty())).hasSize(1_000);
		assertThat(this.world.kafka.lag()).isZero();
	}

	@Test
	void findingOfAPauseForFailingKeysNamesAnActionThatEndsThem() {
		this.world = new Setup().with("ordering", "key").with("retry.max-attempts", 3).withReports().on(1, 1).start();
		this.world.isWatched = false;
		this.failing = this.world.send(36, (trip, number) -> {
			trip.key = "closed-" + number % 12;
			trip.isPoison = true;
		});
		this.world.run(30_000);
		Instance instance = this.world.instances.get(0);
		assertThat(instance.reports.of(instance.queue).fresh().get(0).status().findings())
			.anyMatch((finding) -> finding.kind() == Finding.Kind.KEYS_FAILING
					&& finding.text().endsWith(DEAD_LETTER + " or " + SKIP));

		execute(DEAD_LETTER, plan(DEAD_LETTER));
		this.world.finish(30_000);

		assertThat(this.failing).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void resetAfterThePlanLetsTheRecordsRun() {
		start(4, 80, false);
		KeyPlan plan = plan(SKIP);
		this.world.faults.resetToEarliest();
		this.world.run(30_000);

		execute(SKIP, plan);
		this.failing.forEach((trip) -> trip.isPoison = false);
		this.world.run(120_000);

		assertThat(this.failing).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void actionEndsAlthoughTheLastOffsetHasNoRecord() {
		this.world = new Setup().with("ordering", "key").withReports().on(1, 1).start();
		this.world.isWatched = false;
		this.world.run(5_000);
		// The last offset is left out of polls, as a transaction's marker is.
		this.world.kafka.onAppend = (record) -> {
			if (record.topic().equals(World.TOPIC) && record.offset() == 2) {
				this.world.kafka.removed.add(record);
			}
		};
		List<Trip> all = this.world.send(3, (trip, number) -> {
			trip.key = "key-" + number;
			trip.isPoison = number == 0;
			trip.millis = (number == 1) ? 300_000 : 0;
			trip.extendsTimeout = number == 1;
		});
		this.world.run(10_000);

		execute(SKIP, plan(SKIP));
		this.world.run(20_000);

		assertThat(all.get(2).starts).isEmpty();
		assertThat(progress().finishedKeys()).isOne();
	}

	@Test
	void otherInstanceDoesNotShowTheLastActionAsDoneOnceTheNextIsStored() {
		start(2, 20, false);
		assertThat(execute(SKIP, plan(SKIP)).getStatus()).isEqualTo(200);
		this.world.send(2, (trip, number) -> trip.isPoison = true);
		this.world.run(20_000);
		KeyPlan next = plan(SKIP);
		Instance other = this.world.instances.get(1);
		List<KeyAction> shown = new ArrayList<>();
		this.onAudit = () -> shown.addAll(keysOn(other).actions());

		execute(SKIP, next);

		assertThat(shown).singleElement().matches(KeyAction::running);
	}

	@Test
	void hintForADamagedPlanAsksForNoTarget() {
		start(2, 20, false);

		WebEndpointResponse<?> answer = act(SKIP, null, plan(SKIP).planId().substring(0, 50));

		assertThat(answer.getStatus()).isEqualTo(404);
		assertThat(((Problem) answer.getBody()).hint()).contains("without planId").doesNotContain("target");
	}

	/** Every second record belongs to a failing key. */
	private void start(int keys, int records, boolean defersEarly) {
		this.world = new Setup().with("ordering", "key").withReports().on(2, 2).start();
		this.world.isWatched = false;
		this.world.defersEarly = defersEarly;
		this.world.run(5_000);
		List<Trip> all = this.world.send(records, (trip, number) -> {
			trip.partition = number / 2 % 2;
			trip.isPoison = number % 2 == 0;
			trip.key = trip.isPoison ? "closed-" + (number / 2 % keys) : "open-" + number;
		});
		this.failing = all.stream().filter((trip) -> trip.isPoison).toList();
		this.healthy = all.stream().filter((trip) -> !trip.isPoison).toList();
		this.world.run(60_000);
	}

	private KeyPlan plan(String action) {
		return ((CommandResult) act(action, null, null).getBody()).plan();
	}

	private WebEndpointResponse<?> execute(String action, KeyPlan plan) {
		if (action.equals(DEAD_LETTER)) {
			this.failing.forEach((trip) -> trip.command = Command.Action.DEAD_LETTER);
		}
		return act(action, null, plan.planId());
	}

	private WebEndpointResponse<?> act(String action, String target, String planId) {
		Instance instance = this.world.instances.get(0);
		QueueAudit audit = new QueueAudit((event) -> {
			this.audited.add(((AuditApplicationEvent) event).getAuditEvent());
			this.onAudit.run();
		});
		return this.world.operator.request(instance, () -> {
			try {
				return new KeyActions(audit, instance.reports, null).execute(instance.queue, action, planId,
						new QueueCommands.Request(target, null, "INC-7", "ann"), null);
			}
			catch (ProblemException ex) {
				return ex.getProblem().response();
			}
		});
	}

	private static KeyList keysOn(Instance instance) {
		Queue queue = instance.queue;
		ContentView hidden = new ContentView(queue.id(), false, List.of(), 100, new ContentReader(queue));
		return KeyList.of(queue, new GroupContents(queue, instance.reports.of(queue), hidden, null, null));
	}

	private KeyAction progress() {
		Instance instance = this.world.instances.get(0);
		return KeyAction.ofFailingKeys(instance.commands.keyCommands().onFailingKeys(),
				instance.reports.of(instance.queue));
	}

}
