package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Up to 100 tenants that are down delay the others only while their records are copied,
 * and an outage of all tenants copies nothing. Tenants whose name begins with "down" are
 * down.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class DownTenantsTests {

	/** The records of all tenants that are down. */
	private static final int BACKLOG = Effort.of(6_000, 150_000);

	/** The short backlog must not fit into the window either. */
	private static final int WINDOW = Effort.of(1_500, 100_000);

	/** A second to notice the outage, and the copies at 5,000 records a second. */
	private static final long COPYING_MILLIS = 1_000 + BACKLOG / 5;

	private World world;

	private boolean isPaused;

	/** Pauses of the whole queue. */
	private int pauses;

	private int lowestLimit = Integer.MAX_VALUE;

	@ParameterizedTest
	@Cases(value = { "12, blocks, idle", "50, mixed, active", "100, blocks, restart" },
			variants = { "12, blocks, active", "12, mixed, idle", "12, mixed, restart", "50, blocks, idle",
					"50, blocks, active", "50, mixed, idle", "100, mixed, idle", "100, blocks, active",
					"100, mixed, restart", "3, blocks, active" })
	void healthyRecordsWaitOnlyForTheCopying(int tenants, String layout, String before) {
		start(setup());
		if (!before.equals("idle")) {
			millisToProcess(send(20, (number) -> "up" + number));
		}
		sendBacklog(tenants, layout);
		run(5_000, () -> false);
		if (before.equals("restart")) {
			this.world.deploy(setup());
			run(5_000, () -> false);
		}
		assertThat(millisToProcess(send(61, (number) -> "up" + number % 20))).isLessThan(COPYING_MILLIS);

		int earlierPauses = this.pauses;
		for (int second = 0; second < 10; second++) {
			sendBacklog(tenants, 100, layout);
			assertThat(millisToProcess(send(5, (number) -> "up" + number))).isLessThan(500);
			run(1_000, () -> false);
		}
		assertThat(this.pauses).isEqualTo(earlierPauses);
		assertThat(this.lowestLimit).isEqualTo(250);
		recover();
	}

	@ParameterizedTest
	@Cases(value = "1, 3", variants = "2, 4")
	void partitionsThatFillTheMemoryMakeRoomForAnother(int instances, int partitions) {
		start(setup().on(instances, partitions).with("buffer.max-size", "200KB"));
		sendBacklog(12, "mixed");
		run(5_000, () -> false);
		assertThat(millisToProcess(send(1, (number) -> "up"))).isLessThan(COPYING_MILLIS);
		recover();
	}

	@ParameterizedTest
	@Cases(value = { "3, 1", "30, 0", "2000, 0" }, variants = { "1, 0", "3, 0", "12, 0", "12, 1", "30, 1", "2000, 1" })
	void outageOfAllTenantsPausesThemAndCopiesNoBacklog(int tenants, int idleTenants) {
		// A tenant that has no record in the outage never fails.
		start(setup().withLanes());
		millisToProcess(send(tenants + idleTenants, (number) -> "up" + number));
		List<Trip> failing = send(BACKLOG, (number) -> "up" + number % tenants);
		failing.forEach((trip) -> this.world.down.add(trip.tenant));
		run(10_000, () -> false);

		int calls = this.world.started.size();
		int copies = copies();
		run(10_000, () -> false);
		boolean pauseAlone = tenants < 10 && idleTenants > 0;
		assertThat(this.world.started.size() - calls).isLessThanOrEqualTo(11 * (pauseAlone ? tenants : 1));
		assertThat(copies).as("those of the time before the pause").isLessThan(Math.min(WINDOW, BACKLOG / 4));
		assertThat(copies() - copies).as("those of trials").isLessThanOrEqualTo(this.world.started.size() - calls + 1);

		List<Trip> ofOtherLane = this.world.send(1, (trip, number) -> trip.lane = "test");
		assertThat(millisToProcess(ofOtherLane)).isLessThan(2 * COPYING_MILLIS);
		recover();
		assertThat(this.lowestLimit).as("the slow start").isLessThan(250);
	}

	@Test
	void tenantThatAnOperatorHasPausedIsNoReasonToCopyAndStopsNoOther() {
		start(setup());
		this.world.operator.pauseTenant("held");
		sendBacklog(12, 1_000, "mixed");
		run(3_000, () -> false);
		int copies = copies();
		send(BACKLOG / 2, (number) -> "held");
		run(3_000, () -> false);
		assertThat(copies() - copies).as("the records that have failed").isLessThan(300);
		assertThat(millisToProcess(send(1, (number) -> "up"))).isLessThan(COPYING_MILLIS);
		this.world.operator.resumeTenant("held");
		recover();
	}

	@Test
	void tenantPausesAgainAfterADeploymentAlthoughAllItsRecordsHaveFailedBefore() {
		start(setup().with("ledger.capacity", 100));
		this.world.send(500, (trip, number) -> {
			trip.tenant = "down";
			trip.looksLikeOutage = number % 10 > 0;
		});
		run(10_000, () -> false);
		assertThat(this.world.trips).noneMatch((trip) -> trip.starts.isEmpty());

		this.world.deploy(setup());
		millisToProcess(send(1, (number) -> "up"));
		run(10_000, () -> false);
		int calls = this.world.started.size();
		run(10_000, () -> false);

		assertThat(this.world.started.size() - calls).isLessThanOrEqualTo(11);
		this.world.trips.forEach((trip) -> trip.looksLikeOutage = false);
		recover();
	}

	@Test
	void copyingEndsOnceTooManyTenantsHaveFailed() {
		start(setup());
		sendBacklog(500, "blocks");
		run(20_000, () -> false);
		assertThat(this.isPaused).isTrue();
		assertThat(copies()).isLessThanOrEqualTo(BACKLOG / 5 + WINDOW / 4);
		recover();
	}

	/** The search keeps the name of each tenant that it has passed. */
	@Test
	@Variant(of = "copyingEndsOnceTooManyTenantsHaveFailed")
	void searchForAHealthyTenantEndsAfterAThousandThatCannotStart() {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant").with("ledger.capacity", 1_500);
		setup.tenantRate = (queue, tenant) -> tenant.equals("down") ? null : 0;
		start(setup);
		// The rate of a tenant is known only while one of its records waits.
		send(1_100, (number) -> "held" + number);
		run(3_000, () -> false);
		long polled = this.world.kafka.polled;
		send(3_000, (number) -> "down");
		send(10_000, (number) -> "held" + number % 1_100);
		run(3_000, () -> false);

		assertThat(this.isPaused).isTrue();
		assertThat(this.world.kafka.polled - polled).as("the outage, and a thousand further tenants")
			.isBetween(4_000L, 6_000L);
	}

	@Test
	void floodOfAPausedTenantMovesAsFastAsItIsSent() {
		start(setup());
		send(100, (number) -> (number == 0) ? "up" : "down");
		run(1_000, () -> false);
		millisToProcess(send(1, (number) -> "up"));
		List<Trip> healthy = new ArrayList<>();
		for (int step = 0; step < BACKLOG / 200; step++) {
			healthy.addAll(send(201, (number) -> (number < 200) ? "down" : "up"));
			this.world.run(this.world.step);
		}
		millisToProcess(healthy);
		assertThat(healthy.stream().mapToLong((trip) -> trip.starts.getFirst() - trip.sent).max().orElseThrow())
			.isLessThan(200);
		recover();
	}

	@ParameterizedTest
	@Cases(value = { "1, false", "50, false" }, variants = { "1, true", "50, true" })
	@Variant(of = "tenantThatAnOperatorHasPausedIsNoReasonToCopyAndStopsNoOther")
	void floodOfASlowTenantRunsBehindThoseThatAreDownAndDelaysNoOther(int tenants, boolean restarts) {
		// Running calls would hold a small window, so a small buffer takes its place.
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant");
		start((BACKLOG < 100_000) ? setup.with("buffer.max-size", "1MB") : setup);
		sendBacklog(tenants, "blocks");
		millisToProcess(send(1, (number) -> "up"));
		run(2_000, () -> false);
		if (restarts) {
			this.world.deploy(setup);
			run(5_000, () -> false);
		}
		List<Trip> slow = this.world.send(BACKLOG * 4 / 5, (trip, number) -> {
			trip.tenant = "slow";
			trip.millis = 1_000;
		});
		assertThat(millisToProcess(send(5, (number) -> "up" + number))).as("the copying, and one slow call")
			.isLessThan(COPYING_MILLIS + 1_000);
		run(3_000, () -> false);

		long finished = Shop.finished(slow);
		for (int second = 0; second < 10; second++) {
			List<Trip> healthy = send(5, (number) -> "up" + number);
			run(1_000, () -> false);
			assertThat(healthy).allMatch(Trip::isFinished);
		}
		assertThat(Shop.finished(slow) - finished).as("four fifths of what 250 slots allow").isGreaterThan(2_000);
		recover();
	}

	@ParameterizedTest
	@Cases(value = { "paused, 1, 200000", "limited, 12, 10000" },
			variants = { "down, 1, 200000", "limited, 1, 400000" })
	@Variant(of = "partitionsThatFillTheMemoryMakeRoomForAnother")
	void largeRecordsOfStuckTenantsLeaveMemoryToASlowOne(String trouble, int partitions, int bytes) {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant").on(1, partitions);
		AtomicBoolean isHeld = new AtomicBoolean(!trouble.equals("down"));
		setup.tenantRate = (queue, tenant) -> (tenant.equals("slow") || !isHeld.get()) ? null
				: trouble.equals("paused") ? 0 : 0.1;
		start(setup);
		this.world.step = 50;
		this.world.send(50 * partitions * ((partitions > 1) ? 10 : 20), (trip, number) -> {
			trip.tenant = trouble + number / partitions % 50;
			trip.bytes = bytes;
			this.world.down.add(trouble.equals("down") ? trip.tenant : "");
		});
		millisToProcess(this.world.send(1, (trip, number) -> trip.tenant = "slow"));
		run(20_000, () -> false);

		List<Trip> slow = this.world.send(6_000, (trip, number) -> {
			trip.tenant = "slow";
			trip.millis = 1_000;
		});
		run(10_000, () -> false);
		long finished = Shop.finished(slow);
		run(10_000, () -> false);

		assertThat(Shop.finished(slow) - finished).as("four fifths of what 250 slots allow").isGreaterThan(2_000);
		// The records whose content was dropped come back.
		isHeld.set(false);
		recover();
	}

	private static Setup setup() {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant");
		return (BACKLOG < WINDOW * 2) ? setup : setup.with("ledger.capacity", WINDOW);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(5_000);
		this.world.step = 20;
	}

	private void sendBacklog(int tenants, String layout) {
		sendBacklog(tenants, BACKLOG, layout);
	}

	private void sendBacklog(int tenants, int count, String layout) {
		send(count, (number) -> "down" + (layout.equals("blocks") ? number * tenants / count : number % tenants));
	}

	/** Returns the records of the tenants whose name does not begin with "down". */
	private List<Trip> send(int count, IntFunction<String> tenants) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = tenants.apply(number);
			trip.bytes = 200;
			trip.millis = 20;
			if (trip.tenant.startsWith("down")) {
				this.world.down.add(trip.tenant);
			}
		}).stream().filter((trip) -> !trip.tenant.startsWith("down")).toList();
	}

	private long millisToProcess(List<Trip> trips) {
		long start = this.world.millis();
		run(Shop.MINUTE, () -> trips.stream().allMatch(Trip::isFinished));
		return this.world.millis() - start;
	}

	private void run(long mostMillis, BooleanSupplier isDone) {
		this.world.runAtMost(mostMillis, () -> {
			Queue queue = this.world.instances.getFirst().queue;
			this.pauses += (queue.figures().isPausedByOutage() && !this.isPaused) ? 1 : 0;
			this.isPaused = queue.figures().isPausedByOutage();
			queue.engines().forEach((lane) -> this.lowestLimit = Math.min(this.lowestLimit, lane.dispatcher().limit()));
			return isDone.getAsBoolean();
		});
	}

	private int copies() {
		return this.world.kafka.partitions(World.SIDE)
			.stream()
			.mapToInt((side) -> this.world.kafka.log(side).size())
			.sum();
	}

	private void recover() {
		this.world.down.clear();
		run(3_000, () -> false);
		this.world.step = 100;
		this.world.finish(5 * Shop.MINUTE);
		assertThat(this.world.trips.stream().filter((trip) -> trip.successes != 1).limit(5)).isEmpty();
	}

}
