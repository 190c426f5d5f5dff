package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Failing and busy keys wait in the log, so that they stop no other key of their
 * partition.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class DeferredKeysTests {

	private static final String BAD = "bad";

	private World world;

	@ParameterizedTest
	@Cases(value = { "20,1,60000,false,poison", "128,64,60000,false,down" },
			variants = { "20,1,60000,true,poison", "2000,40,60000,true,down" })
	@Variant(of = "keysThatFillTheWindowAloneAreDeferredInTheirPause")
	void healthyKeysKeepTheirRate(int accounts, int failing, int records, boolean hasLetters, String trouble) {
		Setup setup = Ledgers.strict().with("dlq.enabled", hasLetters);
		this.world = Ledgers.start(setup);
		long usual = Ledgers.await(this.world, healthyOf(send(records, accounts, failing)), 120_000);

		this.world = Ledgers.start(setup);
		List<Trip> trips = send(records, accounts, failing);
		if (trouble.equals("down")) {
			this.world.down.add(BAD);
		}
		else {
			poison(true);
		}
		long took = Ledgers.await(this.world, healthyOf(trips), 120_000);

		assertThat((double) usual / took).isGreaterThan(0.8);
		assertThat(Ledgers.deferred(this.world)).hasSizeGreaterThanOrEqualTo(failing);
		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "1,0", "64,0", "1,50" })
	@Variant(of = "busyKeysLeaveRoomForAFailingOne")
	void importDoesNotDelayOtherAccounts(int importing, int batchSize) {
		Setup setup = Ledgers.strict();
		this.world = Ledgers.start((batchSize > 0) ? setup.withBatches(batchSize) : setup);
		this.world.send(30_000, (trip, number) -> {
			trip.key = "import-" + number % importing;
			trip.millis = (importing > 1 || batchSize > 0) ? 100 : 20;
		});
		List<Trip> others = send(1_000, 1_000, 0);

		Ledgers.await(this.world, others, 3_000);

		this.world.trips.forEach((trip) -> trip.millis = 0);
		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	/**
	 * Their failures pause the queue, but only reading on can show that others succeed.
	 */
	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void keysThatFillTheWindowAloneAreDeferredInTheirPause(boolean isOutage) {
		this.world = Ledgers.start(Ledgers.strict());
		send(40_000, 64, 64);
		poison(!isOutage);
		if (isOutage) {
			this.world.down.add(BAD);
		}

		Ledgers.await(this.world, sendHealthy(1_000), 6_000);
	}

	@ParameterizedTest
	@ValueSource(strings = { "deployment", "crash", "cut off", "capacity", "unordered" })
	void backlogSurvives(String event) {
		Setup setup = Ledgers.strict().on(2, 1);
		deferOneKey(setup);
		Instance owner = owner();

		switch (event) {
			case "deployment" -> this.world.deploy(setup);
			case "crash" -> this.world.kill(owner);
			case "cut off" -> {
				this.world.cutOff(owner, 5_000);
				this.world.later(5_000, () -> this.world.reconnect(owner));
			}
			case "capacity" -> this.world.deploy(setup.copy().with("ledger.capacity", 1_000_000));
			default -> {
				this.world.trips.forEach((trip) -> trip.causesToRepeat++);
				this.world.deploy(setup.copy().with("ordering", "unordered"));
			}
		}
		Ledgers.await(this.world, sendHealthy(200), 60_000);
		poison(false);
		Ledgers.await(this.world, this.world.trips, 120_000);

		if (!event.equals("unordered")) {
			Ledgers.assertInOrder(this.world);
			assertThat(Ledgers.repeats(this.world)).isZero();
		}
	}

	@ParameterizedTest
	@CsvSource({ "deployment,0", "crash,64" })
	@Variant(of = "backlogSurvives")
	void catchingUpSurvives(String event, int mostRepeatsPerKey) {
		Setup setup = Ledgers.strict().on(2, 1);
		this.world = Ledgers.start(setup);
		this.world.down.add(BAD);
		Ledgers.await(this.world, healthyOf(send(30_000, 100, 10)), 60_000);
		this.world.down.clear();

		for (int round = 0; round < 3; round++) {
			this.world.run(4_500);
			if (event.equals("crash")) {
				this.world.kill(owner());
			}
			else {
				this.world.deploy(setup);
			}
		}

		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isLessThanOrEqualTo(3L * 10 * mostRepeatsPerKey);
	}

	@Test
	@Variant(of = "busyKeysLeaveRoomForAFailingOne")
	void takeoverOfFailingKeysPausesNobody() {
		Setup setup = Ledgers.strict();
		this.world = Ledgers.start(setup);
		this.world.down.add(BAD);
		Ledgers.await(this.world, healthyOf(send(30_000, 200, 64)), 60_000);

		this.world.deploy(setup);

		this.world.runAtMost(10_000, () -> owner().queue.figures().isPausedByOutage());
		assertThat(owner().queue.figures().isPausedByOutage()).isFalse();
	}

	@Test
	@Variant(of = "keyWithASkippedLaterRecordIsNotDeferred")
	void moreKeysStopThePartitionWithAFinding() {
		this.world = Ledgers.start(Ledgers.strict().withReports());
		this.world.down.add(BAD);
		List<Trip> healthy = healthyOf(send(60_000, 400, 100));

		this.world.run(15_000);

		assertThat(Shop.finished(healthy)).isLessThan(healthy.size());
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("more than the 64"));
		repairAndFinish();
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).isEmpty();
	}

	@Test
	void busyKeysLeaveRoomForAFailingOne() {
		this.world = Ledgers.start(Ledgers.strict());
		this.world.send(26_000, (trip, number) -> {
			trip.key = "busy-" + number % 64;
			trip.millis = 1_000;
		});
		send(26_000, 1, 1);
		poison(true);

		Ledgers.await(this.world, sendHealthy(100), 5_000);
	}

	@ParameterizedTest
	@ValueSource(ints = { 20, 200 })
	@Variant(of = "busyKeysLeaveRoomForAFailingOne")
	void quickOrEvenlySpreadBacklogIsNotDeferred(int accounts) {
		this.world = Ledgers.start(Ledgers.strict());
		this.world.send(40_000, (trip, number) -> {
			trip.key = "account-" + number % accounts;
			trip.millis = (accounts > 20) ? 200 : 0;
		});

		for (int look = 0; look < 10; look++) {
			this.world.run(600);
			assertThat(Ledgers.deferred(this.world)).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 15_000 })
	@Variant(of = "scheduledRecordKeepsItsPlaceWhenItsKeyIsDeferred")
	void scheduledRecordWaitsForTheBacklogBeforeIt(long due) {
		// Only a part of the backlog fits into this memory.
		deferOneKey(Ledgers.strict().with("buffer.max-size", "2MB"));
		List<Trip> before = Ledgers.ofTenant(this.world.trips, BAD);
		List<Trip> scheduled = this.world.send(40, (trip, number) -> {
			trip.key = "account-0";
			trip.due = (number % 2 == 0) ? due : 0;
		}).stream().filter((trip) -> trip.due > 0).toList();
		this.world.run(20_000);
		List<Trip> later = this.world.send(5, (trip, number) -> trip.key = "account-0");
		before.forEach((trip) -> trip.millis = 10);

		repairAndFinish();

		assertThat(this.world.started).filteredOn(scheduled::contains).isEqualTo(scheduled);
		assertThat(this.world.started.indexOf(scheduled.get(0)))
			.isGreaterThan(this.world.started.indexOf(before.get(before.size() - 1)));
		assertThat(this.world.started.indexOf(scheduled.get(scheduled.size() - 1)))
			.isLessThan(this.world.started.indexOf(later.get(0)));
	}

	@Test
	void scheduledRecordKeepsItsPlaceWhenItsKeyIsDeferred() {
		this.world = Ledgers.start(Ledgers.strict().with("buffer.max-size", "2MB"));
		this.world.down.add(BAD);
		List<Trip> first = new ArrayList<>(Ledgers.ofTenant(send(200, 20, 1), BAD));
		this.world.run(1_000);
		first.addAll(this.world.send(1, (trip, number) -> {
			trip.key = "account-0";
			trip.due = 1;
		}));
		this.world.run(3_000);
		List<Trip> later = send(30_000, 20, 1);
		Ledgers.await(this.world, healthyOf(later), 120_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(1);
		first.add(Ledgers.ofTenant(later, BAD).get(0));

		repairAndFinish();

		assertThat(this.world.started.stream().filter(first::contains).distinct()).containsExactlyElementsOf(first);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void keyWithASkippedLaterRecordIsNotDeferred(boolean isDeployed) {
		Setup setup = Ledgers.strict().withReports();
		this.world = Ledgers.start(setup);
		Trip skipped = send(10, 1, 1).get(5);
		poison(true);
		this.world.run(1_000);
		this.world.operator.command(Command.Action.SKIP, skipped);
		this.world.run(6_000);
		if (isDeployed) {
			this.world.deploy(setup);
		}

		send(30_000, 20, 1);
		poison(true);
		this.world.run(15_000);

		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("was skipped"));
		poison(false);
		this.world.runUntil(120_000, () -> this.world.kafka.lag() == 0);
		assertThat(this.world.trips).allMatch((trip) -> (trip.successes == 0) == (trip == skipped));
	}

	@Test
	void operatorSkipsOnlyTheFirstRecordOfADeferredKey() {
		deferOneKey(Ledgers.strict());
		List<Trip> backlog = Ledgers.ofTenant(this.world.trips, BAD);

		this.world.operator.command(Command.Action.SKIP, backlog.get(1_000));
		this.world.operator.command(Command.Action.SKIP, backlog.get(0));
		this.world.run(6_000);

		assertThat(QueueControl.of(owner().queue).commands().oneTimeCommands().results().values()).containsExactly(1);
		assertThat(Ledgers.deferred(this.world)).singleElement().matches((key) -> key.from() == backlog.get(1).offset);
	}

	@Test
	void figuresCountTheBacklogAndNotTheLag() {
		deferOneKey(Ledgers.strict().withReports());
		this.world.step = 1_000;
		this.world.run(6 * Shop.MINUTE);

		PartitionView view = owner().queue.partitions().get(0);
		assertThat(view.lag()).isEqualTo(30_000);
		assertThat(view.backlog()).isEqualTo(1_500);
		assertThat(view.head().offset()).isZero();
		assertThat(Ledgers.findings(this.world, Finding.Kind.WATERMARK_STUCK)).singleElement()
			.matches((finding) -> finding.text()
				.endsWith("the other keys continue. A failover or a reset would repeat about 28,500 finished records"));
	}

	/**
	 * Each owner reads the backlogs late. A waiting record can keep the ledger behind the
	 * deadly one.
	 */
	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	@Variant(of = "backlogThatCannotBeReadIsAFindingUntilItCan")
	void deadlyRecordInTheBacklogIsFound(int waiting) {
		this.world = Ledgers.start(Ledgers.strict().with("dlq.enabled", true));
		this.world.send(waiting, (trip, number) -> {
			trip.key = "waiting";
			trip.retryAfter = 600_000;
			trip.retries = 100;
		});
		this.world.down.add(BAD);
		List<Trip> trips = send(30_000, 20, 2);
		trips.forEach((trip) -> trip.millis = 0);
		Ledgers.await(this.world, healthyOf(trips), 60_000);
		Trip deadly = Ledgers.ofTenant(trips, BAD).get(501);
		deadly.isDeadly = true;
		// The deferred key must be in a commit before the first crash.
		this.world.run(6_000);
		this.world.step = 50;

		this.world.down.clear();
		for (int round = 0; deadly.letter == null; round++) {
			int crashes = this.world.crashes;
			assertThat(crashes).as("crashes").isLessThanOrEqualTo(7);
			assertThat(round).as("rounds").isLessThan(2_000);
			sendHealthy(1);
			this.world.run(200);
			if (this.world.crashes > crashes) {
				this.world.kafka.isFetchDenied = true;
				this.world.later(12_000, () -> this.world.kafka.isFetchDenied = false);
			}
		}

		Ledgers.await(this.world, this.world.trips.stream().skip(waiting).toList(), 120_000);
		assertThat(trips).allMatch((trip) -> (trip.letter != null) == (trip == deadly));
		assertThat(this.world.crashes).isBetween(5, 7);
		Ledgers.assertInOrder(this.world);
	}

	@Test
	void keyOfADeadlyRecordWithoutALetterStopsNoOther() {
		this.world = Ledgers.start(Ledgers.strict());
		send(1, 1, 1).get(0).isDeadly = true;
		this.world.step = 50;
		this.world.run(60_000);

		send(30_000, 1, 1);

		Ledgers.await(this.world, sendHealthy(100), 10_000);
	}

	@Test
	void keyThatHasLostDroppedRecordsToCompactionIsDeferred() {
		this.world = Ledgers.start(Ledgers.strict());
		// Backlogs of so few records are dropped, and not deferred.
		List<Trip> large = this.world.send(60, (trip, number) -> {
			trip.key = "account-" + number % 2;
			trip.bytes = 100_000;
			trip.isPoison = number < 2;
		});
		this.world.run(2_000);
		this.world.kafka.removed.add(this.world.kafka.records(World.TOPIC).get(40));
		large.get(1).isPoison = false;
		this.world.run(10_000);
		assertThat(owner().queue.lanes().intakeCounts().lost().total()).isOne();

		send(30_000, 1, 1);

		Ledgers.await(this.world, sendHealthy(100), 10_000);
	}

	@Test
	void scheduledRecordsThatFillTheWindowAreAFinding() {
		this.world = Ledgers.start(Ledgers.strict().withReports());
		this.world.send(30_000, (trip, number) -> {
			trip.key = "account-0";
			trip.due = 1;
			trip.isPoison = true;
		});

		this.world.run(5_000);

		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("schedule header"));
	}

	@Test
	@Variant(of = "figuresCountTheBacklogAndNotTheLag")
	void oldRecordsExpireOnce() {
		this.world = Ledgers.start(Ledgers.strict().with("dlq.enabled", true).withReports().with("max-age", "1h"));
		this.world.run(10_000);
		this.world.down.add(BAD);
		this.world.send(40_000, (trip, number) -> {
			trip.key = "account-" + number % 20;
			trip.tenant = (number % 20 == 0) ? BAD : "good";
			trip.age = (number % 200 == 20) ? 120 * Shop.MINUTE : 0;
		});
		Ledgers.await(this.world, healthyOf(this.world.trips), 10_000);

		this.world.down.clear();
		Ledgers.await(this.world, this.world.trips, 120_000);

		assertThat(this.world.kafka.records("trips-dlq")).hasSize(200);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "operatorSkipsOnlyTheFirstRecordOfADeferredKey")
	void onlyRetentionCountsAsALoss(boolean isRetention) {
		deferOneKey(Ledgers.strict());
		this.world.leave(owner());
		for (ConsumerRecord<byte[], byte[]> record : this.world.kafka.records(World.TOPIC)) {
			if (isRetention ? record.offset() < 10_000 : record.offset() % 3 == 1) {
				this.world.kafka.removed.add(record);
				this.world.tripOf(record.value()).processed = 0;
			}
		}
		this.world.join();

		poison(false);
		Ledgers.await(this.world, this.world.trips, 60_000);
		this.world.run(100);

		assertThat(owner().queue.lanes().intakeCounts().lost().total()).isEqualTo(isRetention ? 500 : 0);
	}

	@Test
	void backlogThatCannotBeReadIsAFindingUntilItCan() {
		Setup setup = Ledgers.strict().withReports();
		deferOneKey(setup);
		this.world.kafka.isFetchDenied = true;
		this.world.deploy(setup);

		this.world.run(3_000);
		assertThat(owner().queue.findings().all())
			.anyMatch((finding) -> finding.text().contains("deferred keys cannot be read"));
		this.world.kafka.isFetchDenied = false;

		repairAndFinish();
		assertThat(owner().queue.findings().all()).noneMatch((finding) -> finding.text().contains("deferred keys"));
	}

	@Test
	void interceptorForBytesPreventsRereading() {
		this.world = Ledgers.start(Ledgers.strict().withReports());
		owner().queue.consumers().setHasByteInterceptors(true);
		send(30_000, 20, 1).forEach((trip) -> trip.millis = 0);
		poison(true);

		this.world.run(10_000);

		assertThat(Ledgers.deferred(this.world)).isEmpty();
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("ConsumerInterceptor"));
	}

	/** One of 20 accounts fails, and all records of the others have run. */
	private void deferOneKey(Setup setup) {
		this.world = Ledgers.start(setup);
		List<Trip> trips = send(30_000, 20, 1);
		trips.forEach((trip) -> trip.millis = 0);
		poison(true);
		Ledgers.await(this.world, healthyOf(trips), 60_000);
		this.world.run(1_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(1);
	}

	private List<Trip> send(int records, int accounts, int failing) {
		return this.world.send(records, (trip, number) -> {
			trip.key = "account-" + number % accounts;
			trip.tenant = (number % accounts < failing) ? BAD : "good";
			trip.millis = (accounts > 20) ? 50 : 10;
		});
	}

	private List<Trip> sendHealthy(int records) {
		return this.world.send(records, (trip, number) -> trip.key = "new-" + number);
	}

	private static List<Trip> healthyOf(List<Trip> trips) {
		return Ledgers.ofTenant(trips, "good");
	}

	private void poison(boolean isPoison) {
		Ledgers.ofTenant(this.world.trips, BAD).forEach((trip) -> trip.isPoison = isPoison);
	}

	private Instance owner() {
		return this.world.instances.stream()
			.max(Comparator.comparingInt((instance) -> instance.queue.partitions().size()))
			.orElseThrow();
	}

	private void repairAndFinish() {
		poison(false);
		this.world.down.clear();
		Ledgers.await(this.world, this.world.trips, 180_000);
		this.world.run(2_000);
		Ledgers.assertInOrder(this.world);
		assertThat(this.world.kafka.lag()).isZero();
	}

}
