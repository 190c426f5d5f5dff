package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.answer.TenantList;
import io.queuestarter.internal.actuate.answer.TenantList.TenantAction;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.TenantEndings;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** An operator ends the flood of one tenant. */
@Tag("simulation")
@ExtendWith(Quiet.class)
class TenantEndingTests {

	private static final String SKIP = "skip-tenant";

	private static final String DEAD_LETTER = "dead-letter-tenant";

	private World world;

	private TenantRequests requests;

	private void start(Setup setup) {
		this.world = setup.with("dispatch.tenant-header", "tenant").withReports().start();
		// The rules know no skip of records that are unread.
		this.world.isWatched = false;
		this.requests = new TenantRequests(this.world);
		this.world.run(20_000);
	}

	private List<Trip> send(int count, String tenant) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = tenant;
			trip.key = tenant + number % 6;
		});
	}

	private CommandResult execute(String action, KeyPlan plan, List<Trip> covered) {
		covered
			.forEach((trip) -> trip.command = action.equals(SKIP) ? Command.Action.SKIP : Command.Action.DEAD_LETTER);
		return this.requests.execute(action, plan);
	}

	private boolean isDone() {
		TenantEndings endings = this.world.instances.getFirst().commands.keyCommands().tenants();
		return endings.on("acme") != null && endings.isDone(endings.on("acme"));
	}

	private static List<TenantAction> actionsOn(Instance instance, boolean isShown) {
		return TenantList
			.worst(KeyRequests.contents(instance, instance.reports.of(instance.queue), isShown), new TenantNames())
			.actions();
	}

	private void awaitDone(long millis) {
		this.world.runUntil(millis, this::isDone);
		assertThat(isDone()).isTrue();
	}

	private static void assertEnded(String action, List<Trip> covered) {
		assertThat(covered.stream()
			.filter((trip) -> trip.successes > 0 || (trip.letter == null) != action.equals(SKIP))
			.limit(3)).isEmpty();
	}

	@ParameterizedTest
	@Cases(value = { DEAD_LETTER + ", unordered", SKIP + ", key" },
			variants = { SKIP + ", unordered", DEAD_LETTER + ", key" })
	@Variant(of = "endsAFloodInTheLogThroughARebalanceAndACrash")
	void endsThePlannedRecordsOfAPausedTenantAndSparesLaterOnes(String action, String ordering) {
		endFlood(action, ordering, 120, false);
	}

	@Test
	void auditEventSaysThatTheCountOfThePlanHasStopped() {
		start(new Setup());
		this.requests.act("pause", "acme");
		List<Trip> covered = send(20, "acme");
		// The tier answers no fetch in time.
		this.world.kafka.tier.millis = 6_000;
		this.world.kafka.tier.brokerWaitMillis = 10_000;
		this.world.kafka.partitions(World.TOPIC)
			.forEach((partition) -> this.world.kafka.tier.moveBelow(partition, Long.MAX_VALUE));
		CommandResult planned = this.requests.act(SKIP, "acme");
		this.world.kafka.tier.millis = 1;

		execute(SKIP, planned.plan(), covered);

		assertThat(planned.detail()).contains("The count has stopped");
		assertThat(this.requests.audited.getLast().getData()).containsEntry("records", planned.plan().records())
			.containsEntry("estimated", true)
			.containsEntry("atLeast", true);
	}

	@Tag("slow")
	@ParameterizedTest
	@Cases(value = { SKIP + ", unordered, 12000", DEAD_LETTER + ", key, 1000" },
			variants = { SKIP + ", unordered, 50000", DEAD_LETTER + ", unordered, 50000", SKIP + ", key, 50000",
					SKIP + ", partition, 400" })
	void endsAFloodInTheLogThroughARebalanceAndACrash(String action, String ordering, int count) {
		endFlood(action, ordering, count, true);
	}

	private void endFlood(String action, String ordering, int count, boolean hasFaults) {
		// A large flood must not fit into the windows.
		start(new Setup().with("ordering", ordering).with("ledger.capacity", 4_000).on(2, 2));
		this.requests.act("pause", "acme");
		List<Trip> others = send(20, "other");
		List<Trip> covered = new ArrayList<>(send(count, "acme"));
		covered.addAll(this.world.send(4, (trip, number) -> {
			trip.tenant = "acme";
			trip.due = this.world.millis() + 900_000;
		}));
		Trip scheduled = this.world.send(1, (trip, number) -> trip.due = this.world.millis() + 900_000).getFirst();
		this.world.run(20_000);
		KeyPlan plan = this.requests.act(action, "acme").plan();
		List<Trip> later = send(count / 4, "acme");
		this.world.run(5_000);
		if (hasFaults) {
			this.world.later(2_500, this.world::join);
			this.world.later(4_000, () -> this.world.crash(this.world.instances.get(1)));
		}

		execute(action, plan, covered);
		awaitDone(180_000);

		assertThat(plan.records()).isEqualTo(covered.size());
		assertEnded(action, covered);
		CommandResult result = this.requests.execute(action, plan);
		assertThat(result.carriedOut()).isTrue();
		assertThat(result.atLeast()).isEqualTo(hasFaults);
		assertThat(result.ended()).isBetween(hasFaults ? 1L : covered.size(), (long) covered.size());
		assertThat(this.world.instances).allSatisfy(
				(instance) -> assertThat(actionsOn(instance, true)).containsExactly(new TenantAction(result.actionId(),
						"acme", action.equals(SKIP), "ann", "INC-7", true, result.ended(), hasFaults)));
		assertThat(actionsOn(this.world.instances.getLast(), false)).extracting(TenantAction::tenant)
			.containsExactly("***");
		assertThat(this.requests.audited).hasSize(2)
			.last()
			.satisfies((event) -> assertThat(event.getData()).containsEntry("tenant", "acme")
				.containsEntry("records", plan.records())
				.containsEntry("atLeast", false));
		this.world.run(70_000);
		assertThat(this.world.instances).allMatch((instance) -> instance.commands.results().isEmpty())
			.allMatch((instance) -> actionsOn(instance, true).isEmpty());
		assertThat(later).allMatch((trip) -> trip.starts.isEmpty());

		this.world.crash(this.world.instances.getLast());
		this.requests.act("resume", "acme");
		this.world.runUntil(120_000, () -> later.stream().allMatch(Trip::isFinished));
		assertThat(Stream.concat(later.stream(), others.stream()).filter((trip) -> trip.successes == 0).limit(3))
			.isEmpty();
		assertThat(scheduled.starts).isEmpty();
		this.world.step = 1_000;
		this.world.runUntil(900_000, () -> this.world.kafka.lag() == 0 && scheduled.isFinished());
		assertThat(scheduled.successes).isOne();
		assertEnded(action, covered);
	}

	@ParameterizedTest
	@Cases(value = "unordered", variants = "key")
	void usesNoRateAndLeavesMergedLettersAlone(String ordering) {
		start(new Setup().with("ordering", ordering));
		this.requests.rate("acme", "1/h");
		List<Trip> covered = new ArrayList<>(send(200, "acme"));
		this.world.run(5_000);
		covered.removeIf(Trip::isFinished);

		execute(DEAD_LETTER, this.requests.act(DEAD_LETTER, "acme").plan(), covered);
		awaitDone(30_000);
		assertEnded(DEAD_LETTER, covered);

		this.requests.rate("acme", "configured");
		this.world.merge(this.world.instances.getFirst());
		this.world.run(20_000);
		assertThat(isDone()).isTrue();
		assertThat(covered).hasSizeGreaterThan(190).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void endsRecordsThatRunOrWaitForARetryOrAnOutage() {
		start(new Setup());
		this.world.down.add("acme");
		List<Trip> covered = this.world.send(300, (trip, number) -> {
			trip.tenant = "acme";
			trip.hangs = number == 0;
		});
		this.world.run(10_000);

		assertThat(execute(SKIP, this.requests.act(SKIP, "acme").plan(), covered).carriedOut()).isTrue();

		assertThat(this.world.kafka.lag()).isZero();
		assertEnded(SKIP, covered);
	}

	@Test
	void waitsForAnEarlierRecordOfAnotherTenantAndCanBeCancelled() {
		start(new Setup().with("ordering", "key"));
		this.requests.act("pause", "other");
		List<Trip> trips = this.world.send(3, (trip, number) -> {
			trip.key = "shared";
			trip.tenant = (number == 0) ? "other" : "acme";
		});
		KeyPlan skip = this.requests.act(SKIP, "acme").plan();

		assertThat(this.requests.execute(DEAD_LETTER, this.requests.act(DEAD_LETTER, "acme").plan()).carriedOut())
			.isFalse();
		assertThatExceptionOfType(ProblemException.class).isThrownBy(() -> this.requests.execute(SKIP, skip))
			.withMessageContaining("being dead-lettered");
		assertThat(this.requests.act("cancel-tenant", "acme"))
			.extracting(CommandResult::carriedOut, CommandResult::ended, CommandResult::atLeast)
			.containsExactly(true, 0L, false);
		this.requests.act("resume", "other");

		this.world.finish(10_000);
		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void sparesAllRecordsAfterADeploymentWithAnotherHeader() {
		start(new Setup());
		this.world.operator.pause("");
		List<Trip> trips = send(10, "other");
		KeyPlan plan = this.requests.act(SKIP, "").plan();
		this.world.deploy(new Setup().with("dispatch.tenant-header", "customer").withReports());
		this.world.run(20_000);

		this.requests.execute(SKIP, plan);
		this.world.operator.resume("");

		this.world.finish(10_000);
		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

}
