package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.within;

/** Commands also reach the records of a tenant that wait in the log of the side topic. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class BacklogCommandTests {

	private World world;

	private List<Trip> backlog;

	private void start(Setup setup) {
		// The short backlogs must not fit into the window either.
		this.world = setup.with("dispatch.tenant-header", "tenant")
			.with("ledger.capacity", 2_000)
			.withReports()
			.start();
		this.world.isWatched = false;
		this.world.run(20_000);
	}

	private void startWithATenantThatIsDown(Setup setup, int count) {
		start(setup);
		this.world.down.add("down");
		this.world.send(5, (trip, number) -> trip.tenant = "up");
		this.backlog = this.world.send(count, (trip, number) -> trip.tenant = "down");
		runBesideAHealthyTenant(30);
		assertThat(Ledgers.deferred(this.world, World.SIDE)).isNotEmpty();
		assertThat(letters()).isZero();
	}

	private void runBesideAHealthyTenant(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.world.send(2, (trip, number) -> trip.tenant = "up");
			this.world.run(1_000);
		}
	}

	private long letters() {
		return this.backlog.stream().filter((trip) -> trip.letter != null).count();
	}

	@ParameterizedTest
	@Cases(value = "5000", variants = "50000")
	void giveUpCountsAndEndsTheWholeBacklogButNoLaterRecord(int count) {
		startWithATenantThatIsDown(new Setup(), count);
		this.backlog.forEach((trip) -> trip.command = Command.Action.DEAD_LETTER);
		Instance instance = this.world.instances.getFirst();
		assertThat(instance.queue.deadLetterPaused(true)).isCloseTo(count, within(10));

		this.world.operator.give(new Command(Command.Action.GIVE_UP, "/outage", this.world.now(),
				this.world.now().plusSeconds(15), "ann", "INC-7"));
		List<Trip> later = this.world.send(100, (trip, number) -> trip.tenant = "down");
		runBesideAHealthyTenant(10 + count / 1_000);

		assertThat(letters()).isEqualTo(count);
		this.world.down.clear();
		this.world.finish(120_000);
		assertThat(later).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	@Variant(of = "giveUpCountsAndEndsTheWholeBacklogButNoLaterRecord")
	void settingGivesUpOnTheWholeBacklog() {
		int count = 50_000;
		startWithATenantThatIsDown(
				new Setup().with("retry.give-up-after", "40s").with("retry.give-up-on-tenants", true), count);

		runBesideAHealthyTenant(25 + count / 1_000);

		assertThat(letters()).isEqualTo(count);
	}

	@Test
	@Variant(of = "giveUpCountsAndEndsTheWholeBacklogButNoLaterRecord")
	void retryAllEndsTheDelaysOfTheWholeBacklog() {
		int count = 50_000;
		start(new Setup());
		this.backlog = this.world.send(count, (trip, number) -> trip.retryAfter = 1_800_000);
		this.world.runUntil(300_000, () -> this.backlog.stream().noneMatch((trip) -> trip.starts.isEmpty()));
		this.world.run(5_000);
		assertThat(this.backlog).noneMatch(Trip::isFinished);

		this.world.operator.retryAll();
		this.world.operator.retriesEndUntil += count;

		this.world.finish(15_000 + count);
	}

	@ParameterizedTest
	@Cases(value = "5000", variants = "50000")
	void commandForOneRecordReachesItInTheLog(int count) {
		startWithATenantThatIsDown(new Setup().on(2, 1), count);
		List<Trip> moved = this.backlog.stream()
			.filter((trip) -> trip.lastCopy != null && trip.starts.isEmpty())
			.toList();
		Trip skipped = moved.getLast();
		Trip dead = moved.get(moved.size() / 2);
		Trip soon = moved.get(moved.size() / 2 + 1);
		dead.command = Command.Action.DEAD_LETTER;
		skipped.command = Command.Action.SKIP;

		assertThat(act(0, "skip", skipped).carriedOut()).isTrue();
		assertThat(act(1, "dead-letter", dead).carriedOut()).isTrue();
		assertThat(act(0, "retry", soon).detail()).startsWith("The retry has no effect");
		assertThatExceptionOfType(ProblemException.class).isThrownBy(() -> act(1, "skip", dead))
			.withMessageContaining("No record");
		runBesideAHealthyTenant(70);
		List.copyOf(this.world.instances).forEach(this.world::crash);
		this.world.down.clear();
		this.world.join();
		this.world.runUntil(300_000, () -> this.world.kafka.lag() == 0);

		assertThat(this.backlog.stream().filter((trip) -> trip.successes == 0)).containsExactly(dead, skipped);
		assertThat(letters()).isOne();
	}

	private CommandResult act(int receiver, String action, Trip trip) {
		Instance instance = this.world.instances.get(receiver);
		QueueCommands commands = new QueueCommands(new QueueAudit(new ArrayList<>()::add),
				new GroupCommands(instance.reports));
		QueueCommands.Request request = new QueueCommands.Request(Origin.positionOf(trip.lastCopy), null, "INC-7",
				"ann");
		return this.world.operator.request(instance, () -> commands.execute(instance.queue, action, request).getBody());
	}

}
