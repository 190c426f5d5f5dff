package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Refusals slow only the tenant or circuit key that gets them, and cost no record.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class RefusalTests {

	private static final long MINUTE = 60_000;

	@ParameterizedTest
	@CsvSource({ "dispatch.tenant-header, 0, false", "dispatch.tenant-header, 5, false",
			"dispatch.tenant-header, 0, true", "circuit-breaker.key-header, 0, false",
			"circuit-breaker.key-header, 5, true" })
	@Variant(of = "tenantGetsItsSlotsBackAMinuteAfterItsLastRefusal")
	void othersKeepTheirSlots(String header, int capacity, boolean isResource) {
		World world = start(new Setup().with(header, "tenant"));
		Quota quota = quota(capacity, isResource);
		List<Trip> refused = world.send(3_000, (trip, number) -> {
			trip.tenant = "busy" + number % 2;
			trip.quota = quota;
			trip.millis = 500;
		});
		world.run(20_000);

		List<Trip> others = world.send(1_000, Shop.taking(1_000));
		world.run(8_000);

		assertThat(Shop.finished(others)).isEqualTo(1_000);
		assertThat(world.instances.get(0).queue.figures().limit()).isEqualTo(250);
		assertThat(quota.refused).as("the backlog is not tried out").isLessThan(refused.size());
		assertThat((double) Shop.finished(refused)).isGreaterThanOrEqualTo(0.7 * capacity * 2 * 28);
		requireRecovery(world, quota);
	}

	/** With one tenant, only that tenant's calls to the provider are refused. */
	@ParameterizedTest
	@Cases(value = { "0, 5, false", "0, 0, true", "1, 0, false", "40, 5, false" },
			variants = { "0, 5, true", "0, 0, false", "1, 5, true", "3, 5, false", "40, 0, false", "3000, 5, false" })
	void circuitKeyThatIsNotTheTenantSlowsNoOther(int tenants, int capacity, boolean isResource) {
		World world = start(((tenants > 0) ? new Setup().with("dispatch.tenant-header", "tenant") : new Setup())
			.withProviderKeys());
		Quota quota = (tenants > 0) ? quotaWithoutDelay(capacity, isResource) : quota(capacity, isResource);
		List<Trip> refused = world.send(3_000, (trip, number) -> {
			trip.tenant = "shop" + number % Math.max(1, tenants);
			trip.provider = "amex";
			trip.quota = quota;
			trip.millis = 500;
		});
		world.run(20_000);

		List<Trip> others = world.send(1_000, (trip, number) -> {
			trip.tenant = "shop" + number % 2;
			trip.provider = (tenants == 1 && number % 2 == 1) ? "amex" : "visa";
			trip.millis = 1_000;
		});
		world.run(8_000);

		assertThat(Shop.finished(others)).isEqualTo(1_000);
		assertThat(quota.refused).as("the backlog is not tried out").isLessThan(refused.size());
		assertThat((double) Shop.finished(refused)).isGreaterThanOrEqualTo(0.7 * capacity * 2 * 28);
		requireRecovery(world, quota);
	}

	@ParameterizedTest
	@Cases(value = { "buffer.max-size, 1MB", "ledger.capacity, 1000" },
			variants = { "ordering, key", "retry.side-topic, none" })
	@Variant(of = "smallProviderIsKeptBusyAndRarelyRefusesBesideTheBacklogOfAnother")
	void backlogOfARefusedCircuitKeyKeepsItsServiceBusy(String setting, String value) {
		World world = start(new Setup().withProviderKeys().with(setting, value));
		Quota quota = new Quota(20);
		List<Trip> refused = world.send(4_000, (trip, number) -> {
			trip.provider = "amex";
			trip.key = "card" + number % 500;
			trip.quota = quota;
			trip.bytes = 1_000;
			trip.millis = 500;
		});

		world.run(MINUTE);

		assertThat(Shop.finished(refused)).isGreaterThan(2_400 * 3 / 4);
		requireRecovery(world, quota);
	}

	@ParameterizedTest
	@Cases(value = "unordered", variants = "key")
	void smallProviderIsKeptBusyAndRarelyRefusesBesideTheBacklogOfAnother(String ordering) {
		World world = start(
				new Setup().withProviderKeys().with("dispatch.max-in-flight", 50).with("ordering", ordering));
		Quota quota = new Quota(5);
		world.send(6_000, (trip, number) -> {
			trip.provider = (number % 5 == 0) ? "amex" : "visa";
			trip.key = "card" + number % 2_000;
			trip.quota = (number % 5 == 0) ? quota : null;
			trip.millis = 400;
		});

		world.run(40_000);

		assertThat(world.trips.stream().filter((trip) -> trip.quota != null && trip.isFinished()).count())
			.isGreaterThan(500 * 7 / 10);
		assertThat(quota.refused).isLessThan(200);
		requireRecovery(world, quota);
	}

	@Test
	void successOfAnotherKeyDoesNotLiftTheLimitOfASmallService() {
		World world = start(
				new Setup().with("dispatch.tenant-header", "tenant").with("circuit-breaker.key-header", "provider"));
		Quota quota = new Quota(2);
		world.send(100, (trip, number) -> {
			trip.provider = "amex";
			trip.quota = quota;
			trip.millis = 20_000;
		});
		world.run(2_000);
		world.send(1, (trip, number) -> trip.provider = "visa");

		world.run(3 * MINUTE);

		assertThat(quota.refused).isLessThan(500);
	}

	@Test
	void pausedCircuitKeyDoesNotSlowTheTenantsThatUseIt() {
		World world = start(
				new Setup().with("dispatch.tenant-header", "tenant").with("circuit-breaker.key-header", "provider"));
		Quota quota = new Quota(0);

		for (int second = 0; second < 30; second++) {
			world.send(100, (trip, number) -> {
				trip.tenant = "shop" + number % 3;
				trip.provider = (number % 5 == 0) ? "amex" : "visa";
				trip.quota = (number % 5 == 0) ? quota : null;
				trip.millis = 500;
			});
			world.run(1_000);
		}

		assertThat(world.trips.stream()
			.filter((trip) -> trip.quota == null && trip.sent > 20_000 && trip.processed > trip.sent + 3_000)
			.count()).isZero();
		requireRecovery(world, quota);
	}

	@ParameterizedTest
	@Cases(value = { "3, true", "1000, false" },
			variants = { "1, true", "30, true", "1000, true", "1, false", "3, false", "30, false" })
	@Variant(of = "circuitKeyThatIsNotTheTenantSlowsNoOther")
	void serviceThatAllTenantsShareIsKeptBusy(int tenants, boolean isResource) {
		World world = start(new Setup().with("dispatch.tenant-header", "tenant"));
		Quota quota = quotaWithoutDelay(20, isResource);
		world.send(3_000, (trip, number) -> {
			trip.tenant = "shop" + number % tenants;
			trip.quota = quota;
			trip.millis = 500;
		});

		world.run(MINUTE);

		assertThat(Shop.finished(world.trips)).isGreaterThan(2_400 * 4 / 5);
		requireRecovery(world, quota);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 100 })
	@Variant(of = "refusedTenantDoesNotProlongACrashSearch")
	void queuePausesIfAllTenantsAreRefusedForLong(int tenants) {
		World world = start(new Setup().with("dispatch.tenant-header", "tenant").with("retry.give-up-after", "5m"));
		Quota quota = new Quota(0);
		world.step = 1_000;
		world.send(300, (trip, number) -> {
			trip.tenant = "shop" + number % tenants;
			trip.quota = quota;
		});

		world.run(20 * MINUTE);

		assertThat(world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();
		assertThat(quota.refused).isLessThan(2_000);
		requireRecovery(world, quota);
	}

	@Test
	void tenantGetsItsSlotsBackAMinuteAfterItsLastRefusal() {
		World world = start(new Setup().with("dispatch.tenant-header", "tenant"));
		Quota quota = new Quota(2);
		world.send(100, Shop.taking(1_000).andThen((trip, number) -> trip.quota = quota));
		world.finish(10 * MINUTE);
		assertThat(world.trips).as("some were refused").anyMatch((trip) -> trip.starts.size() > 1);
		world.run(MINUTE);

		List<Trip> later = world.send(200, Shop.taking(1_000));
		world.run(6_000);

		assertThat(later).allMatch(Trip::isFinished);
	}

	/** After ten minutes, the refusals count as an outage. */
	@Test
	@Variant(of = "refusedTenantDoesNotProlongACrashSearch")
	void tenantThatIsRefusedForLongDelaysNoOther() {
		World world = start(new Setup().with("dispatch.tenant-header", "tenant"));
		Quota quota = new Quota(0);
		world.send(300, (trip, number) -> {
			trip.tenant = "busy";
			trip.quota = quota;
		});

		while (world.millis() < 20 * MINUTE) {
			List<Trip> others = world.send(30, Shop.taking(1_000));
			world.run(5_000);
			assertThat(others).allMatch((trip) -> trip.processed < trip.sent + 1_500);
		}

		requireRecovery(world, quota);
	}

	@Test
	void refusedTenantDoesNotProlongACrashSearch() {
		World world = new Setup().with("dispatch.tenant-header", "tenant").start();
		world.isWatched = false;
		Quota quota = new Quota(0);
		world.send(300, (trip, number) -> {
			trip.tenant = "busy";
			trip.quota = quota;
		});
		for (int kill = 0; kill < 2; kill++) {
			world.run(1_000);
			world.kill(world.instances.get(0));
			world.runUntil(MINUTE, () -> !world.instances.isEmpty());
		}

		List<Trip> others = world.send(100, Shop.taking(100));
		world.run(30_000);

		assertThat(Shop.finished(others)).isEqualTo(100);
		requireRecovery(world, quota);
	}

	private static Quota quota(int capacity, boolean isResource) {
		Quota quota = new Quota(capacity);
		quota.refusal = isResource ? new RejectedExecutionException() : quota.refusal;
		return quota;
	}

	/** A delay would leave the service idle, because it holds the tenant. */
	private static Quota quotaWithoutDelay(int capacity, boolean isResource) {
		Quota quota = quota(capacity, isResource);
		quota.refusal = isResource ? quota.refusal : new QueueBusyException(Duration.ZERO, null);
		return quota;
	}

	private static World start(Setup setup) {
		World world = setup.start();
		world.isWatched = false;
		world.run(1_000);
		return world;
	}

	private static void requireRecovery(World world, Quota quota) {
		quota.calls = Integer.MAX_VALUE;
		world.finish(MINUTE);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null);
	}

}
