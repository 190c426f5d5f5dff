package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Half of the records go to a provider so slow that it could fill all slots.
 * {@code -Dtest.effort=long} runs the steady loads for two minutes.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class SlowProviderTests {

	private static final int SECONDS = Effort.of(20, 120);

	@ParameterizedTest
	// by, instances, partitions, slow call, bytes, healthy tenants, slow tenants
	@Cases(value = { "tenants, 1, 1, 2000, 1000, 1, 1", "lanes, 2, 12, 2000, 1000, 1, 1" },
			variants = { "tenants, 1, 1, 2000, 8, 1, 3", "tenants, 1, 12, 20000, 1000, 1, 1",
					"tenants, 1, 1, 20000, 8, 1, 1", "tenants, 2, 12, 2000, 1000, 10000, 1",
					"tenants, 1, 12, 20000, 8, 3, 20", "tenants, 1, 1, 2000, 8, 1000, 60",
					"lanes, 1, 1, 2000, 1000, 1, 1", "lanes, 1, 1, 20000, 8, 1, 1", "both, 1, 1, 2000, 1000, 1, 5000" })
	void healthyProviderIsPromptAndTheSlowOneKeepsItsRate(String by, int instances, int partitions, int slowMillis,
			int bytes, int healthyTenants, int slowTenants) {
		Providers providers = new Providers(by(by).on(instances, partitions));
		providers.slowMillis = slowMillis;
		providers.bytes = bytes;
		providers.healthyTenants = healthyTenants;
		providers.slowTenants = slowTenants;

		providers.run(SECONDS + ((slowMillis > 2_000) ? 32 : 9));

		assertThat(providers.prompt(SECONDS)).isGreaterThan(0.99);
		assertThat(providers.slowSlots(SECONDS)).isGreaterThanOrEqualTo(0.9 * 248 * instances);
		assertThat(providers.moved(true)).isZero();
		providers.finish();
	}

	@ParameterizedTest
	@ValueSource(strings = { "tenants", "lanes" })
	void runningRecordsThatFillTheMemoryDelayNobody(String by) {
		// As with records of 50 KB in the default buffer.
		Providers providers = new Providers(by(by).with("buffer.max-size", "1MB"));
		providers.bytes = 5_000;
		providers.perSecond = 400;

		providers.run(15);

		assertThat(providers.prompt(10)).isGreaterThan(0.99);
		assertThat(providers.slowSlots(10)).isGreaterThan(90);
	}

	@ParameterizedTest
	@ValueSource(strings = { "tenants", "lanes" })
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void tenTimesTheLoadNeedsTenTimesTheSlotsAndNothingElse(String by) {
		Providers providers = new Providers(by(by).with("dispatch.max-in-flight", 2_500));
		providers.perSecond = 10_000;
		providers.bytes = 8;

		providers.run(11);

		assertThat(providers.prompt(6)).isGreaterThan(0.99);
		assertThat(providers.slowSlots(6)).isGreaterThan(0.9 * 2_480);
	}

	@ParameterizedTest
	@Cases(value = "9, 40, 20", variants = "250, 1000, 160")
	void reserveFollowsWhatTheHealthyTenantNeeds(int slots, int perSecond, int healthyMillis) {
		Providers providers = new Providers(by("tenants").with("dispatch.max-in-flight", slots));
		providers.perSecond = perSecond;
		providers.healthyMillis = healthyMillis;
		providers.slowMillis = 5_000;

		providers.run(25);

		assertThat(providers.prompt(10)).isGreaterThan(0.99);
		assertThat(providers.slowSlots(10)).isGreaterThan(0.9 * (slots - perSecond * healthyMillis / 2_000.0));
	}

	@ParameterizedTest
	@Cases(value = { "tenants, pause", "lanes, restart" },
			variants = { "tenants, restart", "tenants, crash", "lanes, pause", "lanes, crash" })
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void healthyBacklogDoesNotWaitForTheSlowOne(String by, String event) {
		Providers providers = new Providers(by(by));
		World world = providers.world;
		providers.run(10);
		switch (event) {
			case "pause" -> world.operator.pause("");
			case "restart" -> world.leave(world.instances.get(0));
			default -> world.crash(world.instances.get(0));
		}
		providers.run(10);

		world.operator.resume("");
		if (world.instances.isEmpty()) {
			world.join();
		}
		providers.run(12);

		assertThat(providers.processed(true, 40)).isGreaterThan(15_900);
		assertThat(providers.prompt(5)).isGreaterThan(0.99);
		providers.finish();
	}

	@ParameterizedTest
	@Cases(value = "600, 2000, 200", variants = "20, 1000, 1000")
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void healthyTenantStopsMovingAfterAHiccup(int usualMillis, int hiccupMillis, int perSecond) {
		Providers providers = new Providers(by("tenants"));
		providers.bytes = 8;
		providers.perSecond = perSecond;
		providers.slowMillis = 20_000;
		providers.healthyMillis = usualMillis;
		providers.run(25);

		providers.healthyMillis = hiccupMillis;
		providers.run(3);
		providers.healthyMillis = usualMillis;
		providers.world.trips.stream().filter(Providers::isHealthy).forEach((trip) -> trip.millis = usualMillis);
		providers.run(25);
		long moved = providers.moved(true);
		providers.run(5);

		assertThat(providers.moved(true)).isEqualTo(moved);
		assertThat(providers.prompt(5)).isGreaterThan(0.99);
	}

	@ParameterizedTest
	@Cases(value = { "250, 100, 1000", "4, 100, 20" }, variants = "250, 1000, 1000")
	void tenantsThatHaveFinishedKeepHardlyASlot(int slots, int millis, int inARow) {
		World world = new Setup().with("circuit-breaker.key-header", "tenant")
			.with("dispatch.max-in-flight", slots)
			.start();
		world.isWatched = false;
		List<Trip> trips = world.send(10 * inARow, (trip, number) -> {
			trip.tenant = "tenant" + number / inARow;
			trip.millis = millis;
		});

		world.run(11L * inARow * millis / slots + 300);

		assertThat(trips.stream().filter((trip) -> !trip.isFinished()).count()).isZero();
	}

	@Test
	@Variant(of = "tenantAtItsLimitWaitsForNoSlot")
	void quickTenantThatCannotKeepUpMovesForAThirdOne() {
		Providers providers = new Providers(by("tenants").with("dispatch.max-in-flight", 32));
		providers.healthyTenants = 50;
		providers.change = (trip) -> {
			if (Providers.isHealthy(trip) && !trip.tenant.equals("healthy0")) {
				trip.tenant = "large";
				trip.millis = 200;
			}
		};

		providers.run(25);

		assertThat(providers.prompt(15)).isGreaterThan(0.99);
	}

	@ParameterizedTest
	@Cases(value = { "tenants, 50", "tenants, 1" }, variants = { "tenants, 250", "lanes, 0" })
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void timeoutsOfOneProviderLeaveTheOtherItsSlots(String by, int limit) {
		Setup setup = by(by).with("timeout", "5s");
		Providers providers = new Providers((limit > 0) ? setup.with("dispatch.tenant-max-in-flight", limit) : setup);
		providers.bytes = 300;
		providers.perSecond = (limit == 1) ? 60 : 1_000;
		providers.run(3);
		providers.world.hanging.add("slow0");

		providers.run(45);

		assertThat(providers.prompt(45)).isGreaterThan(0.99);
		providers.finish();
	}

	@ParameterizedTest
	@Cases(value = "dispatch.adaptive.enabled, true",
			variants = { "ledger.capacity, 1000", "fresh-first.after, 5s", "dispatch.rate.records, 2000",
					"circuit-breaker.key-header, tenant" })
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void otherFeaturesChangeNothing(String key, String value) {
		for (String by : List.of("tenants", "lanes")) {
			Providers providers = new Providers(by(by).with(key, value));

			providers.run(10);
			// While a limit rises, the healthy provider has a backlog, too.
			long moved = providers.moved(true);
			providers.run(10);

			assertThat(providers.prompt(10)).as(by).isGreaterThan(key.contains("adaptive") ? 0.95 : 0.99);
			assertThat(providers.moved(true)).as(by).isEqualTo(moved);
		}
	}

	@Test
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void tenantsTakeTurnsByStartsWhileTheRateBinds() {
		Providers providers = new Providers(by("tenants").with("dispatch.rate.records", 100));

		providers.run(15);

		assertThat(providers.processed(true, 10)).isBetween(450L, 550L);
		assertThat(providers.processed(false, 10)).isBetween(450L, 550L);
	}

	@ParameterizedTest
	@ValueSource(strings = { "dispatch.tenant-header", "circuit-breaker.key-header" })
	void tenantAtItsLimitWaitsForNoSlot(String header) {
		Providers providers = new Providers(
				new Setup().with(header, "tenant").with("dispatch.tenant-max-in-flight", 20));

		providers.run(5);

		assertThat(providers.prompt(5)).isEqualTo(1);
		assertThat(providers.slowSlots(4)).isEqualTo(20);
		assertThat(providers.queue().figures().waiting()).containsKey(WaitReason.TENANT)
			.doesNotContainKey(WaitReason.SLOT);
		assertThat(providers.queue().figures().buffered()).isZero();
		providers.finish();
	}

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key" })
	void circuitKeysShareTheSlotsButMoveNothing(String ordering) {
		Providers providers = new Providers(
				new Setup().with("circuit-breaker.key-header", "tenant").with("ordering", ordering));
		providers.perSecond = 100;
		providers.slowMillis = 20_000;

		providers.run(13);
		assertThat(providers.prompt(13)).isEqualTo(1);

		providers.run(30);
		assertThat(providers.moved(false)).isZero();
	}

	@Test
	void slowLaneOfAnOrderedQueueWaitsInItsLog() {
		Providers providers = new Providers(by("lanes").with("ordering", "key"));

		providers.run(25);

		assertThat(providers.prompt(25)).isGreaterThan(0.99);
		assertThat(providers.slowSlots(10)).isGreaterThan(225);
		assertThat(providers.moved(false)).isZero();
		providers.finish();
	}

	@Test
	void slowDefaultLaneMakesRoomForAnActiveLane() {
		Providers providers = new Providers(by("lanes"));
		providers.change = (trip) -> trip.lane = Providers.isHealthy(trip) ? "test" : "default";

		providers.run(20);

		assertThat(providers.prompt(20)).isGreaterThan(0.99);
	}

	@ParameterizedTest
	@Cases(value = "000", variants = "none")
	void backlogOfTheDefaultLaneStaysBesideAnIdleLaneOrATrickle(String endOfTestKeys) {
		Providers providers = new Providers(by("lanes"));
		providers.change = (trip) -> trip.lane = trip.key.endsWith(endOfTestKeys) ? "test" : "default";

		providers.run(20);

		assertThat(providers.world.kafka.records(World.SIDE)).isEmpty();
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	void lanesThatBothHaveABacklogMoveNoWaitingRecord(boolean hangs) {
		World world = by("lanes").with("ledger.capacity", 1_000).start();
		world.isWatched = false;
		if (hangs) {
			world.hanging.add("all");
		}
		world.send(10_000, (trip, number) -> {
			trip.lane = (number % 2 == 0) ? "default" : "test";
			trip.tenant = "all";
			trip.millis = 2_000;
		});

		world.run(25_000);

		// The 500 calls that hang in the slots move after half of their timeout.
		assertThat(world.kafka.records(World.SIDE).size()).isLessThanOrEqualTo(hangs ? 500 : 0);
	}

	@Test
	void floodOfATestLaneHidesNoRecordOfAnIdleDefaultLane() {
		World world = by("lanes").start();
		world.send(20_000, (trip, number) -> {
			trip.lane = "test";
			trip.bytes = 1_000;
			trip.millis = 2_000;
		});
		List<Trip> production = world.send(1, (trip, number) -> trip.millis = 20);

		world.run(4_000);

		assertThat(production).allMatch(Trip::isFinished);
	}

	@ParameterizedTest
	@CsvSource({ "10, true", "5000, false" })
	@Variant(of = "tenantAtItsLimitWaitsForNoSlot")
	void equalTenantsUseAllSlotsAndMoveOnlyIfEachHasABacklog(int tenants, boolean moves) {
		World world = by("tenants").start();
		world.send(10_000, (trip, number) -> {
			trip.tenant = "tenant" + number % tenants;
			trip.millis = 500;
		});

		world.run(10_000);

		assertThat(!world.kafka.isEmpty(World.SIDE)).isEqualTo(moves);
		assertThat(world.instances.get(0).queue.figures().inFlight()).isEqualTo(250);
	}

	@ParameterizedTest
	@Cases(value = "lanes", variants = "tenants")
	void surplusRunsInItsPartitionIfItCannotBeWritten(String by) {
		Providers providers = new Providers(by(by));
		providers.world.kafka.refuses = (topic) -> true;

		providers.run(15);

		assertThat(providers.slowSlots(10)).isGreaterThan(200);
		providers.finish();
	}

	@ParameterizedTest
	@Cases(value = "tenants", variants = "lanes")
	@Variant(of = "healthyProviderIsPromptAndTheSlowOneKeepsItsRate")
	void surplusMovesAgainOnceItCanBeWritten(String by) {
		Providers providers = new Providers(by(by));
		providers.world.kafka.refuses = (topic) -> true;
		providers.run(10);
		assertThat(providers.queue().copyWriter().counts().failures()).isPositive();

		providers.world.kafka.refuses = (topic) -> false;
		providers.run(20);

		assertThat(providers.prompt(5)).isGreaterThan(0.99);
		assertThat(providers.queue().copyWriter().problem()).isNull();
	}

	@ParameterizedTest
	@Cases(value = { "1000, 20, 2000, true", "100, 20, 2000, false", "1000, 1000, 2000, false" },
			variants = "1000, 20, 20000, true")
	@Variant(of = "tenantsThatHaveFinishedKeepHardlyASlot")
	void slowRecordsAreReportedWhileQuickOnesWaitForThem(int perSecond, int healthyMillis, int slowMillis,
			boolean isReported) {
		Providers providers = new Providers(new Setup());
		providers.perSecond = perSecond;
		providers.healthyMillis = healthyMillis;
		providers.slowMillis = slowMillis;
		LaneEngine lane = providers.queue().engines().get(0);

		providers.run(30);
		assertThat(lane.slowRecordsSince() != null).isEqualTo(isReported);

		providers.finish();
		providers.world.run(6_000);
		assertThat(lane.slowRecordsSince()).isNull();
	}

	private static Setup by(String what) {
		Setup setup = what.equals("tenants") ? new Setup() : new Setup().withLanes();
		return what.equals("lanes") ? setup : setup.with("dispatch.tenant-header", "tenant");
	}

}
