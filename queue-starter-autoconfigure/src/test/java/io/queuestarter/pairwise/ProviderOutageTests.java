package io.queuestarter.pairwise;

import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A provider that refuses connections stops no other, and the whole queue pauses only if
 * all fail. Each provider is a tenant; those whose name begins with "down" are down.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class ProviderOutageTests {

	private static final String TENANTS = "dispatch.tenant-header";

	private static final String KEYS = "circuit-breaker.key-header";

	private static final int BACKLOG = Effort.of(5_000, 100_000);

	/** The short backlog must not fit into the window either. */
	private static final int SMALL_WINDOW = 3_000;

	private World world;

	/** Whether the whole queue has paused at any time. */
	private boolean hasPaused;

	@ParameterizedTest
	@Cases(value = { TENANTS + ", 50, 1, 20", "none, 50, 1, 20", "none, 90, 1, 500" },
			variants = { KEYS + ", 50, 1, 20", TENANTS + ", 50, 1, 500", TENANTS + ", 99, 1, 20",
					TENANTS + ", 50, 20, 20", TENANTS + ", 50, 2000, 20", "none, 50, 1, 500", "none, 10, 1, 20" })
	@Variant(of = "recordsBehindABurstThatFailsAreReached")
	void healthyPartOfABacklogKeepsItsSpeed(String header, int percentDown, int tenants, long millis) {
		start(setup(header));
		SplittableRandom random = new SplittableRandom(1);
		List<Trip> healthy = send(BACKLOG, millis,
				(number) -> ((random.nextInt(100) < percentDown) ? "down" : "up") + random.nextInt(tenants));
		// The slots allow the first part, and the moves to the side topic take the rest.
		assertThat(millisToProcess(healthy)).isLessThan(healthy.size() * (millis + 10) / 200 + 2_000 + BACKLOG / 5);
		assertThat(this.hasPaused).isFalse();
		recover();
	}

	@ParameterizedTest
	@Cases(value = { TENANTS + ", 90", "none, 10" }, variants = { KEYS + ", 90", TENANTS + ", 10", "none, 3" })
	void recordsBehindABurstThatFailsAreReached(String header, int percentOfBacklog) {
		int burst = BACKLOG * percentOfBacklog / 100;
		start(setup(header));
		List<Trip> healthy = send(BACKLOG, 20, (number) -> (number / burst % 2 == 0) ? "down" : "up");
		// Without a header, a burst looks like an outage until a few trials have run.
		long pauses = header.equals("none") ? 50 / percentOfBacklog : 0;
		assertThat(millisToProcess(healthy)).isLessThan(4_000 * pauses + 2_000 + BACKLOG / 5);
		recover();
	}

	@ParameterizedTest
	@Cases(value = "1", variants = "2")
	void tenantPausesAloneBesideOneWithLittleTraffic(int instances) {
		start(setup(TENANTS).on(instances, 2).with("retry.give-up-after", "20s"));
		this.world.step = 100;
		for (int second = 0; second < 60; second++) {
			assertThat(millisToProcess(send(2, 20, (number) -> "up"))).isLessThan(500);
			send((second < 5) ? 120 : 2, 0, (number) -> "down");
			run(1_000, () -> false);
		}
		assertThat(this.hasPaused).isFalse();
		assertThat(pausedCircuits()).containsExactly("billing.down");
		assertThat(callsIn(10)).isBetween(9 * instances, 11 * instances);
		recover();
		assertThat(pausedCircuits()).isEmpty();
	}

	@ParameterizedTest
	@Cases(value = { "80", "5000" }, variants = "50000")
	void settingAppliesGiveUpAfterToAPausedTenant(int count) {
		start(setup(TENANTS).with("retry.give-up-after", "10s").with("retry.give-up-on-tenants", true));
		millisToProcess(send(2, 20, (number) -> "up"));
		send(count, 0, (number) -> "down");
		for (int second = 0; second < 14 + count / 1_000; second++) {
			assertThat(millisToProcess(send(2, 20, (number) -> "up"))).isLessThan(500 + count / 5);
			// The first records are found in the log, of which each step reads one poll.
			this.world.step = 100;
			run(1_000, () -> false);
			if (second == 5) {
				assertThat(pausedCircuits()).containsExactly("billing.down");
			}
		}
		assertThat(this.world.trips).filteredOn((trip) -> trip.letter != null)
			.hasSize(count)
			.allMatch((trip) -> trip.deadLettered - trip.sent >= 10_000);

		this.world.down.clear();
		assertThat(this.world.send(1, (trip, number) -> trip.tenant = "down")).allSatisfy((trip) -> {
			this.world.finish(5_000);
			assertThat(trip.successes).isOne();
		});
	}

	@ParameterizedTest
	@Cases(value = { "1", "2000" }, variants = { "3", "40" })
	void queuePausesIfAllTenantsFail(int tenants) {
		start(setup(TENANTS));
		millisToProcess(send(tenants, 20, (number) -> "up" + number));
		List<Trip> failing = send(2_000, 20, (number) -> "up" + number % tenants);
		failing.forEach((trip) -> this.world.down.add(trip.tenant));
		run(2_000, () -> false);
		assertThat(pausedCircuits()).containsExactly("billing");
		assertThat(this.world.started.size() - tenants).isLessThan(600);
		assertThat(callsIn(10)).isBetween(9, 11);
		recover();
	}

	@Test
	void trialsReachTheSmallTenantThatIsBack() {
		start(setup(TENANTS));
		this.world.down.add("up");
		List<Trip> small = send(1_000, 0, (number) -> (number < 5) ? "up" : "down");
		run(10_000, () -> false);
		assertThat(pausedCircuits()).containsExactly("billing");
		this.world.down.remove("up");
		for (int step = 0; step < 200; step++) {
			send(1, 0, (number) -> "down");
			this.world.run(this.world.step);
		}
		assertThat(small).allMatch(Trip::isFinished);
		assertThat(pausedCircuits()).containsExactly("billing.down");
		recover();
	}

	@Test
	@Variant(of = "recordsBehindABurstThatFailsAreReached")
	void healthyRecordsPassMoreFailingOnesThanTheSideTopicsWindowHolds() {
		start(new Setup());
		this.world.down.add("down");
		SplittableRandom random = new SplittableRandom(1);
		long due = this.world.millis() + 3_000;
		// All pass through the side topic, where the failing ones fill the commit
		// metadata.
		List<Trip> healthy = this.world.send(Effort.of(30_000, 100_000), (trip, number) -> {
			trip.tenant = (random.nextInt(Effort.of(5, 2)) == 0) ? "down" : "up";
			trip.due = due;
		}).stream().filter((trip) -> trip.tenant.equals("up")).toList();
		assertThat(millisToProcess(healthy)).isLessThan(Effort.of(20_000, 60_000));
		recover();
	}

	@Test
	@Variant(of = "settingAppliesGiveUpAfterToAPausedTenant")
	void burstOfAHealthyTenantPassesALargePausedBacklog() {
		// The paused records do not fit into this buffer.
		start(new Setup().with(TENANTS, "tenant").with("buffer.max-size", "600KB"));
		millisToProcess(send(14_000, 20, (number) -> (number % 100 == 99) ? "up" : "down"));
		this.world.run(2_000);
		assertThat(millisToProcess(send(2_000, 100, (number) -> "up"))).isLessThan(3_000);
		recover();
	}

	@Test
	void accountWhoseQuotaIsSpentDoesNotKeepTheLimitLow() {
		start(new Setup());
		this.world.outage = TooManyRequests::new;
		List<Trip> healthy = send(5_000, 1_000, (number) -> (number % 50 == 0) ? "down" : "up");
		this.world.run(3_000);
		assertThat(queue().figures().inFlight()).isLessThan(150);
		this.world.run(7_000);
		long before = Shop.finished(healthy);
		this.world.run(10_000);
		assertThat(Shop.finished(healthy) - before).as("nine tenths of what 250 slots allow").isGreaterThan(2_250);
		recover();
	}

	@Test
	void tenantStaysPausedWhenAnotherEndsThePauseOfAll() {
		start(setup(TENANTS));
		send(50, 0, (number) -> "down");
		this.world.run(1_500);
		assertThat(millisToProcess(send(1, 20, (number) -> "up"))).isLessThan(200);
		assertThat(pausedCircuits()).containsExactly("billing.down");
		recover();
	}

	@Test
	void badRecordsOfOneCircuitKeyPauseNoOther() {
		start(setup(KEYS));
		this.world.send(200, (trip, number) -> trip.isPoison = true);
		this.world.run(1_000);
		assertThat(millisToProcess(this.world.send(1, (trip, number) -> {
			trip.tenant = "b";
			trip.isPoison = true;
		}))).as("the delays of its ten attempts").isLessThan(16_000);
		assertThat(pausedCircuits()).containsExactly("billing.a");
	}

	/** Only bad records are left in the pause, so only the retry can end it. */
	@ParameterizedTest
	@Cases(value = "70000", variants = "50000")
	void dueRetryIsTriedBeforeTheRecordsThatKeepFailing(long delay) {
		start(setup(KEYS));
		Trip later = this.world.send(1, (trip, number) -> trip.retryAfter = delay).get(0);
		this.world.send(60, (trip, number) -> trip.looksLikeOutage = true);
		this.world.run(delay - 1_000);
		assertThat(pausedCircuits()).containsExactly("billing.a");

		assertThat(millisToProcess(List.of(later))).isLessThan(4_000);
	}

	@Test
	@Variant(of = "FailureMatrixTests#topicOfBadRecordsIsNotEmptiedIntoTheDeadLetterTopic")
	void longCallsLetABrokenHandlerDeadLetterNoRecord() {
		start(new Setup());
		send(20, 25_000, (number) -> "up");
		this.world.run(1_000);
		for (int step = 0; step < 500; step++) {
			this.world.send(4, (trip, number) -> trip.isPoison = true);
			this.world.run(this.world.step);
		}
		assertThat(pausedCircuits()).containsExactly("billing");
		assertThat(Shop.finished(this.world.trips)).isZero();
	}

	@Test
	void badRecordsOfOneTenantAreStillDeadLettered() {
		start(setup(TENANTS));
		this.world.send(1_000, (trip, number) -> {
			trip.isPoison = number % 2 == 0;
			trip.tenant = trip.isPoison ? "bad" : "good";
			trip.millis = 20;
		});
		this.world.finish(25_000);
		assertThat(this.world.trips).allMatch((trip) -> (trip.letter != null) == trip.isPoison);
	}

	@Test
	void pauseOfATenantEndsOnceAnOperatorHasDeadLetteredItsRecords() {
		start(setup(TENANTS));
		this.world.step = 1_000;
		millisToProcess(send(200, 20, (number) -> (number % 2 == 0) ? "up" : "down"));
		this.world.run(11 * Shop.MINUTE);
		this.world.trips.forEach((trip) -> trip.hasFailed = true);
		assertThat(queue().deadLetterPaused(false)).isEqualTo(100);
		this.world.run(11 * Shop.MINUTE);
		assertThat(pausedCircuits()).isEmpty();
	}

	private static Setup setup(String header) {
		Setup setup = header.equals("none") ? new Setup() : new Setup().with(header, "tenant");
		return (BACKLOG < 100_000) ? setup.with("ledger.capacity", SMALL_WINDOW) : setup;
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(5_000);
		this.world.step = 20;
	}

	/** Returns the healthy records. */
	private List<Trip> send(int count, long healthyMillis, IntFunction<String> tenants) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = tenants.apply(number);
			trip.bytes = 200;
			if (trip.tenant.startsWith("down")) {
				this.world.down.add(trip.tenant);
			}
			else {
				// Real calls do not all end in the same step.
				trip.millis = healthyMillis + 20 * (number % 2);
			}
		}).stream().filter((trip) -> !trip.tenant.startsWith("down")).toList();
	}

	private long millisToProcess(List<Trip> trips) {
		long start = this.world.millis();
		run(3 * Shop.MINUTE, () -> trips.stream().allMatch(Trip::isFinished));
		return this.world.millis() - start;
	}

	private void run(long mostMillis, BooleanSupplier isDone) {
		this.world.runAtMost(mostMillis, () -> {
			this.hasPaused |= queue().figures().isPausedByOutage();
			return isDone.getAsBoolean();
		});
	}

	private int callsIn(int seconds) {
		int before = this.world.started.size();
		this.world.run(1_000L * seconds);
		return this.world.started.size() - before;
	}

	private List<String> pausedCircuits() {
		return queue().figures().circuitStates().stream().filter(CircuitState::paused).map(CircuitState::name).toList();
	}

	private Queue queue() {
		return this.world.instances.get(0).queue;
	}

	private void recover() {
		this.world.down.clear();
		this.world.finish(3 * Shop.MINUTE);
		assertThat(this.world.trips.stream().filter((trip) -> trip.successes != 1).limit(5)).isEmpty();
	}

	@SuppressWarnings("serial")
	static class TooManyRequests extends IOException {

		int getStatusCode() {
			return 429;
		}

	}

}
