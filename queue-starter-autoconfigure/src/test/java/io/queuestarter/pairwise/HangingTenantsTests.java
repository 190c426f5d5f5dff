package io.queuestarter.pairwise;

import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tenants whose calls hang until a timeout leave slots to the others, also to those that
 * have been quiet for long.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class HangingTenantsTests {

	private static final int BACKLOG = Effort.of(2_000, 150_000);

	/** Longer than the time for which a tenant counts as active. */
	private static final long QUIET_MILLIS = 37_000;

	private final Setup setup = new Setup().with("dispatch.tenant-header", "tenant");

	private World world;

	@ParameterizedTest
	@Cases(value = { "50, blocks, idle, 1", "50, mixed, active, 1" },
			variants = { "1, blocks, active, 1", "12, blocks, active, 1", "12, mixed, idle, 1", "12, blocks, idle, 2",
					"100, mixed, idle, 1" })
	@Variant(of = "timeoutsOfTheHandlersOwnClientLeaveSlots")
	void healthyRecordsWaitOnlyForTheCopying(int tenants, String layout, String before, int instances) {
		start(this.setup.on(instances, instances));
		if (before.equals("active")) {
			send(2 * tenants, 20, "hangs", tenants);
			this.world.run(1_000);
		}
		hang(tenants, layout);

		requirePromptOthers(3_000, QUIET_MILLIS, QUIET_MILLIS, 3_000, 3_000, QUIET_MILLIS);
		recover();
	}

	@ParameterizedTest
	@Cases(value = "ordering, key", variants = { "dispatch.adaptive.enabled, true", "dispatch.max-in-flight, 20",
			"dispatch.tenant-max-in-flight, 30", "dispatch.rate.records, 100", "buffer.max-size, 100KB" })
	void otherFeaturesChangeNothing(String key, String value) {
		start(this.setup.with(key, value));
		hang(12, "mixed");

		requirePromptOthers(3_000, QUIET_MILLIS, QUIET_MILLIS, 3_000);
		recover();
	}

	@Test
	void timeoutsOfTheHandlersOwnClientLeaveSlots() {
		start(this.setup);
		this.world.outage = () -> new SocketTimeoutException("Connect timed out");
		send(BACKLOG, 10_000, "down", 50).forEach((trip) -> this.world.down.add(trip.tenant));

		requirePromptOthers(3_000, QUIET_MILLIS, QUIET_MILLIS, 3_000);
	}

	@Test
	void slowTenantGetsTheSlotsThatAreKeptFromThem() {
		start(this.setup);
		hang(12, "mixed");
		this.world.run(3_000);
		List<Trip> slow = send(3_000, 2_000, "slow", 1);
		this.world.run(20_000);

		for (int timeouts = 0; timeouts < 2; timeouts++) {
			long before = Shop.finished(slow);
			this.world.run(30_000);
			assertThat(Shop.finished(slow) - before).as("a fifth of the slots").isGreaterThan(15 * 50);
		}
	}

	@Test
	void tenantThatAnswersGetsAllSlotsAfterItsFirstCalls() {
		start(this.setup);
		send(1_000, 5_000, "slow", 1);

		this.world.run(3_000);
		assertThat(this.world.instances.getFirst().queue.figures().inFlight()).isEqualTo(188);
		this.world.run(5_000);
		assertThat(this.world.instances.getFirst().queue.figures().inFlight()).isEqualTo(250);
	}

	private void start(Setup chosen) {
		this.world = chosen.start();
		this.world.isWatched = false;
		this.world.run(5_000);
	}

	private void hang(int tenants, String layout) {
		int partitions = this.world.kafka.partitions(World.TOPIC).size();
		this.world.send(BACKLOG, (trip, number) -> {
			trip.tenant = "hangs"
					+ (layout.equals("blocks") ? number * tenants / BACKLOG : number / partitions % tenants);
			trip.key = trip.tenant + "." + number % 20;
			this.world.hanging.add(trip.tenant);
		});
	}

	private List<Trip> send(int count, long millis, String name, int tenants) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = name + number % tenants;
			trip.key = name + number;
			trip.millis = millis;
		});
	}

	/** Sends healthy records after each of these times. */
	private void requirePromptOthers(long... pauses) {
		List<Trip> healthy = new ArrayList<>();
		for (long millis : pauses) {
			this.world.run(millis);
			healthy.addAll(send(10, 20, "up", 5));
		}
		long copying = 2_000 + BACKLOG / 5;
		this.world.run(copying);
		assertThat(healthy.stream().map((trip) -> trip.processed - trip.sent)).allMatch((wait) -> wait < copying);
	}

	private void recover() {
		this.world.hanging.clear();
		this.world.finish(10 * Shop.MINUTE);
		assertThat(this.world.trips.stream().filter((trip) -> trip.successes != 1).limit(5)).isEmpty();
	}

}
