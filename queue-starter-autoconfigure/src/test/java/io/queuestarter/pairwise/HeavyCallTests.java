package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.BiConsumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * If the number of calls has crashed the process, it rises only while the heap has room.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class HeavyCallTests {

	private static final long MINUTE = 60_000;

	/** The crashes that start a search. */
	private static final int FIRST_CRASHES = 2;

	private World world;

	@ParameterizedTest
	@Cases(value = { "1, 4, 60, 1000, 0", "24, 40, 60, 1000, 800" },
			variants = { "12, 4, 60, 1000, 0", "12, 4, 60, 2000, 1000", "4, 1, 400, 1000, 0", "4, 2, 60, 1000, 0",
					"1, 40, 60, 1000, 0", "1, 100, 60, 1000, 0", "4, 4, 60, 25000, 0", "4, 4, 60, 8000, 4000",
					"150, 4, 60, 1000, 0" })
	void ownerThatSearchesSurvivesTheBacklog(int partitions, int callMb, int applicationMb, long millis, long delay) {
		start(new Setup().on(0, partitions));
		this.world.applicationBytes = applicationMb * FakeHeap.MB;
		this.world.join();
		this.world.step = millis / 20;
		int most = (512 - applicationMb) / callMb;

		this.world.send(most * 25, heavy(callMb, millis).andThen((trip, number) -> trip.heapDelay = delay));

		requireSurvival();
		assertThat(owner().queue.figures().limitReason()).isEqualTo(LimitReason.HEAP);
		assertThat(advisedSlots()).isBetween(most / 3, most * 3 / 4);
	}

	@ParameterizedTest
	@Cases(value = "batch.size, 200", variants = { "batch.size, 10", "dispatch.max-in-flight, 2500" })
	@Variant(of = "ownerThatSearchesSurvivesTheBacklog")
	void itSurvivesWithOtherSettings(String key, String value) {
		start(new Setup().on(1, 4).with(key, value));

		this.world.send(2_000, heavy(4, 1_000));

		requireSurvival();
		assertThat(advisedSlots()).isBetween(40, 80);
	}

	@Test
	void limitOutlastsAQuietTimeAndTheAdvisedValueFits() {
		start(new Setup());
		this.world.send(1_500, heavy(4, 1_000));
		requireSurvival();
		this.world.run(2 * MINUTE);

		this.world.send(1_500, heavy(4, 1_000));
		requireSurvival();

		this.world.deploy(new Setup().with("dispatch.max-in-flight", advisedSlots()));
		this.world.send(500, heavy(4, 1_000));
		requireSurvival();
		assertThat(findings()).isEmpty();
	}

	@Test
	void lanesShareTheRoomAlsoIfEachHadItAlone() {
		start(new Setup().withLanes().with("lanes.named.test.dispatch.max-in-flight", 250));
		for (List<String> lanes : List.of(List.of("default"), List.of("test"), List.of("default", "test"))) {
			this.world.send(1_500,
					heavy(4, 1_000).andThen((trip, number) -> trip.lane = lanes.get(number % lanes.size())));
			requireSurvival();
			this.world.run(5_000);
		}

		assertThat(findings()).singleElement().asString().contains("lane 'default'", "lane 'test'");
	}

	@Test
	@Variant(of = "lanesShareTheRoomAlsoIfEachHadItAlone")
	void lightLaneGetsAllItsSlotsOnceTheHeavyOneHasFinished() {
		start(new Setup().on(1, 2).withLanes().with("lanes.named.test.dispatch.max-in-flight", 120));
		this.world.step = 200;
		this.world.send(8_000, (trip, number) -> {
			trip.partition = (number < 600) ? 0 : 1;
			trip.lane = (trip.partition == 0) ? "default" : "test";
			heavy((trip.partition == 0) ? 8 : 0, 4_000).accept(trip, number);
		});

		this.world.runUntil(2 * MINUTE, () -> !this.world.instances.isEmpty() && !findings().isEmpty());
		this.world.runUntil(4 * MINUTE,
				() -> owner().queue.figures().inFlight() == 120 && !findings().toString().contains("lane 'test'"));

		assertThat(findings()).singleElement().asString().contains("lane 'default'");
		assertThat(this.world.crashes).isEqualTo(FIRST_CRASHES);
	}

	@Test
	@Variant(of = "ownerThatSearchesSurvivesTheBacklog")
	void instanceThatTakesOverDuringTheSearchSurvives() {
		start(new Setup().on(1, 4));
		this.world.send(5_000, heavy(4, 1_000));
		this.world.runUntil(MINUTE, () -> this.world.crashes == FIRST_CRASHES);
		this.world.run(10_000);

		this.world.join();

		requireSurvival();
	}

	@Test
	@Variant(of = "ownerThatSearchesSurvivesTheBacklog")
	void twoInstancesSurvive() {
		start(new Setup().on(2, 4));

		this.world.send(10_000, heavy(4, 1_000));
		this.world.finish(10 * MINUTE);

		assertThat(this.world.crashes).isLessThanOrEqualTo(2 * FIRST_CRASHES);
	}

	@ParameterizedTest
	@Cases(value = { "400, 20, 20", "60, 800, 30" }, variants = "60, 20, 20")
	void neitherGarbageNorALargeApplicationIsALackOfRoom(int applicationMb, int callKb, int seconds) {
		killTwice(applicationMb, callKb);

		this.world.runUntil(seconds * 1_000L, () -> owner().queue.figures().inFlight() == 250);
		assertThat(owner().queue.figures().inFlight()).isEqualTo(250);
		this.world.run(5_000);
		int requests = owner().heap.requests;
		this.world.run(10_000);

		assertThat(findings()).isEmpty();
		assertThat(owner().heap.requests).isEqualTo(requests);
	}

	@ParameterizedTest
	@Cases(value = "250", variants = { "280", "330" })
	void cacheThatFillsDuringTheSearchDoesNotKeepTheLimitLow(int cacheMb) {
		killTwice(60, 20);
		this.world.runUntil(MINUTE, () -> owner().queue.figures().inFlight() > 10);

		owner().heap.allocate(cacheMb * FakeHeap.MB);
		owner().heap.collect();
		this.world.runUntil(2 * MINUTE, () -> owner().queue.figures().inFlight() == 250);

		assertThat(owner().queue.figures().inFlight()).isEqualTo(250);
		assertThat(findings()).isEmpty();
	}

	@Test
	void limitKeepsRisingBesideACacheThatTakesNearlyHalfOfTheRoom() {
		killTwice(60, 20);
		this.world.runUntil(MINUTE, () -> owner().queue.figures().inFlight() > 10);
		owner().heap.allocate(220 * FakeHeap.MB);
		owner().heap.collect();
		this.world.run(10_000);
		int slots = advisedSlots();

		this.world.runUntil(3 * MINUTE, () -> advisedSlots() >= slots + 2);
	}

	@Test
	void cacheAfterOneCrashCausesFewCollectionsAndNoLimit() {
		start(new Setup());
		this.world.send(2, heavy(0, 3_000));
		this.world.run(1_000);
		this.world.kill(owner());
		this.world.finish(MINUTE);
		this.world.send(1, heavy(0, 100));
		this.world.finish(MINUTE);
		owner().heap.allocate(170 * FakeHeap.MB);
		owner().heap.collect();

		for (int second = 0; second < 60; second++) {
			this.world.send(5, heavy(0, 100));
			this.world.run(1_000);
		}
		assertThat(owner().heap.requests).isLessThan(5);

		this.world.send(1_000, heavy(0, 1_000));
		this.world.runUntil(2_000, () -> owner().queue.figures().inFlight() == 250);
	}

	@Test
	void rareSlowCallsDoNotSlowTheRise() {
		killTwice(60, 800, 20_000);
		this.world.runUntil(MINUTE, () -> owner().queue.figures().inFlight() == 250);
		assertThat(owner().queue.figures().inFlight()).isEqualTo(250);
	}

	private void killTwice(int applicationMb, int callKb) {
		killTwice(applicationMb, callKb, 1_000);
	}

	private void killTwice(int applicationMb, int callKb, int rareMillis) {
		start(new Setup());
		this.world.applicationBytes = applicationMb * FakeHeap.MB;
		this.world.send(6_000, (trip, number) -> {
			trip.millis = (number % 100 == 30) ? rareMillis : 1_000;
			trip.heapBytes = callKb * 1_024L;
		});
		for (int kill = 0; kill < FIRST_CRASHES; kill++) {
			this.world.run(1_000);
			this.world.kill(owner());
			this.world.runUntil(MINUTE, () -> !this.world.instances.isEmpty());
		}
		this.world.run(500);
		assertThat(owner().queue.figures().inFlight()).isOne();
	}

	private void start(Setup setup) {
		this.world = setup.withReports().start();
		this.world.isWatched = false;
		this.world.step = 50;
	}

	private static BiConsumer<Trip, Integer> heavy(int megabytes, long millis) {
		return (trip, number) -> {
			trip.heapBytes = megabytes * FakeHeap.MB;
			trip.millis = millis;
		};
	}

	private void requireSurvival() {
		this.world.finish(60 * MINUTE);
		assertThat(this.world.crashes).as("crashes").isEqualTo(FIRST_CRASHES);
		assertThat(this.world.trips).allMatch((trip) -> trip.letter == null);
	}

	private Instance owner() {
		return this.world.instances.get(0);
	}

	private List<String> findings() {
		return owner().queue.findings()
			.all()
			.stream()
			.filter((finding) -> finding.kind() == Finding.Kind.HEAP_LIMIT)
			.map(Finding::text)
			.toList();
	}

	private int advisedSlots() {
		assertThat(findings()).hasSize(1);
		return Integer.parseInt(findings().get(0).replaceAll(".*dispatch.max-in-flight from \\d+ to (\\d+).*", "$1"));
	}

}
