package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** No attempt starts for a record that has been due for longer than {@code max-age}. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class MaxAgeTests {

	private static final long DAY = 86_400_000;

	private final Setup setup = new Setup().with("max-age", "1m");

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key", "partition" })
	void oldRecordIsDeadLetteredAndRunsWhenItIsMerged(String ordering) {
		World world = this.setup.with("ordering", ordering).start();
		List<Trip> trips = world.send(2, (trip, number) -> {
			trip.key = "k" + number;
			trip.age = (number == 0) ? 61_000 : 50_000;
		});
		world.finish(10_000);

		assertThat(world.started).containsExactly(trips.get(1));
		assertThat(reasonOf(trips.get(0))).isEqualTo("too_old");

		world.merge(world.instances.get(0));
		world.finish(10_000);
		assertThat(trips.get(0).successes).isOne();
	}

	@ParameterizedTest
	@ValueSource(longs = { 40_000, 70_000 })
	void retryDoesNotStartWhereverItWaits(long delay) {
		World world = this.setup.start();
		Trip trip = world.send(1, (each, number) -> {
			each.retryAfter = delay;
			each.retries = 5;
		}).get(0);

		world.finish(100_000);

		assertThat(trip.starts).hasSize((delay < 60_000) ? 2 : 1);
		assertThat(reasonOf(trip)).isEqualTo("too_old");
	}

	@Test
	void ageCountsFromTheDueTimeAlsoAfterALongRetry() {
		World world = new Setup().with("max-age", "100s").with("delay", "120s").start();
		List<Trip> trips = world.send(2, (trip, number) -> {
			trip.due = number * 300_000L;
			trip.retryAfter = 70_000;
		});

		world.finish(500_000);

		assertThat(trips).allMatch((trip) -> trip.successes == 1 && trip.starts.size() == 2);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void runningCallIsLeftAloneEvenIfItsPartitionMoves(boolean isHandedOver) {
		World world = this.setup.withReports().on(1, 2).with("timeout", "5m").start();
		world.run(10_000);
		List<Trip> trips = world.send(2, (trip, number) -> trip.millis = 100_000);
		world.run(70_000);
		if (isHandedOver) {
			world.join();
		}

		world.finish(100_000);

		assertThat(trips).allMatch((trip) -> trip.processed != Trip.NEVER && trip.letter == null);
	}

	@Test
	void laneHasItsOwnLimitAndSearchShowsASkip() {
		World world = this.setup.withLanes()
			.withReports()
			.with("lanes.named.test.max-age", "10s")
			.with("lanes.named.test.on-too-old", "skip")
			.start();
		world.isWatched = false;
		List<Trip> trips = world.send(2, (trip, number) -> {
			trip.age = 20_000;
			trip.lane = (number == 0) ? "test" : "default";
		});

		world.run(10_000);

		Instance instance = world.instances.get(0);
		assertThat(world.started).containsExactly(trips.get(1));
		assertThat(world.kafka.lag()).isZero();
		assertThat(instance.outcomeOf(trips.get(0)).kind()).isEqualTo(RecordOutcome.Kind.TOO_OLD);
		assertThat(instance.queue.figures().skippedAsTooOld()).isOne();
		assertThat(instance.queue.lanes().admission().skipped()).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "dead-letter", "skip" })
	void oldBacklogSpendsNoRateAndLowersNoLimit(String action) {
		World world = this.setup.withReports().with("on-too-old", action).with("dispatch.rate.records", 5).start();
		world.isWatched = false;
		world.run(5_000);
		Queue queue = world.instances.get(0).queue;
		int limit = queue.figures().limit();
		world.send(Effort.of(2_000, 100_000, 100_000), (trip, number) -> trip.age = DAY);
		Trip fresh = world.send(1, (trip, number) -> trip.age = 0).get(0);

		world.run(30_000);

		assertThat(world.started).containsExactly(fresh);
		assertThat(world.kafka.lag()).isZero();
		assertThat(queue.figures().limit()).isGreaterThanOrEqualTo(limit);
		assertThat(queue.figures().isPausedByOutage()).isFalse();
		assertThat(world.instances.get(0).summary().verdict().level()).isNotEqualTo(Verdict.Level.BAD);
	}

	@Test
	void recordsThatAgeInAnOutageNeitherEndNorProlongItsPause() {
		World world = this.setup.with("dispatch.rate.records", 100).start();
		world.isWatched = false;
		world.down.add("a");
		world.send(600, (trip, number) -> trip.key = null);
		world.run(55_000);
		Queue queue = world.instances.get(0).queue;
		Trip fresh = world.send(1, (trip, number) -> trip.key = null).get(0);
		world.run(20_000);
		assertThat(queue.figures().isPausedByOutage()).isTrue();

		world.down.clear();
		world.run(4_000);

		assertThat(fresh.successes).isOne();
		assertThat(world.trips).filteredOn((trip) -> trip != fresh).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void nothingIsDroppedWhileAnOperatorHasPausedTheQueue() {
		World world = this.setup.start();
		world.run(5_000);
		world.operator.pause("");
		Trip trip = world.send(1, (each, number) -> each.age = DAY).get(0);
		world.run(10_000);
		assertThat(trip.letter).isNull();

		world.operator.resume("");
		world.finish(10_000);

		assertThat(reasonOf(trip)).isEqualTo("too_old");
	}

	@Test
	void hostWhoseClockIsAheadDropsNoneOfItsFirstRecords() {
		World world = this.setup.withReports().start();
		world.faults.setClock(world.instances.get(0), 600_000);
		List<Trip> trips = world.send(5, (trip, number) -> trip.key = null);

		world.finish(10_000);

		assertThat(trips).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void allRecordsRunWhileTheBrokersClockIsUnknown() {
		World world = this.setup.withReports().with("reports.topic", "trips").start();
		world.isWatched = false;
		Trip trip = world.send(1, (each, number) -> each.age = DAY).get(0);

		world.run(10_000);

		assertThat(trip.successes).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "dead-letter", "skip" })
	void recordThatRanBeforeAKillSaysThatItMayHaveRun(String action) {
		World world = this.setup.withReports().with("on-too-old", action).start();
		world.isWatched = false;
		world.send(1, (trip, number) -> trip.key = null);
		world.run(20_000);
		world.step = 10;
		Trip ran = world.send(1, (trip, number) -> trip.age = 50_000).get(0);
		world.runUntil(1_000, () -> ran.successes == 1);
		world.crash(world.instances.get(0));
		world.step = 100;
		world.run(60_000);
		world.join();
		world.run(20_000);
		Trip later = world.send(1, (trip, number) -> trip.age = DAY).get(0);
		world.run(10_000);

		RecordOutcome outcome = world.instances.get(0).outcomeOf(ran);
		assertThat(outcome.kind())
			.isEqualTo(action.equals("skip") ? RecordOutcome.Kind.TOO_OLD : RecordOutcome.Kind.DEAD_LETTERED);
		assertThat(outcome.mayHaveRun()).isTrue();
		assertThat(outcome.text()).contains("may have run");
		assertThat(world.instances.get(0).outcomeOf(later).mayHaveRun()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void recordThatAgedAfterOrderlyStopsHasNotRun(int restarts) {
		World world = this.setup.withReports().start();
		world.isWatched = false;
		world.send(1, (trip, number) -> trip.key = null);
		for (int restart = 1; restart < restarts; restart++) {
			world.run(20_000);
			world.leave(world.instances.get(0));
			world.join();
		}
		world.run(20_000);
		world.leave(world.instances.get(0));
		Trip trip = world.send(1, (each, number) -> each.key = null).get(0);
		world.run(70_000);
		world.join();
		world.run(20_000);

		assertThat(reasonOf(trip)).isEqualTo("too_old");
		assertThat(world.instances.get(0).outcomeOf(trip).mayHaveRun()).isFalse();
	}

	@Test
	void verdictNamesTheInboxThatOldRecordsWaitFor() {
		World world = this.setup.withReports().start();
		world.isWatched = false;
		world.run(10_000);
		world.instances.get(0).queue.engines().get(0).askBeforeExpiry((records, answers) -> {
			throw new IllegalStateException("Connection refused");
		});

		world.send(1, (trip, number) -> trip.age = DAY);
		world.run(30_000);

		assertThat(world.instances.get(0).summary().verdict().text()).contains("inbox's database does not answer");
	}

	@Test
	void withoutDeadLettersTheSkipMustBeExplicit() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(this.setup.with("dlq.enabled", false)::start)
			.withMessageContainingAll("max-age is PT1M", "Set on-too-old to skip");
		assertThat(this.setup.with("on-too-old", "skip").start().instances).hasSize(1);
	}

	private static String reasonOf(Trip trip) {
		return new String(trip.letter.headers().lastHeader(DeadLetterHeaders.REASON).value(), StandardCharsets.UTF_8);
	}

}
