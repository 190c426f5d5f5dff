package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tenants and batches get their share of a scarce rate.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class SharedRateTests {

	private static final long MINUTE = 60_000;

	private final Setup tokens = new Setup().with("dispatch.rate.cost", "60000/m")
		.with("dispatch.rate.cost-header", "cost");

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key" })
	void eachTenantGetsHalfOfTheTokens(String ordering) {
		World world = this.tokens.with("dispatch.tenant-header", "tenant").with("ordering", ordering).start();
		send(world, 50, "large", 10_000);
		send(world, 900, "small", 100);

		world.run(2 * MINUTE);

		assertThat(started(world, "large")).isBetween(6L, 7L);
		assertThat(started(world, "small")).isBetween(500L, 610L);
	}

	@Test
	void eachTenantGetsHalfOfTheBytes() {
		World world = new Setup().with("dispatch.tenant-header", "tenant").with("dispatch.rate.size", "10KB").start();
		// The rule for idle slots knows no rate of bytes.
		world.isWatched = false;
		world.send(400, (trip, number) -> {
			trip.tenant = (number < 40) ? "large" : "small";
			trip.bytes = (number < 40) ? 20_000 : 1_000;
		});

		world.run(40_000);

		assertThat(started(world, "large")).isBetween(10L, 11L);
		// Copies in the side topic are larger, because of their headers.
		assertThat(started(world, "small")).isBetween(120L, 205L);
	}

	@Test
	void tenantThatSendsOneJobAtATimeGetsNoMoreThanItsHalf() {
		World world = this.tokens.with("dispatch.tenant-header", "tenant").start();
		send(world, 900, "small", 100);

		for (int second = 0; second < 120; second++) {
			if (world.trips.stream().filter((trip) -> trip.tenant.equals("large")).allMatch(Trip::isFinished)) {
				send(world, 1, "large", 10_000);
			}
			world.run(1_000);
		}

		assertThat(started(world, "large")).isBetween(5L, 7L);
	}

	@Test
	void streamOfNewTenantsStarvesNoBacklog() {
		World world = this.tokens.with("dispatch.tenant-header", "tenant").start();
		send(world, 200, "old", 100);

		for (int number = 0; number < 300; number++) {
			send(world, 1, "new" + number, 100);
			world.run(100);
		}

		assertThat(started(world, "old")).isGreaterThan(15);
	}

	@ParameterizedTest
	@CsvSource({ "records, 3000/m, unordered, 12", "records, 3000/m, partition, 12", "cost, 300000/m, unordered, 15",
			"records, 600/m, unordered, 61" })
	void batchesWaitForTheirShareOfTheRate(String limit, String rate, String ordering, int mostCalls) {
		Setup setup = limit.equals("cost") ? this.tokens : new Setup();
		World world = setup.withBatches(50).with("dispatch.rate." + limit, rate).with("ordering", ordering).start();
		world.run(5_000);
		send(world, 600, "a", 100);

		world.finish(2 * MINUTE);

		Map<Long, Long> calls = world.trips.stream()
			.collect(Collectors.groupingBy((trip) -> trip.starts.getFirst(), Collectors.counting()));
		List<Long> times = calls.keySet().stream().sorted().toList();
		assertThat(times).hasSizeLessThanOrEqualTo(mostCalls);
		assertThat(times.getLast() - 5_000).isLessThanOrEqualTo(rate.equals("600/m") ? 61_000 : 12_500);
	}

	@Test
	void retryOfAKeyWithABacklogDoesNotWaitForABatch() {
		World world = new Setup().withBatches(50)
			.with("dispatch.rate.records", "3000/m")
			.with("ordering", "key")
			.start();
		world.run(1_000);
		world.send(1, (trip, number) -> {
			trip.key = "card";
			trip.retryAfter = 2_000;
		});
		world.run(500);
		world.send(200, (trip, number) -> trip.key = "card");

		world.run(10_000);

		assertThat(world.trips).allMatch(Trip::isFinished);
	}

	@Test
	void fewRecordsDoNotWaitForABatch() {
		World world = new Setup().withBatches(50).with("dispatch.rate.records", "3000/m").start();
		world.run(5_000);

		send(world, 3, "a", 100);
		world.run(200);

		assertThat(world.started).hasSize(3);
	}

	private static void send(World world, int count, String tenant, int cost) {
		world.send(count, (trip, number) -> {
			trip.tenant = tenant;
			trip.key = tenant + number;
			trip.cost = Integer.toString(cost);
		});
	}

	private static long started(World world, String tenant) {
		return world.started.stream().filter((trip) -> trip.tenant.equals(tenant)).count();
	}

}
