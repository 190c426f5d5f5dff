package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The first records of failing keys wait in the log if they would fill the memory.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class LargeFailingRecordsTests {

	private static final int LARGE = 150_000;

	private static final long MB = 1024 * 1024;

	private World world;

	private long mostBytes;

	@ParameterizedTest
	@CsvSource({ "40,150000,1,plain", "7,900000,1,plain", "40,150000,2,plain", "7,900000,5,plain", "40,150000,10,plain",
			"500,150000,1,plain", "500,150000,1,outage", "40,150000,2,outage", "40,150000,2,batches",
			"7,150000,10,batches", "40,150000,2,lanes", "40,150000,2,tenants", "40,150000,2,capacity",
			"40,150000,2,no side topic", "40,150000,2,letters", "120,150000,1,partitions", "40,150000,2,deployment",
			"40,150000,2,crash", "40,150000,1,no key", "40,150000,1,delay" })
	@Variant(of = "fetchedRetriesFailNoBatchOfHealthyRecords")
	void healthyKeysRun(int keys, int bytes, int recordsPerKey, String feature) {
		Setup setup = switch (feature) {
			case "batches" -> ordered().withBatches(20);
			case "lanes" -> ordered().withLanes();
			case "tenants" -> ordered().with("dispatch.tenant-header", "tenant");
			case "capacity" -> ordered().with("ledger.capacity", 100_000);
			case "no side topic" -> ordered().with("retry.side-topic", "none");
			case "partitions" -> ordered().on(1, 12);
			case "letters" -> ordered();
			default -> Ledgers.strict();
		};
		this.world = Ledgers.start(setup);
		List<Trip> failing = sendFailing(keys, recordsPerKey, (trip, number) -> {
			trip.bytes = bytes;
			trip.key = (feature.equals("no key") && number == 0) ? null : trip.key;
			trip.looksLikeOutage = feature.equals("outage");
			trip.retryAfter = feature.equals("delay") ? 20_000 : 0;
			trip.isPoison = !trip.looksLikeOutage && trip.retryAfter == 0;
		});
		awaitHealthy(22_500, 15_000);
		if (feature.equals("deployment")) {
			this.world.deploy(setup);
		}
		if (feature.equals("crash")) {
			this.world.run(6_000);
			this.world.kill(this.world.instances.get(0));
			this.world.run(5_000);
		}
		List<Trip> later = awaitHealthy(1_000, 15_000);

		repair(failing, 120_000);
		assertThat(later).allMatch((trip) -> trip.starts.size() == 1);
		assertThat(this.mostBytes).isLessThan((feature.equals("partitions") ? 16 : 10) * MB);
		assertThat(Ledgers.repeats(this.world)).isZero();
		Ledgers.assertInOrder(this.world);
	}

	/** A new owner reads the first record of each deferred key at once. */
	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	@Variant(of = "fetchedRetriesFailNoBatchOfHealthyRecords")
	void deferredKeysGiveUpTheirFirstRecords(boolean isDeployed) {
		this.world = Ledgers.start(ordered());
		List<Trip> failing = sendFailing(40, 1_000, (trip, number) -> trip.bytes = (number < 40) ? LARGE : 8);
		awaitHealthy(30_000, 15_000);
		this.world.run(1_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(40);
		if (isDeployed) {
			this.world.deploy(ordered());
			this.world.run(1_000);
		}
		awaitHealthy(1_000, 3_000);

		repair(failing, 60_000);
		assertThat(Ledgers.repeats(this.world)).isZero();
		Ledgers.assertInOrder(this.world);
	}

	/** Their first records would also spend the reserve of 32 MB. */
	@Test
	void failingPartitionsLeaveMemoryForAnother() {
		this.world = Ledgers.start(ordered().with("ordering", "partition").on(1, 61));
		List<Trip> failing = sendFailing(60, 1, (trip, number) -> trip.bytes = 900_000);
		this.world.run(3_000);
		Ledgers.await(this.world, this.world.send(50, (trip, number) -> {
			trip.partition = 60;
			trip.bytes = 50_000;
		}), 5_000);

		repair(failing, 60_000);
	}

	/** The simulation's retry delays end at six seconds. */
	@ParameterizedTest
	@Cases(value = "40,true", variants = { "40,false", "500,true" })
	@Variant(of = "retriesThatHangLeaveHalfOfTheMemory")
	void retriesAreOnTime(int keys, boolean hasBacklog) {
		this.world = Ledgers.start(ordered());
		List<Trip> failing = sendFailing(keys, 1, (trip, number) -> trip.millis = 50);
		awaitHealthy(100, 15_000);
		this.world.run(30_000);
		this.world.send(hasBacklog ? 10_000 : 0, (trip, number) -> {
			trip.key = "backlog-" + number;
			trip.bytes = 30_000;
			trip.millis = 400;
		});
		long from = this.world.millis();
		this.world.run(25_000);

		for (Trip trip : failing) {
			assertThat(trip.starts).filteredOn((start) -> start > from).hasSizeGreaterThanOrEqualTo(3);
		}
		assertThat(firstRecords())
			.allMatch((first) -> first.attempts() == failing.get((int) first.offset()).starts.size());
	}

	@Test
	void fetchedRetriesFailNoBatchOfHealthyRecords() {
		this.world = Ledgers.start(ordered().withBatches(20).with("dispatch.max-in-flight", 80));
		List<Trip> failing = sendFailing(40, 1, (trip, number) -> trip.millis = 1);
		awaitHealthy(100, 15_000);
		int attempts = failing.get(0).starts.size();
		List<Trip> healthy = this.world.send(12_000, (trip, number) -> {
			trip.key = "healthy-" + number;
			trip.millis = 100;
		});
		Ledgers.await(this.world, healthy, 30_000);

		assertThat(failing.get(0).starts).hasSizeGreaterThan(attempts + 1);
		assertThat(healthy).filteredOn((trip) -> trip.starts.size() > 1).isEmpty();
	}

	@Test
	void retriesThatHangLeaveHalfOfTheMemory() {
		this.world = Ledgers.start(ordered().with("timeout", "2s"));
		List<Trip> failing = sendFailing(40, 1, (trip, number) -> trip.millis = 3_000);
		awaitHealthy(1_000, 10_000);
		this.world.run(20_000);
		awaitHealthy(1_000, 3_000);

		assertThat(failing).allMatch((trip) -> trip.starts.size() >= 3);
	}

	@ParameterizedTest
	@Cases(value = "7,900000,3", variants = { "40,150000,20", "40,150000,39" })
	void callsThatNeverReturnStopNoRetryOfAnotherKey(int keys, int bytes, int stuck) {
		this.world = Ledgers.start(ordered().with("timeout", "1s"));
		List<Trip> failing = sendFailing(keys, 1, (trip, number) -> trip.bytes = bytes);
		awaitHealthy(100, 15_000);
		failing.subList(0, stuck).forEach((trip) -> trip.blockMillis = 3_600_000);
		this.world.slowToReturn.addAll(failing.subList(0, stuck));
		this.world.run(30_000);

		awaitHealthy(100, 3_000);
		repair(failing.subList(stuck, Math.min(keys, 2 * stuck)), 30_000);
	}

	@ParameterizedTest
	@Cases(value = { "pause,1", "rebalance,20", "retry,1", "compaction,1" },
			variants = { "pause,20", "rebalance,1", "retry,20", "compaction,20" })
	@Variant(of = "recordsBecomeLettersBeforeTheirDeletion")
	void droppedFirstRecordsKeepTheirOrder(String event, int batch) {
		Setup setup = ordered().on(1, 2).withReports();
		this.world = Ledgers.start((batch > 1) ? setup.withBatches(batch) : setup);
		List<Trip> failing = new ArrayList<>(sendFailing(100, 3, (trip, number) -> trip.isPoison = number < 100));
		awaitHealthy(1_000, 20_000);
		this.world.run(3_000);
		List<Delivery> dropped = firstRecords().stream().filter((each) -> each.polled().isDropped()).toList();
		assertThat(dropped).hasSizeGreaterThan(50);
		switch (event) {
			case "pause" -> {
				this.world.operator.pause("");
				this.world.run(10_000);
				this.world.operator.resume("");
			}
			case "rebalance" -> this.world.join();
			case "retry" -> this.world.operator.retryAll();
			default -> {
				Delivery first = dropped.get(0);
				var record = this.world.kafka.log(first.source()).get((int) first.offset());
				this.world.kafka.removed.add(record);
				failing.remove(this.world.tripOf(record.value()));
			}
		}
		this.world.run(8_000);
		awaitHealthy(1_000, 15_000);

		repair(failing, 60_000);
		Ledgers.assertInOrder(this.world);
	}

	@Test
	void commandDoesNotWaitForRetriesThatHang() {
		this.world = Ledgers.start(ordered().with("timeout", "20s"));
		this.world.step = 100;
		List<Trip> failing = sendFailing(100, 1, (trip, number) -> trip.millis = 0);
		awaitHealthy(1_000, 10_000);
		failing.forEach((trip) -> trip.millis = 30_000);
		this.world.run(7_000);
		Trip waiting = failing.get((int) firstRecords().stream()
			.filter((each) -> each.polled().isDropped())
			.mapToLong(Delivery::offset)
			.max()
			.orElseThrow());
		this.world.operator.command(Command.Action.DEAD_LETTER, waiting);

		Ledgers.await(this.world, List.of(waiting), 2_000);
	}

	@Test
	void operatorSeesAndEndsRecordsThatAreNotInMemory() {
		this.world = Ledgers.start(ordered().withReports());
		List<Trip> failing = sendFailing(40, 2, (trip, number) -> trip.isPoison = number < 40);
		awaitHealthy(100, 5_000);
		this.world.run(20_000);
		List<Delivery> dropped = firstRecords().stream().filter((each) -> each.polled().isDropped()).toList();
		assertThat(dropped).hasSizeGreaterThan(4)
			.allMatch((first) -> first.failures().lastError().contains("IllegalStateException")
					&& first.failures().lastMessage() != null);
		assertThat(this.world.instances.get(0).queue.figures().keys().failing()).isEqualTo(40);
		List<Trip> firsts = dropped.stream().map((first) -> failing.get((int) first.offset())).toList();
		List<Trip> seconds = dropped.stream().map((first) -> failing.get((int) first.offset() + 40)).toList();

		this.world.operator.command(Command.Action.SKIP, firsts.get(0));
		this.world.operator.command(Command.Action.DEAD_LETTER, firsts.get(1));
		this.world.operator.endKey(false, List.of(firsts.get(2), seconds.get(2)));
		Ledgers.await(this.world, seconds.subList(0, 3), 3_000);

		assertThat(seconds.subList(0, 2)).allMatch((trip) -> trip.successes == 1);
		assertThat(List.of(firsts.get(1), firsts.get(2), seconds.get(2)))
			.allMatch((trip) -> trip.letter.value().length == LARGE);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void recordsBecomeLettersBeforeTheirDeletion(boolean isOutage) {
		this.world = Ledgers.start(ordered().withReports());
		this.world.kafka.configs.put(World.TOPIC, Map.of("retention.ms", "60000"));
		this.world.deploy(ordered().withReports());
		this.world.step = 50;
		List<Trip> failing = sendFailing(100, 2, (trip, number) -> {
			trip.looksLikeOutage = isOutage;
			trip.isPoison = !isOutage;
		});

		Ledgers.await(this.world, failing, 59_000);
		assertThat(failing).allMatch((trip) -> trip.letter.value().length == LARGE);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void memoryThatCannotBeFreedIsAFinding(boolean hasInterceptor) {
		this.world = Ledgers.start(ordered().withReports().with("timeout", "1s"));
		this.world.instances.get(0).queue.consumers().setHasByteInterceptors(hasInterceptor);
		sendFailing(7, 1, (trip, number) -> {
			trip.bytes = 900_000;
			trip.blockMillis = hasInterceptor ? 0 : 20_000;
		});
		List<Trip> healthy = this.world.send(100, (trip, number) -> trip.key = "healthy-" + number);
		this.world.run(10_000);

		assertThat(healthy).noneMatch(Trip::isFinished);
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains(hasInterceptor ? "ConsumerInterceptor" : "buffer.max-size"));
		repair(this.world.trips, 90_000);
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).isEmpty();
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key");
	}

	private List<Trip> sendFailing(int keys, int recordsPerKey, BiConsumer<Trip, Integer> change) {
		return this.world.send(keys * recordsPerKey, (trip, number) -> {
			trip.key = "failing-" + number % keys;
			trip.tenant = "bad";
			trip.bytes = LARGE;
			trip.isPoison = true;
			change.accept(trip, number);
		});
	}

	private List<Trip> awaitHealthy(int records, long mostMillis) {
		List<Trip> healthy = this.world.send(records, (trip, number) -> trip.key = "healthy-" + number % 1_200);
		this.world.runUntil(mostMillis, () -> {
			this.world.instances.forEach(
					(instance) -> this.mostBytes = Math.max(this.mostBytes, instance.queue.lanes().bytes().held()));
			return healthy.get(records - 1).isFinished() && healthy.stream().allMatch(Trip::isFinished);
		});
		assertThat(Shop.finished(healthy)).as("healthy records").isEqualTo(records);
		return healthy;
	}

	private List<Delivery> firstRecords() {
		List<Delivery> found = new ArrayList<>();
		this.world.instances.get(0).queue.records().forEach((open) -> open.forEach(found::add));
		return found.stream().filter(Delivery::hasFailed).toList();
	}

	private void repair(List<Trip> trips, long mostMillis) {
		for (Trip trip : trips) {
			trip.isPoison = false;
			trip.looksLikeOutage = false;
		}
		Ledgers.await(this.world, trips, mostMillis);
		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

}
