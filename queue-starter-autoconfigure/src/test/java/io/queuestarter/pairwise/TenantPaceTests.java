package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.pace.TenantHold;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each tenant runs at its own rate, and a tenant that is held stops no other.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class TenantPaceTests {

	private static final long MINUTE = 60_000;

	/** The answers of the application's bean. */
	private final Map<String, Number> rates = new HashMap<>();

	private final Setup setup = new Setup().with("dispatch.tenant-header", "tenant");

	private World world;

	@ParameterizedTest
	@CsvSource({ "20, 400", "3, 60", "30/m, 10" })
	void settingLimitsEachTenantWithoutAnAttemptOrASlot(String rate, int inTwentySeconds) {
		start(this.setup.with("dispatch.tenant-rate", rate));
		List<Trip> first = send("a", 500);
		List<Trip> second = send("b", 500);
		this.world.run(5_000);
		assertThat(startsWithin(20_000, first, second))
			.allSatisfy((starts) -> assertThat(starts).isBetween(inTwentySeconds - 2L, inTwentySeconds + 2L));
		assertThat(this.world.trips).allMatch((trip) -> trip.starts.size() <= 1);
		assertThat(this.world.instances.get(0).queue.figures().inFlight()).isZero();
	}

	@Test
	void lanesShareTheRateOfATenant() {
		start(this.setup.withLanes().with("dispatch.tenant-rate", "2"));
		List<Trip> usual = send("a", 100);
		List<Trip> test = this.world.send(100, (trip, number) -> trip.lane = "test");
		this.world.run(5_000);
		assertThat(startsWithin(30_000, usual, test)).allSatisfy((starts) -> assertThat(starts).isBetween(28L, 32L));
	}

	@Test
	void recordsOfABatchCountOneByOne() {
		start(this.setup.withBatches(8).with("ordering", "key").with("dispatch.tenant-rate", "10"));
		List<Trip> trips = this.world.send(300, (trip, number) -> trip.key = "card");
		this.world.run(5_000);
		assertThat(startsWithin(10_000, trips).get(0)).isBetween(97L, 103L);
	}

	@Test
	void beanOutranksTheSettingAndAChangedAnswerApplies() {
		String longName = "x".repeat(100);
		this.rates.putAll(Map.of("a", 0, longName, 10, "free", Double.POSITIVE_INFINITY));
		start(withBean().with("dispatch.tenant-rate", "2"));
		List<Trip> held = send("a", 100);
		List<Trip> named = send(longName, 400);
		List<Trip> usual = send("b", 100);
		List<Trip> free = send("free", 100);
		this.world.run(5_000);
		assertThat(free).allMatch(Trip::isFinished);
		assertThat(startsWithin(10_000, named, usual)).containsExactly(100L, 20L);
		assertThat(held).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(paceOf("a")).isEqualTo(new TenantPace(0.0, TenantHold.ZERO_RATE));
		assertThat(paceOf(longName).rate()).isEqualTo(10);

		this.rates.putAll(Map.of("a", 5, longName, 0));
		this.world.run(6_000);
		assertThat(startsWithin(10_000, held, named)).containsExactly(50L, 0L);
	}

	@Test
	void failingBeanLeavesTheLastAnswerOrOneRecordASecond() {
		this.rates.put("a", 10);
		this.setup.tenantRate = (queue, tenant) -> this.rates.get(tenant).intValue();
		start(this.setup);
		List<Trip> known = send("a", 400);
		this.world.run(5_000);
		this.rates.clear();
		List<Trip> unknown = send("b", 100);
		this.world.run(6_000);
		assertThat(startsWithin(10_000, known, unknown)).containsExactly(100L, 10L);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	@Variant(of = "lanesShareTheRateOfATenant")
	void groupKeepsTheRateWhereverTheRecordsAre(int partitionsWithRecords) {
		start(this.setup.on(3, 3).withReports().with("dispatch.tenant-rate", "30"));
		this.world.run(10_000);
		List<Trip> trips = this.world.send(1_500, (trip, number) -> trip.partition = number % partitionsWithRecords);
		assertThat(startsWithin(8_000, trips).get(0)).isLessThanOrEqualTo(8 * 30 + 11);
		assertThat(startsWithin(10_000, trips).get(0)).isBetween(295L, 305L);

		// The lender gets its part back, and the sum never exceeds the rate.
		this.world.send(300, (trip, number) -> trip.partition = 2);
		for (int second = 0; second < 8; second++) {
			assertThat(startsWithin(1_000, this.world.trips).get(0)).isLessThanOrEqualTo(34);
		}
		assertThat(startsWithin(5_000, this.world.trips.stream().filter((trip) -> trip.partition == 2).toList()).get(0))
			.isGreaterThanOrEqualTo(48);
	}

	@Test
	void floodOfATenantThatHasNeverStartedMovesAside() {
		this.rates.putAll(Map.of("held", 0, "slow", 0.1));
		start(withBean().with("buffer.max-size", "2MB"));
		List<Trip> held = this.world.send(3_000, (trip, number) -> {
			trip.tenant = "held";
			trip.bytes = 1_000;
		});
		send("slow", 3_000);
		List<Trip> healthy = send("b", 20);
		this.world.run(5_000);
		assertThat(healthy).allMatch(Trip::isFinished);
		assertThat(this.world.started).noneMatch((trip) -> trip.tenant.equals("held"));
		assertThat(Ledgers.deferred(this.world, World.SIDE)).isNotEmpty();
		this.rates.put("held", 100);
		this.world.run(8_000);
		assertThat(startsWithin(5_000, held).get(0)).isBetween(490L, 510L);
		this.rates.clear();
		this.world.finish(MINUTE);
		assertThat(this.world.trips).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	void operatorPausesATenantOnAllInstancesThroughAKill() {
		start(this.setup.on(2, 2).with("max-age", "20s"));
		this.world.operator.pauseTenant("a");
		this.world.run(Operator.LEARN_MILLIS);
		List<Trip> paused = this.world.send(100, (trip, number) -> trip.age = (number < 50) ? MINUTE : -10 * MINUTE);
		this.world.kill(this.world.instances.get(0));
		this.world.run(30_000);
		List<Trip> healthy = send("b", 100);
		this.world.run(1_000);
		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(healthy);
		assertThat(paused).noneMatch(Trip::isFinished);
		assertThat(paceOf("a")).isEqualTo(new TenantPace(null, TenantHold.PAUSE));
		assertThat(crashMark()).isEqualTo(CrashMark.NONE);
		this.world.operator.resumeTenant("a");
		this.world.run(Operator.LEARN_MILLIS + 2_000);
		assertThat(paused.subList(0, 50)).allMatch((trip) -> trip.letter != null);
		assertThat(paused.subList(50, 100)).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	void heldTenantIsDeferredWhenTheMemoryIsFull() {
		this.rates.put("held", 0);
		start(withBean().with("ordering", "key").with("buffer.max-size", "500KB"));
		this.world.send(2_000, (trip, number) -> {
			trip.tenant = "held";
			trip.key = "held" + number % 4;
			trip.bytes = 1_000;
		});
		List<Trip> healthy = this.world.send(20, (trip, number) -> trip.key = "card" + number);
		this.world.run(5_000);
		assertThat(healthy).allMatch(Trip::isFinished);
		assertThat(Ledgers.deferred(this.world)).singleElement().extracting("records").isEqualTo(2_000L);
		this.world.kill(this.world.instances.get(0));
		this.world.run(30_000);
		assertThat(crashMark()).isEqualTo(CrashMark.NONE);
		this.rates.clear();
		this.world.finish(MINUTE);
		assertThat(this.world.started.stream().filter((trip) -> trip.key.equals("held3")).map((trip) -> trip.offset))
			.hasSize(500)
			.isSorted();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void busyServiceGetsNoCallDuringItsDelay(boolean hasCircuitKeys) {
		start(hasCircuitKeys ? this.setup.withProviderKeys() : this.setup);
		Quota quota = new Quota(0);
		quota.refusal = new QueueBusyException(Duration.ofSeconds(90), null);
		for (int second = 0; second < 85; second++) {
			this.world.send(3, (trip, number) -> {
				trip.tenant = (number == 0) ? "b" : "a";
				trip.provider = (number == 1) ? "visa" : "amex";
				trip.quota = (number == 1) ? quota : null;
			});
			this.world.run(1_000);
		}
		assertThat(quota.refused).isOne();
		assertThat(this.world.trips)
			.filteredOn((trip) -> trip.tenant.equals("b") || (hasCircuitKeys && trip.quota == null))
			.allMatch(Trip::isFinished);
		quota.calls = 1_000;
		this.world.run(10_000);
		assertThat(this.world.trips).allMatch(Trip::isFinished);
	}

	@Test
	void delayOfABusyServiceHoldsItsTenantOnAllInstances() {
		start(this.setup.on(2, 2).withReports());
		this.world.run(5_000);
		Quota quota = new Quota(0);
		quota.refusal = new QueueBusyException(Duration.ofSeconds(40), null);
		this.world.send(1, (trip, number) -> trip.quota = quota);
		this.world.run(6_000);

		List<Trip> held = send("a", 10);
		List<Trip> others = send("b", 10);
		quota.calls = 1_000;
		this.world.run(33_000);

		assertThat(held).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(others).allMatch(Trip::isFinished);
		this.world.run(3_000);
		assertThat(held).allMatch(Trip::isFinished);
	}

	@ParameterizedTest
	@Cases(value = "200, 150", variants = { "300, 300", "2000, 20" })
	void tenantRunsAtItsRateBehindMoreBacklogsThanCanBeDeferred(int tenants, int each) {
		this.rates.put("quick", 10);
		start(withBean().with("dispatch.tenant-rate", "6/m"));
		this.world.send(tenants * each, (trip, number) -> trip.tenant = "slow" + number % tenants);
		List<Trip> quick = send("quick", 3_000);
		this.world.run(20_000);

		assertThat(startsWithin(10_000, quick).getFirst()).isBetween(90L, 105L);
		int before = this.world.started.size();
		this.world.run(20_000);
		assertThat(this.world.started.size() - before).isGreaterThan((200 + 2 * tenants) * 9 / 10);
	}

	@Test
	@Variant(of = "tenantRunsAtItsRateBehindMoreBacklogsThanCanBeDeferred")
	void droppedRecordsShareTheRateWithThoseOfAnotherPartition() {
		start(this.setup.on(1, 2).with("dispatch.tenant-rate", "6/m"));
		List<Trip> dropped = Ledgers.ofTenant(this.world.send(1_000 * 20, (trip, number) -> {
			trip.tenant = "slow" + number % 1_000;
			trip.partition = 0;
		}), "slow0");
		this.world.run(5_000);
		this.world.send(100, (trip, number) -> {
			trip.tenant = "slow0";
			trip.partition = 1;
		});
		this.world.run(MINUTE);

		assertThat(startsWithin(MINUTE, dropped).getFirst()).as("of six starts").isGreaterThanOrEqualTo(2);
	}

	/** An ordered partition fetches the dropped retries of all tenants in one line. */
	@Test
	void droppedRetryOfALimitedTenantDelaysNoOther() {
		this.rates.put("limited", 0.05);
		start(withBean().with("ordering", "key").with("buffer.max-size", "300KB"));
		this.world.run(3_000);
		List<Trip> all = this.world.send(20_000, (trip, number) -> {
			trip.tenant = (number < 10) ? "limited" : "free";
			trip.key = "key" + number;
			if (number < 10 || number % 40 == 0) {
				trip.bytes = 2_000;
				trip.retryAfter = 5_000;
				trip.retries = 15;
			}
		});
		this.world.run(50_000);

		assertThat(Ledgers.ofTenant(all, "free")).filteredOn((trip) -> trip.retryAfter > 0)
			.extracting((trip) -> trip.starts.size())
			.allMatch((attempts) -> attempts >= 9, "an attempt every five seconds");
	}

	@Test
	void findingNamesTheHeldBacklogsThatStopASidePartition() {
		start(this.setup.withReports().with("dispatch.tenant-rate", "1/h"));
		this.world.send(100 * 150, (trip, number) -> trip.tenant = "slow" + number / 150);
		this.world.run(15_000);
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).isEmpty();

		this.world.send(100 * 150, (trip, number) -> trip.tenant = "late" + number / 150);
		this.world.run(15_000);

		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.asString()
			.contains(World.SIDE, "held tenants stop the backlogs behind them");
	}

	@Test
	void holdDoesNotCountTowardsGivingUp() {
		start(withBean().with("retry.give-up-after", "40s").with("retry.max-attempts", 2));
		Trip failing = this.world.send(1, (trip, number) -> trip.looksLikeOutage = true).get(0);
		this.world.run(2_000);
		this.rates.put("a", 0);
		this.world.run(2 * MINUTE);
		this.rates.clear();
		this.world.run(20_000);
		assertThat(failing.starts).anyMatch((start) -> start > 2 * MINUTE);
		assertThat(failing.letter).isNull();
		this.world.run(40_000);
		assertThat(failing.letter).isNotNull();
	}

	@Test
	void deadlyRecordOfASlowTenantIsFoundBesideAHeldTenant() {
		this.rates.putAll(Map.of("held", 0, "slow", 0.2));
		start(withBean());
		send("held", 5);
		List<Trip> slow = this.world.send(8, (trip, number) -> {
			trip.tenant = "slow";
			trip.isDeadly = number == 3;
		});
		this.world.runUntil(10 * MINUTE, () -> slow.stream().allMatch(Trip::isFinished));
		assertThat(this.world.trips).filteredOn((trip) -> trip.letter != null).containsExactly(slow.get(3));
		this.world.run(30_000);
		assertThat(crashMark()).isEqualTo(CrashMark.NONE);
		List<Trip> healthy = this.world.send(50, (trip, number) -> trip.millis = 1_000);
		this.world.run(3_000);
		assertThat(healthy).allMatch(Trip::isFinished);
	}

	@Test
	void idleTenantsTakeNoMemory() {
		start(withBean().with("dispatch.tenant-rate", "6/m"));
		this.world.send(500, (trip, number) -> trip.tenant = "tenant" + number);
		this.world.run(8_000);
		assertThat(this.world.trips).allMatch(Trip::isFinished);
		// To be forgotten now would give each of them a second start too early.
		assertThat(this.world.instances.get(0).queue.lanes().tenantRates().size()).isEqualTo(500);
		this.world.run(5_000);
		assertThat(this.world.instances.get(0).queue.lanes().tenantRates().size()).isZero();
	}

	private Setup withBean() {
		this.setup.tenantRate = (queue, tenant) -> this.rates.get(tenant);
		return this.setup;
	}

	private void start(Setup chosen) {
		this.world = chosen.start();
		this.world.isWatched = false;
	}

	private List<Trip> send(String tenant, int count) {
		return this.world.send(count, (trip, number) -> trip.tenant = tenant);
	}

	/** Runs for some time, and counts the starts of each group of records in it. */
	@SafeVarargs
	private List<Long> startsWithin(long millis, List<Trip>... groups) {
		int before = this.world.started.size();
		this.world.run(millis);
		List<Trip> started = this.world.started.subList(before, this.world.started.size());
		return Stream.of(groups).map((group) -> started.stream().filter(group::contains).count()).toList();
	}

	private TenantPace paceOf(String tenant) {
		return this.world.instances.get(0).queue.engines().get(0).paceOf(tenant);
	}

	/** A mark in any commit of the group, or else none. */
	private CrashMark crashMark() {
		return this.world.kafka.commits.values()
			.stream()
			.flatMap((commit) -> AckedSetText.read(commit.offset(), commit.metadata()).stream())
			.map((set) -> set.mark().crash())
			.filter((mark) -> !mark.equals(CrashMark.NONE))
			.findAny()
			.orElse(CrashMark.NONE);
	}

}
