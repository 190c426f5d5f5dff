package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.clock.BrokerClock;
import io.queuestarter.internal.base.clock.TimeWithSkew;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.control.jobs.move.TopicMover;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The time of day jumps, or differs between the hosts.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class ClockTests {

	private static final long MINUTE = 60_000;

	private static final long HOUR = 60 * MINUTE;

	@Test
	void recordsRunAfterTheClockWasSetBack() {
		World world = started(new Setup().withReports());
		Instance instance = world.instances.get(0);
		List<Trip> running = world.send(5, (trip, number) -> trip.millis = 3_000);
		world.run(500);

		world.faults.setClock(instance, -HOUR);
		world.run(MINUTE);
		world.send(10, (trip, number) -> trip.key = "k");

		world.finish(2_000);
		assertThat(running).allMatch((trip) -> trip.starts.size() == 1);
		assertThat(instance.consumers).isEqualTo(2);
		assertThat(instance.doctor.findings(instance.queue)).map(Finding::kind)
			.containsExactly(Finding.Kind.CLOCK_SKEW);
		assertThat(instance.summary().verdict().text()).contains("3600 s behind");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "deadLetterHasTheTimeOfTheBrokers")
	void refusedTimestampsAreNotBlamedOnRecords(boolean hasReports) {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant").with("dispatch.max-in-flight", 20);
		World world = started(hasReports ? setup.withReports() : setup);
		world.isWatched = false;

		world.faults.setClock(world.instances.get(0), 2 * HOUR);
		world.send(3_000, (trip, number) -> trip.millis = 300);
		world.run(30_000);
		assertThat(world.instances.get(0).queue.copyWriter().counts().failures()).isPositive();
		world.faults.setClock(world.instances.get(0), 0);

		world.finish(2 * MINUTE);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null && trip.starts.size() == 1);
	}

	@ParameterizedTest
	@ValueSource(longs = { 2, -240 })
	void deadLetterHasTheTimeOfTheBrokers(long hoursAhead) {
		World world = started(new Setup().withReports());
		world.faults.setClock(world.instances.get(0), hoursAhead * HOUR);

		Trip bad = world.send(1, (trip, number) -> trip.isUnreadable = true).get(0);

		world.finish(5_000);
		assertThat(world.now().toEpochMilli() - bad.letter.timestamp()).isBetween(0L, 5_000L);
	}

	@Test
	void scheduledCopyDoesNotLookExpiredIfTheClockIsBehind() {
		World world = started(new Setup().withReports());
		world.faults.setClock(world.instances.get(0), -240 * HOUR);

		Trip later = world.send(1, (trip, number) -> trip.due = 2 * MINUTE).get(0);
		world.run(MINUTE);

		assertThat(world.now().toEpochMilli() - later.lastCopy.timestamp()).isLessThanOrEqualTo(HOUR + MINUTE);
		assertThat(world.kafka.records(World.SIDE + "-scheduled")).hasSize(1);
	}

	/** The estimate of the brokers' time comes from one broker, which may be wrong. */
	@ParameterizedTest
	@CsvSource({ "2, 0", "-240, 0", "0, -240", "0, 2" })
	void mergedRecordHasTheTimeOfItsBroker(long hostHoursAhead, long estimateHoursAhead) {
		World world = started(new Setup());
		Trip bad = world.send(1, (trip, number) -> trip.isUnreadable = true).get(0);
		world.finish(5_000);
		Instance instance = world.instances.get(0);
		instance.clock.set(hostHoursAhead * HOUR);
		BrokerClock estimate = new BrokerClock(instance.clock);
		estimate.observe(World.REPORTS, world.nanoTime(), world.now().toEpochMilli() + estimateHoursAhead * HOUR);
		TopicMover mover = new TopicMover(instance.queue.cluster().newJobProducers(), JobTarget.SOURCE, null,
				new TimeWithSkew(instance.clock, () -> estimate));
		List<MoveResult> results = new ArrayList<>();

		mover.move(DeadLetter.of(bad.letter));
		while (mover.inFlight() > 0) {
			world.kafka.answer();
			mover.collect((letter, result) -> results.add(result));
		}

		assertThat(results).singleElement().extracting(MoveResult::error).isNull();
		assertThat(world.kafka.records(World.TOPIC).get(1).timestamp()).isCloseTo(world.now().toEpochMilli(),
				Offset.offset(100L));
	}

	@ParameterizedTest
	@CsvSource({ "unordered, 30", "unordered, 300", "key, 300" })
	void scheduledRecordsRunWhenTheClockJumpsPastTheirTime(String ordering, long minutes) {
		World world = started(new Setup().withReports().with("ordering", ordering));
		world.send(10, (trip, number) -> trip.due = (minutes - 5) * MINUTE);
		world.run(10_000);

		world.faults.setClock(world.instances.get(0), minutes * MINUTE);

		world.finish(5_000);
	}

	@Test
	void firstRequestAfterTheClockWasSetBackShowsAllInstances() {
		World world = started(new Setup().withReports().on(2, 2));
		world.isWatched = false;
		Instance instance = world.instances.get(0);
		assertThat(instance.reports.of(instance.queue).fresh()).hasSize(2);

		world.faults.setClock(instance, -HOUR);
		world.run(MINUTE);

		assertThat(instance.reports.of(instance.queue).fresh()).hasSize(2);
	}

	@Test
	void latestCountOfDeadLettersIsShownAfterAJump() {
		World world = started(new Setup().withReports().on(2, 2));
		Trip bad = world.send(1, (trip, number) -> trip.isUnreadable = true).get(0);
		world.run(4_000);
		Instance owner = world.instances.stream()
			.filter((each) -> each.member == world.kafka.owners.get(bad.source()))
			.findAny()
			.orElseThrow();

		world.faults.setClock(owner, 5 * MINUTE);
		world.run(2_000);

		assertThat(owner.summary().deadLetters()).isOne();
	}

	/** At the takeover, the first copy's timestamp is in the past, or in the future. */
	@ParameterizedTest
	@ValueSource(longs = { 20_000, 5 * MINUTE })
	void copyFromAClockThatWasAheadDelaysNoOtherRecordAfterATakeover(long ahead) {
		World world = started(new Setup());
		world.faults.setClock(world.instances.get(0), ahead);
		Trip first = world.send(1, (trip, number) -> trip.due = world.millis() + ahead + 2 * MINUTE).get(0);
		world.run(1_000);
		world.leave(world.instances.get(0));
		world.join();
		Trip second = world.send(1, (trip, number) -> trip.due = world.millis() + 45_000).get(0);
		world.run(30_000);

		world.leave(world.instances.get(0));
		world.join();
		world.finish(10 * MINUTE);

		assertThat(List.of(first, second))
			.allSatisfy((trip) -> assertThat(trip.starts.get(0) - trip.due).isBetween(0L, 1_000L));
		assertThat(world.kafka.records(World.SIDE + "-scheduled")).hasSizeLessThan(20);
	}

	@Test
	void scheduledRecordIsNotCopiedInALoopIfTheBrokerSetsTheTimestamps() {
		World world = started(new Setup().withReports());
		world.kafka.create(World.SIDE + "-scheduled", 8);
		world.kafka.configs.put(World.SIDE + "-scheduled", Map.of("message.timestamp.type", "LogAppendTime"));
		world.faults.setClock(world.instances.get(0), 5 * MINUTE);

		world.send(1, (trip, number) -> trip.due = 6 * MINUTE);

		world.finish(MINUTE);
		assertThat(world.kafka.records(World.SIDE + "-scheduled")).hasSizeLessThan(4);
	}

	@ParameterizedTest
	@CsvSource({ "-5, true", "-5, false", "5, false", "-120, true", "120, true" })
	void retryAllReachesAllInstances(long minutesAhead, boolean hasReports) {
		Setup setup = new Setup().on(2, 2);
		World world = started(hasReports ? setup.withReports() : setup);
		world.send(10, (trip, number) -> trip.retryAfter = 5 * HOUR);
		world.run(10_000);
		world.faults.setClock(world.instances.get(0), minutesAhead * MINUTE);
		world.run(10_000);
		world.send(10, (trip, number) -> trip.retryAfter = 50_000);
		world.run(1_000);

		world.operator.retryAll();

		world.finish(10_000);
	}

	@ParameterizedTest
	@ValueSource(longs = { -30, 30 })
	void storedRetryDelayKeepsItsLength(long minutesAhead) {
		World world = started(new Setup().withReports());
		world.faults.setClock(world.instances.get(0), minutesAhead * MINUTE);
		world.run(5_000);
		Trip delayed = world.send(1, (trip, number) -> trip.retryAfter = 2 * MINUTE).get(0);
		world.run(10_000);

		world.faults.setClock(world.instances.get(0), 0);

		world.finish(3 * MINUTE);
		assertThat(delayed.starts.get(1) - delayed.starts.get(0)).isBetween(2 * MINUTE, 2 * MINUTE + 2_000);
	}

	@ParameterizedTest
	@ValueSource(longs = { -30, 30 })
	void timedPauseLastsEquallyLongOnAllInstances(long minutesAhead) {
		World world = started(new Setup().withReports().on(2, 2));
		world.faults.setClock(world.instances.get(1), minutesAhead * MINUTE);
		world.run(5_000);

		// A pause ends within a second of its time.
		world.rules.disturbed(21_000);
		world.operator
			.give(new Command(Command.Action.PAUSE, "", world.now(), world.now().plusSeconds(20), "ana", "test"));
		world.send(10, (trip, number) -> trip.key = "k");

		world.run(19_000);
		assertThat(world.started).isEmpty();
		world.finish(4_000);
	}

	private static World started(Setup setup) {
		World world = setup.start();
		world.run(12_000);
		return world;
	}

}
