package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The records that wait for a key or tenant do not take the memory of the others.
 */
@ExtendWith(Quiet.class)
class KeyMemoryTests {

	@ParameterizedTest
	@CsvSource({ "1,plain", "30,plain", "1,batches", "1,lanes" })
	void failingKeysLeaveMemoryForOthers(int keys, String feature) {
		Setup setup = Ledgers.strict();
		World world = Ledgers.start(switch (feature) {
			case "batches" -> setup.withBatches(20);
			case "lanes" -> setup.withLanes();
			default -> setup;
		});
		List<Trip> failing = world.send(1_500, (trip, number) -> {
			trip.key = "failing-" + number % keys;
			trip.bytes = 5_000;
			trip.isPoison = true;
		});
		List<Trip> healthy = world.send(200, (trip, number) -> {
			trip.key = "healthy-" + number;
			trip.bytes = 5_000;
		});

		Ledgers.await(world, healthy, 2_000);
		failing.forEach((trip) -> trip.isPoison = false);

		Ledgers.await(world, failing, 30_000);
		assertThat(Ledgers.repeats(world)).isZero();
		Ledgers.assertInOrder(world);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	@Variant(of = "keysThatFillTheMemoryAreDeferredInsteadOfDropped")
	void busyKeysLeaveMemoryForAnotherPartition(int keysPerPartition) {
		World world = Ledgers.start(Ledgers.strict().on(1, 3));
		List<Trip> busy = world.send(3_000, (trip, number) -> {
			trip.partition = number % 2;
			trip.key = "busy-" + number % (2 * keysPerPartition);
			trip.bytes = 5_000;
			trip.millis = 20L * keysPerPartition;
		});
		world.run(2_000);

		List<Trip> others = world.send(2_000, (trip, number) -> {
			trip.partition = 2;
			trip.key = "other-" + number % 200;
			trip.bytes = 5_000;
			trip.millis = 500;
		});

		// 200 calls at a time need five seconds, and the busy keys need 30 at their full
		// pace.
		long took = 2_000 + Ledgers.await(world, others, 6_000);
		Ledgers.await(world, busy, 36_000 - took);
		Ledgers.assertInOrder(world);
	}

	@ParameterizedTest
	@CsvSource({ "1,true", "20,true", "3,false" })
	void keysThatFillTheMemoryAreDeferredInsteadOfDropped(int keys, boolean fails) {
		World world = Ledgers.start(Ledgers.strict());
		world.send(3_000, (trip, number) -> {
			trip.key = "account-" + number % keys;
			trip.bytes = 5_000;
			trip.millis = 20;
			trip.isPoison = fails;
		});

		for (int look = 0; look < 30; look++) {
			world.run(100);
			world.instances.get(0).queue.records()
				.forEach((open) -> open.forEach((delivery) -> assertThat(delivery.polled().isDropped()).isFalse()));
		}
		assertThat(Ledgers.deferred(world)).hasSize(keys);
	}

	@ParameterizedTest
	@CsvSource({ "64,5,20000,40", "64,32,2600,15", "70,32,2400,1" })
	@Variant(of = "keysThatFillTheMemoryAreDeferredInsteadOfDropped")
	void keysThatFillTheMemoryLeaveEntriesForThoseThatFillTheWindow(int keys, int recordsPerKey, int bytes,
			int laterKeys) {
		World world = Ledgers.start(Ledgers.strict());
		world.send(keys * recordsPerKey, (trip, number) -> {
			trip.key = "large-" + number % keys;
			trip.bytes = bytes;
			trip.isPoison = true;
		});
		Ledgers.await(world, world.send(100, (trip, number) -> trip.key = "healthy-" + number), 5_000);
		List<Trip> later = world.send(60_000, (trip, number) -> {
			trip.isPoison = number % 2 == 0;
			trip.key = trip.isPoison ? "long-" + number / 2 % laterKeys : "healthy-" + number % 1_000;
		});

		Ledgers.await(world, later.stream().filter((trip) -> !trip.isPoison).toList(), 20_000);
	}

	/** Compaction could delete a dropped record, and fetching it again takes time. */
	@ParameterizedTest
	@CsvSource({ "1,500,true", "40,3000,false" })
	void nothingIsDroppedUnlessItBlocksOthers(int keys, int records, boolean fails) {
		World world = Ledgers.start(Ledgers.strict());
		world.send(records, (trip, number) -> {
			trip.key = "account-" + number % keys;
			trip.bytes = 5_000;
			trip.millis = 200;
			trip.isPoison = fails || number == 0;
		});

		for (int second = 0; second < 5; second++) {
			world.run(1_000);
			world.instances.get(0).queue.records()
				.forEach((open) -> open.forEach((delivery) -> assertThat(delivery.polled().isDropped()).isFalse()));
		}
	}

	@ParameterizedTest
	@Cases(value = { "key,8,false", "key,2000,true" }, variants = { "key,2000,false", "key,8,true" })
	@Variant(of = "HeldTenantsTests#slowTenantKeepsItsSlotsAndStopsNoOther")
	void slowProviderDoesNotDelayAnother(String ordering, int bytes, boolean isDown) {
		World world = Ledgers.start(new Setup().with("ordering", ordering).with("dispatch.tenant-header", "tenant"));
		world.step = 20;
		if (isDown) {
			world.down.add("slow");
		}
		world.send(8_000, (trip, number) -> {
			trip.key = "slow-" + number % 1_000;
			trip.tenant = "slow";
			trip.bytes = bytes;
			trip.millis = 2_000;
		});

		List<Trip> quick = new ArrayList<>();
		for (int round = 0; round < 100; round++) {
			world.run(200);
			int first = 5 * round;
			quick.addAll(world.send(5, (trip, number) -> {
				trip.key = "quick-" + (first + number) % 100;
				trip.tenant = "quick";
				trip.millis = 20;
			}));
		}
		Ledgers.await(world, quick, 1_000);
		world.down.clear();
		Ledgers.await(world, world.trips, 100_000);

		// It takes a second to learn that the provider's records are slow.
		assertThat(quick)
			.allSatisfy((trip) -> assertThat(trip.starts.get(0) - Math.max(trip.sent, quick.get(0).sent + 1_000))
				.isLessThan(1_000));
		assertThat(world.trips).allMatch((trip) -> trip.lastCopy == null && trip.letter == null);
		Ledgers.assertInOrder(world);
	}

}
