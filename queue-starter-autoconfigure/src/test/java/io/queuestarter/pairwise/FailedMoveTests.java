package io.queuestarter.pairwise;

import java.util.List;

import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A side or schedule topic does not accept copies. Their records run where they are.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FailedMoveTests {

	private static final String SCHEDULE = World.SIDE + "-scheduled";

	@ParameterizedTest
	@CsvSource({ "INVALID, false, false", "TOO_LARGE, true, false", "DENIED, true, false", "INVALID, true, true" })
	void surplusOfATenantOrLaneRunsOnce(Refusal refusal, boolean hasLetters, boolean hasLanes) {
		Setup setup = smallWindow().with("dlq.enabled", hasLetters);
		World world = refusing(hasLanes ? setup.withLanes() : setup.with("dispatch.tenant-header", "tenant"),
				World.SIDE, refusal);

		world.send(400, (trip, number) -> {
			boolean isSlow = number % 4 > 0;
			trip.millis = isSlow ? 2_000 : 0;
			trip.tenant = isSlow ? "slow" : "quick";
			trip.lane = (isSlow && hasLanes) ? "test" : "default";
		});

		assertAllSucceed(world);
		assertThat(world.started).hasSize(400);
		assertThat(failedWrites(world)).as("no record is copied in a loop").isLessThan(1_000);
	}

	@ParameterizedTest
	@EnumSource
	void blockingRecordKeepsItsRetryDelay(Refusal refusal) {
		World world = refusing(smallWindow(), World.SIDE, refusal);

		Trip blocking = world.send(200, (trip, number) -> trip.retryAfter = (number == 0) ? 40_000 : 0).get(0);

		assertAllSucceed(world);
		assertThat(blocking.starts.get(1) - blocking.starts.get(0)).isGreaterThanOrEqualTo(40_000);
	}

	@ParameterizedTest
	@EnumSource
	void slowCallIsCancelledForOnlyOneMove(Refusal refusal) {
		World world = refusing(smallWindow().with("timeout", "80s"), World.SIDE, refusal);

		Trip slow = world.send(200, (trip, number) -> trip.millis = (number == 0) ? 70_000 : 0).get(0);

		assertAllSucceed(world);
		assertThat(slow.starts).hasSize(2);
	}

	@ParameterizedTest
	@EnumSource
	void recordsOfAnOutageRunAfterIt(Refusal refusal) {
		World world = refusing(smallWindow(), World.SIDE, refusal);
		world.down.add("down");

		world.send(300, (trip, number) -> trip.tenant = (number % 10 == 0) ? "down" : "up");
		world.run(60_000);
		world.down.clear();

		assertAllSucceed(world);
	}

	@ParameterizedTest
	@CsvSource({ "unordered, INVALID, " + SCHEDULE, "key, TOO_LARGE, " + SCHEDULE,
			"unordered, INVALID, " + World.SIDE })
	void scheduledRecordsRunAtTheirTimeAndInOrder(String ordering, Refusal refusal, String topic) {
		World world = refusing(new Setup().with("ordering", ordering), topic, refusal);

		List<Trip> trips = schedule(world);

		assertAllSucceed(world);
		assertThat(world.started).isEqualTo(trips)
			.allSatisfy((trip) -> assertThat(trip.starts.get(0) - trip.due).isBetween(0L, 1_000L));
	}

	@Test
	void orderedRecordsThatCannotReachTheirOwnerAreReportedUntilTheyCan() {
		World world = refusing(new Setup().withReports().with("ordering", "key"), World.SIDE, Refusal.INVALID);
		Instance instance = world.instances.get(0);

		List<Trip> trips = schedule(world);
		world.run(120_000);

		assertThat(trips).noneMatch(Trip::isFinished);
		assertThat(instance.queue.copyWriter().problem()).startsWith("10 records are refused by '" + World.SIDE);
		assertThat(instance.summary().verdict().level()).hasToString("BAD");

		world.kafka.refusal = (record) -> null;

		assertAllSucceed(world);
		assertThat(world.started).isEqualTo(trips);
	}

	private static List<Trip> schedule(World world) {
		long due = world.millis() + 91_000;
		return world.send(10, (trip, number) -> {
			trip.key = "k";
			trip.due = due;
		});
	}

	/** Few records fill the window, so that they must move. */
	private static Setup smallWindow() {
		return new Setup().with("ledger.capacity", 100).with("dispatch.max-in-flight", 10);
	}

	private static World refusing(Setup setup, String topic, Refusal refusal) {
		World world = setup.start();
		// Slots stay idle behind records that cannot move.
		world.isWatched = false;
		world.run(12_000);
		world.kafka.refusal = (record) -> record.topic().equals(topic) ? refusal.error : null;
		return world;
	}

	private static void assertAllSucceed(World world) {
		world.finish(300_000);
		assertThat(world.trips).allMatch((trip) -> trip.letter == null && trip.successes == 1);
		assertThat(failedWrites(world)).isPositive();
	}

	private static long failedWrites(World world) {
		return world.instances.get(0).queue.copyWriter().counts().failures();
	}

	enum Refusal {

		INVALID(new InvalidRecordException("No key")), TOO_LARGE(new RecordTooLargeException("Too large")),
		DENIED(new TopicAuthorizationException("Denied"));

		private final Exception error;

		Refusal(Exception error) {
			this.error = error;
		}

	}

}
