package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.messaging.converter.MessageConversionException;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.internal.view.search.Hit;
import io.queuestarter.internal.view.search.Query;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the verdict and the search say about records that end without their handler, on
 * two instances.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class OutcomeTests {

	private World world;

	@Test
	@Variant(of = "recordsOfOtherLanesAreNotProcessed")
	void renamedFieldIsBadWithinAMinuteAndUntilRecordsSucceedAgain() {
		start(new Setup());
		traffic(70, 20, (trip, number) -> trip.isUnreadable = false);
		assertThat(verdict().text()).startsWith("All is well");

		traffic(25, 20, (trip, number) -> trip.isUnreadable = true);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().exception()).isEqualTo(MessageConversionException.class.getName());
		assertThat(pages()).isTrue();

		this.world.run(600_000);
		assertThat(verdict().text()).isEqualTo(
				"100 % of the latest records failed: dead-lettered with MessageConversionException. 500 dead letters are unresolved.");

		traffic(10, 20, (trip, number) -> trip.isUnreadable = false);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.GOOD);
		assertThat(verdict().text()).endsWith("500 dead letters are unresolved.").doesNotContain("All is well");
		assertThat(pages()).isFalse();
	}

	@Test
	void verdictOfAnyLevelSaysThatDeadLettersAreNotCounted() {
		start(new Setup());
		traffic(1, 20, (trip, number) -> trip.isUnreadable = false);
		traffic(25, 20, (trip, number) -> trip.isUnreadable = true);

		this.world.kafka.silentGroup = World.GROUP + ".dlq";
		this.world.rules.outcomes.countsFail(40_000);
		this.world.run(40_000);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().text()).endsWith("Dead letters are not counted.").doesNotContain("unresolved");

		this.world.kafka.silentGroup = null;
		this.world.run(40_000);
		assertThat(verdict().text()).endsWith("500 dead letters are unresolved.");
	}

	@Test
	void newLetterIsCountedSoonAfterACountHasFailed() {
		start(new Setup());
		this.world.send(1, (trip, number) -> trip.isUnreadable = true);
		this.world.run(20_000);
		this.world.kafka.silentGroup = World.GROUP + ".dlq";
		this.world.rules.outcomes.countsFail(60_000);
		this.world.runUntil(60_000, () -> verdict().text().endsWith("Dead letters are not counted."));
		this.world.kafka.silentGroup = null;

		this.world.send(1, (trip, number) -> trip.isUnreadable = true);
		this.world.run(10_000);

		assertThat(verdict().text()).endsWith("2 dead letters are unresolved.");
	}

	@Test
	@Variant(of = "busyTopicDoesNotHideOneThatFails")
	void fewBadRecordsOnAQuietQueuePageNobodyButALongRowDoes() {
		start(new Setup());
		for (int count = 1; count <= 11; count++) {
			this.world.send(1, (trip, number) -> trip.isPoison = true);
			this.world.run(100_000);

			assertThat(verdict().level()).isEqualTo((count > 10) ? Verdict.Level.BAD : Verdict.Level.WAITING);
			assertThat(pages()).isEqualTo(count > 10);
		}
	}

	@ParameterizedTest
	@CsvSource({ "20, false", "30, true" })
	@Variant(of = "renamedFieldThatThrowsInTheHandlerIsNamedBesideItsPause")
	void lateFailuresAreJudgedByTheirTrueShare(int percent, boolean pages) {
		start(new Setup());
		this.world.isWatched = false;

		traffic(120, 20, (trip, number) -> {
			trip.isPoison = number / 2 % 10 < percent / 10;
			trip.millis = trip.isPoison ? 2_000 : 0;
		});

		assertThat(pages()).isEqualTo(pages);
	}

	@ParameterizedTest
	@CsvSource({ "0, 0", "600, 0", "600, 1", "3000, 0", "3000, 1" })
	@Variant(of = "recordsOfOtherLanesAreNotProcessed")
	void fewBadRecordsOfABurstPageNobodyAlthoughTheyEndLast(int millis, int laterPerSecond) {
		start(new Setup());
		this.world.send(2_000, (trip, number) -> {
			trip.isPoison = number % 51 == 0;
			trip.millis = trip.isPoison ? millis : 0;
		});

		for (int second = 0; second < 120; second++) {
			traffic(1, laterPerSecond, (trip, number) -> trip.isPoison = false);
			assertThat(pages()).as("after %d s", second).isFalse();
		}
		assertThat(verdict().level()).isEqualTo(Verdict.Level.GOOD);
		assertThat(verdict().text()).endsWith("40 dead letters are unresolved.");
	}

	@Test
	@Variant(of = "earlierSuccessOnAnyInstanceDoesNotHideThatNothingIsProcessed")
	void quietZoneIsHealthyAndSaysWhoseRecordsItHasSeen() {
		start(new Setup().withLanes().with("lanes.serve", "default").with("lanes.on-foreign", "skip"));
		this.world.isWatched = false;
		traffic(10, 10, (trip, number) -> trip.lane = "test");

		this.world.run(300_000);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.GOOD);
		assertThat(verdict().text()).contains("meant for another lane");

		this.world.send(1, (trip, number) -> trip.lane = "default");
		this.world.run(300_000);
		assertThat(verdict().text()).startsWith("All is well");
	}

	@Test
	void fewSuccessesDoNotHideLongRetriesAndARestartDoesNotEither() {
		Setup setup = start(new Setup());
		this.world.isWatched = false;

		traffic(30, 20, (trip, number) -> trip.retryAfter = (number < 2) ? 0 : 3_600_000);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.WAITING);
		assertThat(verdict().text()).startsWith("Most of the latest attempts have ended in a retry.");

		this.world.deploy(setup);
		this.world.run(30_000);
		assertThat(verdict().text()).contains("retry: 540 records").doesNotContain("All is well");
	}

	/** With few attempts, some records are dead-lettered before the pause. */
	@ParameterizedTest
	@CsvSource({ "10,", "2,java.lang.IllegalStateException" })
	void renamedFieldThatThrowsInTheHandlerIsNamedBesideItsPause(int attempts, String ofLetters) {
		start(new Setup().with("retry.max-attempts", attempts));
		this.world.isWatched = false;
		traffic(30, 100, (trip, number) -> trip.isPoison = false);

		traffic(10, 100, (trip, number) -> trip.isPoison = true);

		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().text()).contains("They fail with IllegalStateException.");
		assertThat(verdict().exception()).isEqualTo(ofLetters);
	}

	@Test
	void busyTopicDoesNotHideOneThatFails() {
		start(new Setup().withPriorities());

		traffic(20, 50, (trip, number) -> {
			trip.isUnreadable = number == 0;
			trip.topic = trip.isUnreadable ? "high" : World.TOPIC;
		});

		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().text()).contains("100 % of the latest records of high failed");
	}

	@ParameterizedTest
	@CsvSource({ "test, GOOD, meant for another lane", "misspelt, BAD, their header names no lane" })
	void recordsOfOtherLanesAreNotProcessed(String lane, Verdict.Level level, String text) {
		start(new Setup().withLanes().with("lanes.serve", "default").with("lanes.on-foreign", "skip"));
		this.world.isWatched = false;

		traffic(10, 10, (trip, number) -> trip.lane = lane);

		assertThat(verdict().level()).isEqualTo(level);
		assertThat(verdict().text()).contains(text);
		assertThat(outcomesOf(this.world.trips.get(0))).containsOnly(RecordOutcome.Kind.OTHER_LANE);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void earlierSuccessOnAnyInstanceDoesNotHideThatNothingIsProcessed(int partition) {
		start(new Setup().withLanes().with("lanes.serve", "default").with("lanes.on-foreign", "skip"));
		this.world.isWatched = false;
		this.world.send(1, (trip, number) -> trip.partition = partition);
		traffic(70, 5, (trip, number) -> {
			trip.partition = 0;
			trip.lane = "test";
		});
		assertThat(verdict().text()).contains("meant for another lane");
	}

	@ParameterizedTest
	@CsvSource({ "skip, skipped", "dead_letter, dead-lettered" })
	void manyExpiredRecordsAreNoGoodSign(String action, String end) {
		start(new Setup().with("max-age", "1m").with("on-too-old", action));
		this.world.isWatched = false;

		this.world.send(25, (trip, number) -> trip.age = (number < 20) ? 120_000 : 0);
		this.world.run(10_000);

		assertThat(verdict().level()).isEqualTo(Verdict.Level.WAITING);
		assertThat(verdict().text())
			.startsWith("20 of the latest 25 records had expired (max-age), and did not run. They were " + end);
	}

	@Test
	void skipIsKnownAfterAllInstancesWereReplaced() {
		Setup setup = start(new Setup());
		this.world.isWatched = false;
		List<Trip> trips = this.world.send(4, (trip, number) -> trip.hangs = number == 0);
		this.world.run(2_000);
		this.world.operator.command(Command.Action.SKIP, trips.get(0));

		this.world.deploy(setup);
		this.world.run(10_000);

		assertThat(outcomesOf(trips.get(0))).containsOnly(RecordOutcome.Kind.SKIPPED);
		assertThat(outcomesOf(trips.get(2))).containsOnly(RecordOutcome.Kind.PROCESSED);
		assertThat(this.world.instances.get(0).outcomeOf(trips.get(0)).events())
			.map((event) -> event.by() + ": " + event.reason())
			.containsExactly("operator: test");
	}

	@Test
	void recordThatAnOffsetResetHasPassedIsNotProcessed() {
		start(new Setup());
		this.world.isWatched = false;
		List.copyOf(this.world.instances).forEach(this.world::leave);
		List<Trip> trips = this.world.send(2, (trip, number) -> trip.partition = 0);
		this.world.kafka.commits.put(trips.get(0).source(), new OffsetAndMetadata(1));

		this.world.join();
		this.world.run(10_000);

		assertThat(trips).flatMap(this::outcomesOf)
			.containsExactly(RecordOutcome.Kind.UNKNOWN, RecordOutcome.Kind.PROCESSED);
	}

	@ParameterizedTest
	@ValueSource(longs = { -86_400_000, 86_400_000 })
	void outcomeOutlastsRefusedReportsAndAWrongClockOfItsProducer(long age) {
		start(new Setup());
		this.world.isWatched = false;
		this.world.kafka.refuses = World.REPORTS::equals;
		Trip sent = this.world.send(1, (trip, number) -> trip.age = age).get(0);
		this.world.run(30_000);
		assertThat(outcomesOf(sent)).containsExactlyInAnyOrder(RecordOutcome.Kind.PROCESSED,
				RecordOutcome.Kind.UNKNOWN);

		this.world.kafka.refuses = (topic) -> false;
		this.world.run(ControlRules.REPORT_MILLIS);

		assertThat(outcomesOf(sent)).containsOnly(RecordOutcome.Kind.PROCESSED);
	}

	@Test
	void handlerThatReturnsAfterItsTimeoutIsMentioned() {
		start(new Setup().with("timeout", "1s").with("retry.give-up-after", "0s"));
		this.world.isWatched = false;
		Trip slow = this.world.send(1, (trip, number) -> trip.millis = 2_000).get(0);

		traffic(30, 2, (trip, number) -> trip.millis = 0);

		assertThat(outcomesOf(slow)).containsOnly(RecordOutcome.Kind.DEAD_LETTERED);
		assertThat(this.world.instances.get(0).outcomeOf(slow).text()).contains("may have had its effect");
	}

	@ParameterizedTest
	@Cases(value = { "unordered, 55000", "key, 300000" }, variants = "unordered, 3600000")
	@Variant(of = "fewSuccessesDoNotHideLongRetriesAndARestartDoesNotEither")
	void retryAllEndsEachRetryDelayOnceAndNoSchedule(String ordering, long delay) {
		start(new Setup().with("ordering", ordering));
		List<Trip> scheduled = this.world.send(10, (trip, number) -> trip.due = Math.max(delay, 300_000));
		List<Trip> failed = this.world.send(40, (trip, number) -> {
			trip.key = "k" + number;
			trip.retryAfter = delay;
			trip.retries = 1 + number % 2;
		});
		this.world.run(30_000);
		assertThat(retries()).hasSize(40);
		assertThat(verdict().text())
			.isEqualTo("Most of the latest attempts have ended in a retry. Unfinished: 50 records.");

		this.world.operator.retryAll();
		this.world.run(15_000);

		assertThat(failed).allMatch((trip) -> trip.starts.size() == 2);
		assertThat(retries()).hasSize(20);
		this.world.step = 1_000;
		this.world.isWatched = false;
		this.world.finish(4_000_000);
		assertThat(scheduled).allMatch((trip) -> trip.starts.size() == 1 && trip.processed >= trip.due);
	}

	private Setup start(Setup setup) {
		this.world = setup.withReports().on(2, 2).start();
		this.world.run(10_000);
		return setup;
	}

	private void traffic(int seconds, int perSecond, BiConsumer<Trip, Integer> change) {
		for (int second = 0; second < seconds; second++) {
			this.world.send(perSecond, change);
			this.world.run(1_000);
		}
	}

	private Verdict verdict() {
		return this.world.instances.get(1).summary().verdict();
	}

	private boolean pages() {
		return this.world.instances.stream()
			.anyMatch((instance) -> instance.queue.findings().has(Finding.Kind.RECORDS_FAILING));
	}

	private List<RecordOutcome.Kind> outcomesOf(Trip trip) {
		return this.world.instances.stream().map((instance) -> instance.outcomeOf(trip).kind()).toList();
	}

	private List<Hit> retries() {
		return this.world.instances.get(1).search(new Query(LetterFilter.NONE, null, false, true));
	}

}
