package io.queuestarter.pairwise;

import java.util.List;
import java.util.Random;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.command.KeyActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The action on all failing keys meets faults, and ends no record that should run. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FailingKeysFaultTests {

	private static final String SKIP = "skip-failing-keys";

	private static final String DEAD_LETTER = "dead-letter-failing-keys";

	private World world;

	/** The copied records have their old timestamps, so only the topic's id differs. */
	@ParameterizedTest
	@Cases(value = { "false, false", "true, false" }, variants = { "false, true", "true, true" })
	void recordsThatAreCopiedIntoARecreatedTopicRun(boolean isExecuted, boolean isStopped) {
		start(ordered());
		sendFailing(20);
		KeyPlan plan = plan(SKIP);
		if (isExecuted) {
			act(0, SKIP, plan.planId());
		}
		if (isStopped) {
			this.world.faults.restart(this.world.offsetReset, this::recreateTopic);
		}
		else {
			recreateTopic();
		}
		List<Trip> copies = sendCopies();
		if (!isExecuted) {
			this.world.run(isStopped ? 3_000 : 1_000);
			assertThat(act(0, SKIP, plan.planId()).getStatus()).isEqualTo(404);
		}
		this.world.run(120_000);

		assertThat(copies).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	@Variant(of = "recordsThatAreCopiedIntoARecreatedTopicRun")
	void actionOnOneKeySparesTheRecordsOfARecreatedTopic() {
		start(ordered());
		this.world.operator.endKey(true,
				sendFailing(20).stream().filter((trip) -> trip.key.equals("closed-0")).toList());
		this.world.run(600);

		recreateTopic();
		List<Trip> copies = sendCopies();
		this.world.run(120_000);

		assertThat(copies).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void planForOneKeyIsRefusedInARecreatedTopic() {
		start(ordered());
		sendFailing(10);
		KeyPlan plan = ((CommandResult) act(0, "skip-key", "trips-0@0", null).getBody()).plan();
		recreateTopic();

		WebEndpointResponse<?> answer = act(0, "skip-key", plan.planId());

		assertThat(((Problem) answer.getBody()).detail()).contains("topic of this plan was deleted");
	}

	@Test
	void planIsRefusedIfTheOwnerHasAnsweredWithRecordsOfADeletedTopic() {
		start(ordered());
		sendFailing(4);
		// The new log is longer, so the owner does not notice the change by its position.
		recreateTopic();
		List<Trip> copies = sendCopies();
		KeyPlan plan = plan(SKIP);
		assertThat(plan.keys()).isEqualTo(2);

		assertThat(act(0, SKIP, plan.planId()).getStatus()).isEqualTo(404);
		this.world.run(120_000);

		assertThat(copies).allMatch((trip) -> trip.successes > 0);
	}

	@Test
	void actionEndsTheKeysThatFailInARecreatedTopic() {
		start(ordered());
		sendFailing(20);
		recreateTopic();
		sendFailing(10);

		assertThat(act(0, SKIP, plan(SKIP).planId()).getStatus()).isEqualTo(200);

		assertThat(this.world.kafka.lag()).isZero();
	}

	@Test
	void resetEndsTheActionAlsoIfTheQueueIsNoLongerOrdered() {
		start(ordered());
		List<Trip> all = sendFailing(20);
		act(0, SKIP, plan(SKIP).planId());
		all.forEach((trip) -> trip.isPoison = false);

		this.world.deploy(new Setup().withReports());
		this.world.faults.resetToEarliest();
		this.world.run(60_000);

		assertThat(all).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@Cases(value = "14", variants = { "35", "150" })
	void scatteredKeysFitIntoASmallStore(int distance) {
		this.world = ordered().start();
		this.world.kafka.metadataLimit = 1_024;
		this.world.isWatched = false;
		this.world.run(5_000);
		Random random = new Random(1);
		this.world.send(300 * distance, (trip, number) -> {
			trip.key = "key-" + number;
			trip.isPoison = random.nextInt(distance) == 0;
		});
		this.world.run(30_000);
		KeyPlan plan = plan(SKIP);

		act(0, SKIP, plan.planId());
		this.world.run(30_000);

		assertThat(progress().finishedKeys()).isEqualTo(plan.keys());
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	void recordsWithoutAKeyEndOnlyInTheLaneInWhichTheyFail(boolean restarts) {
		start(ordered().withLanes());
		List<Trip> all = this.world.send(20, (trip, number) -> {
			trip.key = null;
			trip.lane = (number % 2 == 0) ? "test" : "default";
			trip.isPoison = number == 0;
			trip.millis = (number == 0) ? 0 : 5_000;
		});
		this.world.run(5_000);
		KeyPlan plan = plan(SKIP);
		if (restarts) {
			this.world.operator.pause("");
			this.world.faults.restart(this.world.offsetReset, () -> {
			});
			this.world.run(8_000);
		}

		act(0, SKIP, plan.planId());
		this.world.operator.resume("");
		this.world.run(60_000);

		assertThat(all).allMatch((trip) -> (trip.successes == 0) == trip.lane.equals("test"));
		assertThat(this.world.kafka.lag()).isZero();
	}

	@Test
	@Variant(of = "FailingKeysActionTests#resetAfterThePlanLetsTheRecordsRun")
	void twoOperatorsWhoPlanAtOnceAreNotToldOfAReset() {
		start(ordered().on(2, 1));
		sendFailing(20);
		KeyPlan[] other = new KeyPlan[1];
		this.world.later(1, () -> other[0] = ((CommandResult) act(1, SKIP, null).getBody()).plan());
		act(0, SKIP, null);
		this.world.run(3_000);

		assertThat(act(1, SKIP, other[0].planId()).getStatus()).isEqualTo(200);
	}

	@Test
	void deferredKeyThatFailsAfterTheLastCommitDoesNotCountAsFinished() {
		start(ordered().with("ledger.commit-interval", "10s"));
		this.world.defersEarly = true;
		List<Trip> all = this.world.send(40, (trip, number) -> {
			trip.key = "closed";
			trip.isPoison = number == 0 || number == 5;
		});
		this.world.run(30_000);
		boolean[] isCommitted = new boolean[1];
		this.world.kafka.onCommit = (offsets) -> isCommitted[0] = true;
		this.world.send(1, (trip, number) -> trip.key = "open");
		this.world.runUntil(15_000, () -> isCommitted[0]);
		all.get(0).isPoison = false;
		this.world.operator.command(Command.Action.RETRY, all.get(0));
		this.world.runUntil(5_000, () -> !all.get(5).starts.isEmpty());
		this.world.run(200);
		KeyPlan plan = plan(SKIP);
		assertThat(plan.keys()).isOne();

		act(0, SKIP, plan.planId());
		this.world.run(30_000);

		assertThat(progress().done()).isTrue();
		assertThat(this.world.kafka.lag()).isZero();
	}

	@Test
	void keyThatHasRecoveredBehindADeferredKeyIsSpared() {
		start(ordered());
		this.world.defersEarly = true;
		List<Trip> all = this.world.send(80, (trip, number) -> {
			trip.key = "closed-" + number % 2;
			trip.isPoison = number < 2 || number == 11;
		});
		this.world.run(30_000);
		KeyPlan plan = plan(SKIP);
		all.get(1).isPoison = false;
		this.world.operator.command(Command.Action.RETRY, all.get(1));
		this.world.run(10_000);

		assertThat(act(0, SKIP, plan.planId()).getStatus()).isEqualTo(200);
		all.get(11).isPoison = false;
		this.world.run(120_000);

		assertThat(all).allMatch((trip) -> (trip.successes == 1) == trip.key.equals("closed-1"));
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key").withReports();
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(5_000);
	}

	private List<Trip> sendFailing(int records) {
		List<Trip> all = this.world.send(records, (trip, number) -> {
			trip.key = "closed-" + number % 2;
			trip.isPoison = true;
		});
		this.world.run(10_000);
		return all;
	}

	private void recreateTopic() {
		this.world.kafka.delete(World.TOPIC);
		this.world.kafka.create(World.TOPIC, 1);
	}

	/**
	 * Sends healthy records that have the failing keys, and timestamps before any plan.
	 */
	private List<Trip> sendCopies() {
		return this.world.send(10, (trip, number) -> {
			trip.key = "closed-" + number % 2;
			trip.age = 3_600_000;
			trip.millis = 5_000;
		});
	}

	private KeyPlan plan(String action) {
		return ((CommandResult) act(0, action, null).getBody()).plan();
	}

	private WebEndpointResponse<?> act(int receiver, String action, String planId) {
		return act(receiver, action, null, planId);
	}

	private WebEndpointResponse<?> act(int receiver, String action, String target, String planId) {
		Instance instance = this.world.instances.get(receiver);
		ContentView hidden = new ContentView(instance.queue.id(), false, List.of(), 100,
				new ContentReader(instance.queue));
		QueueAudit audit = new QueueAudit((event) -> {
		});
		return this.world.operator.request(instance, () -> {
			try {
				return new KeyActions(audit, instance.reports, instance.browser).execute(instance.queue, action, planId,
						new QueueCommands.Request(target, null, "INC-7", "ann"), hidden);
			}
			catch (ProblemException ex) {
				return ex.getProblem().response();
			}
		});
	}

	private KeyAction progress() {
		Instance instance = this.world.instances.get(0);
		return KeyAction.ofFailingKeys(instance.commands.keyCommands().onFailingKeys(),
				instance.reports.of(instance.queue));
	}

}
