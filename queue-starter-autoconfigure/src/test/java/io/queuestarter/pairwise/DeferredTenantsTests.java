package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The backlog of a stuck tenant or lane waits in the log of the side partition, and stops
 * no other.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class DeferredTenantsTests {

	private static final int BACKLOG = Effort.of(6_000, 200_000);

	private World world;

	@Test
	void slowTenantRunsAtItsOwnPaceBehindOneThatIsDown() {
		// Running calls would hold a small window, so a small buffer takes its place.
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant");
		start((BACKLOG < 100_000) ? setup.with("buffer.max-size", "500KB") : setup);
		this.world.down.add("down");
		send(5, 0, (number) -> "up");
		send(BACKLOG, 0, (number) -> "down");
		this.world.run(5_000);
		List<Trip> slow = send(BACKLOG, 2_000, (number) -> "slow");
		assertThat(millisToProcess(send(50, 0, (number) -> "up" + number))).isLessThan(2_000 + BACKLOG / 5);
		this.world.run(5_000);
		long before = finished(slow);
		this.world.run(10_000);

		// 250 slots and calls of two seconds allow 1,250, less the reserve.
		assertThat(finished(slow) - before).isGreaterThan(1_000);
		assertThat(deferred()).hasSizeGreaterThanOrEqualTo(2);
		assertThat(inMemory()).isLessThan(1_000);
		recover();
		assertThat(Ledgers.repeats(this.world)).isZero();
		assertThat(deferred()).isEmpty();
	}

	@Test
	@Variant(of = "slowTenantRunsAtItsOwnPaceBehindOneThatIsDown")
	void longOutageCopiesHardlyARecord() {
		start(setup());
		this.world.down.add("down");
		send(5, 0, (number) -> "up");
		send(BACKLOG, 0, (number) -> "down");
		millisToProcess(send(5, 0, (number) -> "up"));
		this.world.step = 250;
		this.world.run(2 * Shop.MINUTE);
		assertThat(deferred()).isNotEmpty();
		int copies = this.world.kafka.records(World.SIDE).size();
		int calls = this.world.started.size();
		this.world.run(2 * Shop.MINUTE);

		assertThat(this.world.started.size() - calls).isGreaterThan(100);
		assertThat(this.world.kafka.records(World.SIDE).size() - copies).isBetween(1, 40);
		recover();
	}

	@Test
	@Variant(of = "partitionThatIsGivenUpLeavesNothingInTheReserve")
	void slowLaneLeavesTheWindowOfTheSidePartition() {
		start(small(new Setup().withLanes().with("lanes.named.test.dispatch.max-in-flight", 5)));
		this.world.send(BACKLOG, (trip, number) -> {
			trip.lane = "test";
			trip.millis = 1_000;
		});
		assertThat(millisToProcess(send(50, 0, (number) -> "up"))).isLessThan(5_000 + BACKLOG / 5);
		this.world.run(5_000);

		assertThat(deferred()).hasSize(1);
		assertThat(inMemory()).isLessThan(200);
		recover();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@ParameterizedTest
	@Cases(value = { "50, 4096", "5, 1024" }, variants = { "5, 4096", "2, 512" })
	@Variant(of = "killsRepeatOnlyWhatHasJustRun")
	void deploymentsRepeatNothing(int tenants, int metadataLimit) {
		startSlowTenants(tenants, metadataLimit);
		for (int round = 0; round < 3; round++) {
			this.world.deploy(setup());
			this.world.run(4_000);
			assertThat(deferred()).isNotEmpty();
			assertThat(millisToProcess(send(5, 0, (number) -> "up"))).isLessThan(2_000);
		}
		recover();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@ParameterizedTest
	@Cases(value = "50, 4096", variants = { "5, 1024", "2, 512" })
	void killsRepeatOnlyWhatHasJustRun(int tenants, int metadataLimit) {
		startSlowTenants(tenants, metadataLimit);
		for (int round = 0; round < 2; round++) {
			this.world.kill(this.world.instances.get(0));
			this.world.run(12_000);
		}
		recover();
		assertThat(Ledgers.repeats(this.world)).isLessThan(2 * 250);
	}

	@ParameterizedTest
	@Cases(value = "provider", variants = "none")
	@Variant(of = "killsRepeatOnlyWhatHasJustRun")
	void backlogsKeepTheirHeaderIfADeploymentChangesIt(String header) {
		startSlowTenants(5, 4096);
		this.world
			.deploy(small(header.equals("none") ? new Setup() : new Setup().with("dispatch.tenant-header", header)));
		this.world.send(BACKLOG / 2, (trip, number) -> {
			trip.tenant = "slow" + number % 5;
			trip.provider = "visa";
			trip.millis = 1_000;
		});
		this.world.run(6_000);
		assertThat(deferred()).filteredOn((key) -> key.party().headers().equals(List.of("tenant"))).isNotEmpty();
		this.world.deploy(setup());
		send(BACKLOG / 2, 1_000, (number) -> "slow" + number % 5);
		this.world.run(6_000);
		this.world.deploy(setup());
		recover();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	@Variant(of = "killsRepeatOnlyWhatHasJustRun")
	void orderedQueueFinishesWhatAFormerOwnerHasDeferred() {
		startSlowTenants(5, 4096);
		this.world.deploy(setup().with("ordering", "key"));
		recover();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	@Variant(of = "slowTenantRunsAtItsOwnPaceBehindOneThatIsDown")
	void retriesDoNotHoldUpTheBacklogOfTheirTenant() {
		start(setup());
		List<Trip> all = send(BACKLOG, 200, (number) -> "slow");
		List<Trip> delayed = IntStream.range(0, BACKLOG / 3).mapToObj((third) -> all.get(3 * third)).toList();
		delayed.forEach((trip) -> {
			trip.retryAfter = 50_000;
			trip.retries = 1;
		});

		assertThat(millisToProcess(all.stream().filter((trip) -> trip.retries == 0).toList()))
			.isLessThan(5_000 + 2 * BACKLOG);
		recover();
		assertThat(delayed)
			.allMatch((trip) -> trip.starts.size() == 2 && trip.starts.get(1) - trip.starts.get(0) >= 50_000);
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	void recordThatKillsTheProcessIsFoundInABacklog() {
		List<Trip> all = startSlowTenants(2, 4096);
		Trip deadly = all.get(BACKLOG / 2);
		deadly.isDeadly = true;
		all.get(BACKLOG / 2 - 2).isPoison = true;
		all.forEach((trip) -> trip.millis = 20);
		this.world.finish(10 * Shop.MINUTE);

		assertThat(deadly.letter).isNotNull();
		assertThat(this.world.trips).filteredOn((trip) -> trip.letter != null).hasSize(2);
		assertThat(this.world.crashes).isLessThan(12);
	}

	@ParameterizedTest
	@Cases(value = "unordered", variants = "key")
	@Variant(of = "backlogOfARemovedSourceIsReportedInFull")
	void heldTenantLosesNoRecordToRetention(String ordering) {
		start(setup().withReports().with("ordering", ordering).with("dispatch.tenant-rate", "3/m"));
		List.of(World.TOPIC, World.SIDE)
			.forEach((topic) -> this.world.kafka.configs.put(topic, Map.of("retention.ms", "300000")));
		this.world.step = 200;
		List<Trip> held = this.world.send(BACKLOG / 2, (trip, number) -> {
			trip.tenant = "slow";
			trip.key = "key" + number % 5;

		});
		this.world.run(230_000);
		assertThat(held).noneMatch((trip) -> trip.letter != null);
		List<Trip> young = send(2, 0, (number) -> "slow");
		this.world.run(65_000);

		assertThat(held).allMatch(Trip::isFinished);
		assertThat(held).filteredOn((trip) -> trip.letter != null)
			.hasSizeGreaterThan(held.size() - 20)
			.allMatch(
					(trip) -> "retention".equals(LenientHeaders.text(trip.letter.headers(), DeadLetterHeaders.REASON)));
		this.world.run(45_000);
		assertThat(young).allMatch((trip) -> trip.successes == 1);
		assertThat(Ledgers.findings(this.world, Finding.Kind.RETENTION)).isNotEmpty();
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	void oldRecordsThatOnlyWaitForASlotRun(boolean isRetentionKnown) {
		start(setup().with("dispatch.tenant-max-in-flight", 1).with("ordering", "key"));
		this.world.kafka.configs.put(World.TOPIC, Map.of("retention.ms", "86400000"));
		if (!isRetentionKnown) {
			this.world.kafka.grants.put(World.TOPIC, Set.of(AclOperation.READ, AclOperation.DESCRIBE));
		}
		List<Trip> old = this.world.send(30, (trip, number) -> {
			trip.key = "key" + number;
			trip.age = Duration.ofDays(2).toMillis();
			trip.millis = 1_000;
		});
		this.world.finish(Shop.MINUTE);

		assertThat(old).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void backlogOfARemovedSourceIsReportedInFull() {
		Setup setup = setup().withReports().with("dispatch.tenant-rate", "1/h");
		setup.topics = new ArrayList<>(List.of(World.TOPIC, "tips"));
		start(setup);
		this.world.send(BACKLOG, (trip, number) -> trip.topic = "tips");
		this.world.run(10_000 + BACKLOG / 5);
		assertThat(Ledgers.deferred(this.world, "tips-billing-retry")).isNotEmpty();
		long copies = this.world.kafka.records("tips-billing-retry").size();
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			this.world.sources.remove("tips");
			this.world.kafka.delete("tips");
		});
		this.world.run(15_000);

		assertThat(Ledgers.findings(this.world, Finding.Kind.SOURCE_REMOVED)).singleElement()
			.asString()
			.contains(" " + copies + " records wait");
	}

	/** The reset skips the merged copy, and so writes a new commit for the side topic. */
	@Test
	void resetThatSkipsAMergedLetterKeepsTheDeferredRecords() {
		start(setup());
		List<Trip> held = deferPausedTenant();
		Trip letter = sendLetter();
		this.world.deploy(setup().with("ordering", "key"));
		this.world.operator.pause("");
		this.world.run(5_000);
		this.world.merge(this.world.instances.getFirst());
		this.world.run(2_000);
		assertThat(letter.lastCopy).isNotNull();

		this.world.faults.restart(OffsetReset.BY_CLIENT,
				() -> this.world.kafka.commits.put(letter.source(), new OffsetAndMetadata(letter.offset)));
		this.world.run(5_000);
		this.world.operator.resume("");
		this.world.operator.resumeTenant("held");

		Ledgers.await(this.world, held, Shop.MINUTE);
		assertThat(letter.successes).as("the original, but not its merged copy").isOne();
	}

	@Test
	void deferredRecordDoesNotSupersedeALetterOfItsKey() {
		start(setup());
		Trip letter = sendLetter();
		deferPausedTenant();
		Trip later = this.world.send(1, (trip, number) -> {
			trip.tenant = "held";
			trip.key = letter.key;
		}).getFirst();
		this.world.run(2_000);
		assertThat(later.lastCopy).isNotNull();
		this.world.deploy(setup().with("ordering", "key"));
		this.world.run(5_000);

		this.world.merge(this.world.instances.getFirst());
		this.world.run(5_000);

		assertThat(letter.letter).as("left out as superseded").isNull();
		this.world.operator.resumeTenant("held");
		Ledgers.await(this.world, List.of(letter, later), Shop.MINUTE);
		assertThat(letter.successes).isOne();
	}

	/**
	 * The calls of "slow" end while its partition is given up, and so does its backlog.
	 */
	@Test
	void partitionThatIsGivenUpLeavesNothingInTheReserve() {
		start(setup());
		deferPausedTenant();
		this.world.operator.pauseTenant("slow");
		this.world.run(2_000);
		List<Trip> slow = send(2_500, 2_000, (number) -> "slow");
		this.world.run(3_000);
		assertThat(deferred()).hasSize(2);
		this.world.operator.resumeTenant("slow");
		this.world.runUntil(Shop.MINUTE, () -> slow.stream().noneMatch((trip) -> trip.starts.isEmpty()));
		Instance owner = this.world.instances.getFirst();
		List<ByteBudget> budgets = new ArrayList<>();
		owner.queue.recordsOf(new TopicPartition(World.SIDE, 0))
			.forEach((record) -> budgets.add(record.range().memory().queueBytes()));

		this.world.leave(owner);

		assertThat(budgets.getFirst()).extracting("inReserve").hasToString("0");
	}

	private List<Trip> deferPausedTenant() {
		this.world.operator.pauseTenant("held");
		this.world.run(2_000);
		List<Trip> held = this.world.send(BACKLOG / 2, (trip, number) -> {
			trip.tenant = "held";
			trip.key = "key" + number;
		});
		this.world.run(3_000 + BACKLOG / 5);
		assertThat(deferred()).isNotEmpty();
		return held;
	}

	private Trip sendLetter() {
		Trip letter = this.world.send(1, (trip, number) -> {
			trip.key = "row";
			trip.isUnreadable = true;
		}).getFirst();
		this.world.run(3_000);
		assertThat(letter.letter).isNotNull();
		return letter;
	}

	private List<Trip> startSlowTenants(int tenants, int metadataLimit) {
		this.world = setup().start();
		this.world.kafka.metadataLimit = metadataLimit;
		settle();
		List<Trip> slow = send(2 * BACKLOG, 0, (number) -> "slow" + number % tenants);
		SplittableRandom random = new SplittableRandom(tenants);
		slow.forEach((trip) -> trip.millis = 200 + random.nextInt(3_000));
		this.world.run(8_000 + BACKLOG / 5);
		assertThat(deferred()).isNotEmpty();
		return slow;
	}

	private static Setup setup() {
		return small(new Setup().with("dispatch.tenant-header", "tenant"));
	}

	/** The short backlogs must not fit into the window either. */
	private static Setup small(Setup setup) {
		return (BACKLOG < 100_000) ? setup.with("ledger.capacity", 2_000) : setup;
	}

	private void start(Setup setup) {
		this.world = setup.start();
		settle();
	}

	private void settle() {
		this.world.isWatched = false;
		this.world.run(5_000);
		this.world.step = 50;
	}

	private List<Trip> send(int count, long millis, IntFunction<String> tenants) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = tenants.apply(number);
			trip.millis = millis;
		});
	}

	private long millisToProcess(List<Trip> trips) {
		long start = this.world.millis();
		this.world.runUntil(10 * Shop.MINUTE, () -> trips.stream().allMatch(Trip::isFinished));
		return this.world.millis() - start;
	}

	private static long finished(List<Trip> trips) {
		return trips.stream().filter(Trip::isFinished).count();
	}

	private int inMemory() {
		return this.world.instances.get(0).queue.partitions().stream().mapToInt(PartitionView::outstanding).sum();
	}

	private List<DeferredKey> deferred() {
		return Ledgers.deferred(this.world, World.SIDE);
	}

	private void recover() {
		this.world.down.clear();
		this.world.trips.forEach((trip) -> trip.millis = Math.min(trip.millis, 20));
		this.world.finish(10 * Shop.MINUTE);
	}

}
