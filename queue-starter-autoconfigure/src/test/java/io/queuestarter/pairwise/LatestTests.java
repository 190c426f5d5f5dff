package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** With {@code ordering = "latest"}, only the newest record of a key runs. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class LatestTests {

	private final Setup setup = new Setup().with("ordering", "latest");

	private World world;

	@ParameterizedTest
	@Cases(value = { "10000, 1, shuffled" },
			variants = { "10000, 4, rounds", "10000, 1, blocks", "40000, 1, rounds", "40000, 2, shuffled" })
	void backlogTakesAboutOneWriteForEachKey(int keys, int partitions, String layout) {
		this.world = this.setup.on(1, partitions).start();
		this.world.isWatched = false;
		List<Integer> order = new ArrayList<>(IntStream.range(0, 10 * keys)
			.mapToObj((number) -> layout.equals("blocks") ? number / 10 : number % keys)
			.toList());
		if (layout.equals("shuffled")) {
			Collections.shuffle(order, new Random(1));
		}
		this.world.send(order.size(), (trip, number) -> {
			trip.key = "k" + order.get(number);
			trip.partition = order.get(number) % partitions;
			trip.millis = 10;
			trip.bytes = 1_000;
		});

		finish();

		assertThat(this.world.started.size()).isLessThan(2 * keys);
		assertThat(this.world.instances.getFirst().queue.outcomes().supersededCount())
			.isEqualTo(10L * keys - this.world.started.size());
	}

	@ParameterizedTest
	@Cases(value = "150000, 250", variants = "2000, 7")
	void backlogIsReadFirstWhileThatSavesCalls(int keys, int slotsAfterTwoSeconds) {
		start(this.setup.with("buffer.max-records", 1_000_000));
		this.world.isWatched = false;
		this.world.step = 400;
		this.world.send(150_000, (trip, number) -> slow(trip, "k" + number % keys));

		this.world.run(800);
		assertThat(this.world.instances.getFirst().queue.figures().inFlight()).isEqualTo(7);
		this.world.run(2_400);

		assertThat(this.world.instances.getFirst().queue.figures().inFlight()).isEqualTo(slotsAfterTwoSeconds);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void busyKeyIsAtMostTwoCallsBehind(boolean hasBatches) {
		start(hasBatches ? this.setup.with("batch.size", 10).with("batch.linger", "0s") : this.setup);
		this.world.step = 1;

		for (int millis = 0; millis < 1_000; millis++) {
			change("hot").millis = 10;
			this.world.run(1);
		}
		finish();

		assertThat(this.world.started).hasSizeBetween(80, 101)
			.allSatisfy((trip) -> assertThat(trip.processed - trip.sent).isLessThanOrEqualTo(20));
	}

	@ParameterizedTest
	@ValueSource(ints = { 100, 3_000 })
	void keyThatChangesOftenGetsItsTurnBehindALongLine(int intervalMillis) {
		start(this.setup.with("dispatch.max-in-flight", 1));
		this.world.isWatched = false;
		this.world.send(50, (trip, number) -> slow(trip, "first" + number));
		List<Trip> hot = new ArrayList<>();

		for (int step = 0; step < 250; step++) {
			if (step * 100 % intervalMillis == 0) {
				hot.add(change("hot"));
			}
			int other = step;
			this.world.send(1, (trip, number) -> slow(trip, "later" + other));
			this.world.run(100);
		}

		assertThat(hot).anyMatch((trip) -> trip.successes > 0);
		finish();
	}

	@Test
	void keyThatChangesOftenGetsItsTurnAtABusyService() {
		start(this.setup.withProviderKeys());
		this.world.isWatched = false;
		Quota quota = new Quota(2);
		List<Trip> hot = new ArrayList<>();
		for (int second = 0; second < 90; second++) {
			this.world.send((second == 0) ? 40 : 6, (trip, number) -> {
				trip.key = (number == 0) ? "hot" : "k" + this.world.millis() + "-" + number;
				trip.provider = "amex";
				trip.quota = quota;
				trip.millis = 500;
				if (number == 0) {
					hot.add(trip);
				}
			});
			this.world.run(1_000);
		}
		assertThat(hot).filteredOn((trip) -> trip.successes > 0).hasSizeBetween(5, 15);
	}

	@Test
	void correctionSupersedesABadVersionAtOnce() {
		start(this.setup.withReports());
		Trip bad = change("a");
		bad.isPoison = true;
		this.world.run(60_000);

		Trip correction = change("a");
		this.world.run(500);

		assertThat(correction.successes).isOne();
		assertThat(bad.letter).isNull();
		this.world.run(10_000);
		RecordOutcome outcome = this.world.instances.getFirst().outcomeOf(bad);
		assertThat(outcome.kind()).isEqualTo(RecordOutcome.Kind.SUPERSEDED);
		assertThat(outcome.mayHaveRun()).isTrue();
		finish();
	}

	@Test
	@Variant(of = "backlogIsReadFirstWhileThatSavesCalls")
	void correctionsOfThousandsOfKeysAreReadBeyondTheWindow() {
		start(this.setup);
		this.world.isWatched = false;
		this.world.send(30_000, (trip, number) -> {
			trip.key = "k" + number;
			trip.isPoison = number % 20 == 0;
		});
		this.world.run(2_000);

		this.world.send(1_500, (trip, number) -> trip.key = "k" + 20 * number);

		finish();
	}

	@Test
	void runningCallIsNotInterruptedAndItsFailureIsNotRetried() {
		start(this.setup.withReports());
		Trip running = change("a");
		running.millis = 2_000;
		running.isPoison = true;
		this.world.run(500);
		Trip middle = change("a");
		Trip newest = change("a");

		this.world.run(1_000);
		assertThat(List.of(running.isSuperseded, middle.isSuperseded)).containsExactly(false, true);
		this.world.run(10_000);

		assertThat(this.world.started).containsExactly(running, newest);
		RecordOutcome outcome = this.world.instances.getFirst().outcomeOf(middle);
		assertThat(outcome.kind()).isEqualTo(RecordOutcome.Kind.SUPERSEDED);
		assertThat(outcome.mayHaveRun()).isFalse();
		finish();
	}

	@Test
	void tombstoneSupersedesLikeAnyRecord() {
		start(this.setup);
		change("a");
		Trip tombstone = this.world.send(1, (trip, number) -> {
			trip.key = "a";
			trip.bytes = 0;
		}).getFirst();

		finish();

		assertThat(this.world.started).containsExactly(tombstone);
	}

	@ParameterizedTest
	@ValueSource(strings = { "no key", "empty key", "other lane", "other tenant", "scheduled" })
	void recordThatIsNoNewerVersionSupersedesNothing(String kind) {
		start(this.setup.withLanes().with("dispatch.tenant-header", "tenant"));

		List<Trip> trips = this.world.send(3, (trip, number) -> {
			trip.key = kind.equals("no key") ? null : kind.equals("empty key") ? "" : "a";
			trip.lane = (kind.equals("other lane") && number > 0) ? "test" : "default";
			trip.key = (kind.equals("other lane") && number == 2) ? "b" : trip.key;
			trip.tenant = kind.equals("other tenant") ? "t" + number : "t";
			trip.due = (kind.equals("scheduled") && number > 0) ? 1 : 0;
		});
		finish();

		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void successorWaitsAsLongAsABusyServiceHasAsked() {
		start(this.setup);
		this.world.busyUntil.put("a", this.world.millis() + 10_000);

		for (int step = 0; step < 100; step++) {
			change("a");
			this.world.run(100);
		}
		finish();

		assertThat(this.world.started).as("one call for each second of Retry-After").hasSizeBetween(8, 12);
	}

	@ParameterizedTest
	@ValueSource(strings = { "fault", "outage", "timeout" })
	@Variant(of = "keyThatChangesOftenGetsItsTurnBehindALongLine")
	void busyKeyThatAlwaysFailsPausesNoOther(String kind) {
		start(this.setup.with("timeout", "1s"));
		this.world.isWatched = false;
		List<Trip> healthy = new ArrayList<>();

		for (int step = 0; step < 1_200; step++) {
			Trip bad = change("bad");
			bad.isPoison = kind.equals("fault");
			bad.looksLikeOutage = kind.equals("outage");
			bad.hangs = kind.equals("timeout");
			if (step % 50 == 0) {
				healthy.add(change("good" + step));
			}
			this.world.run(100);
		}

		assertThat(healthy).allSatisfy((trip) -> assertThat(trip.processed - trip.sent).isLessThan(500));
		assertThat(this.world.trips.stream().filter((trip) -> !trip.isFinished())).hasSizeLessThan(3);
	}

	@Test
	void outageEndsWithTheNewestRecordOfEachKey() {
		start(this.setup.on(2, 2));
		this.world.down.add("a");

		for (int round = 0; round < 60; round++) {
			this.world.send(100, (trip, number) -> trip.key = "k" + number);
			this.world.run(1_000);
		}
		this.world.down.clear();
		this.world.rules.disturbed(0);
		finish();

		assertThat(this.world.trips.stream().filter((trip) -> trip.successes > 0))
			.containsExactlyElementsOf(this.world.trips.subList(5_900, 6_000));
	}

	/** The commit cannot list all superseded records, and an instance leaves or dies. */
	@ParameterizedTest
	@Cases(value = "leaves", variants = "crashes")
	@Variant(of = "backlogTakesAboutOneWriteForEachKey")
	void nextOwnerEndsEachKeyWithItsNewestRecord(String how) {
		this.world = this.setup.on(2, 1).start();
		this.world.isWatched = false;
		Random random = new Random(1);
		this.world.send(60_000, (trip, number) -> slow(trip, "k" + random.nextInt(20_000)));
		this.world.run(1_500);
		Instance owner = this.world.instances.stream().filter((each) -> each.sourcePartitions() > 0).findAny().get();
		assertThat(owner.queue.partitions()).anyMatch((view) -> view.commit().truncated());

		if (how.equals("leaves")) {
			this.world.leave(owner);
		}
		else {
			this.world.crash(owner);
		}
		finish();
	}

	private void start(Setup chosen) {
		this.world = chosen.start();
		this.world.run(5_000);
	}

	private Trip change(String key) {
		return this.world.send(1, (trip, number) -> trip.key = key).getFirst();
	}

	private static void slow(Trip trip, String key) {
		trip.key = key;
		trip.millis = 100;
	}

	private void finish() {
		this.world.finish(Duration.ofMinutes(5).toMillis());
		Map<List<Object>, Trip> newest = new HashMap<>();
		Map<List<Object>, Trip> lastStarted = new HashMap<>();
		this.world.trips.forEach((trip) -> newest.put(this.world.rules.orderKey(trip), trip));
		this.world.started.forEach((trip) -> lastStarted.put(this.world.rules.orderKey(trip), trip));
		assertThat(lastStarted.equals(newest)).as("each key ends with its newest record").isTrue();
	}

}
