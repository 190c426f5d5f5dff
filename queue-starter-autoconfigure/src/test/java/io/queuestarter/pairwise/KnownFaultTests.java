package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import io.queuestarter.internal.engine.queue.Queue;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One scenario for each of the {@link KnownFaults}, beside a control that shows the right
 * result. A test fails when its fault is fixed. Then expect the control's result, and
 * remove the exemption.
 */
@ExtendWith(Quiet.class)
class KnownFaultTests {

	@Test
	void slowFailuresLowerTheLimitAndGetMoreAttemptsOnceACallWasQuick() {
		List<Trip> control = slowPoison(false);
		List<Trip> poison = slowPoison(true);

		assertThat(control).allSatisfy((trip) -> assertThat(trip.starts).hasSize(3));
		assertThat(poison).anySatisfy((trip) -> assertThat(trip.starts).hasSizeGreaterThan(3));
		assertThat(lastLetter(poison)).isGreaterThan(2 * lastLetter(control));
	}

	/** The service takes a second whatever its load is, and declines 40 records. */
	private static List<Trip> slowPoison(boolean hadQuickCall) {
		World world = new Setup().with("dispatch.max-in-flight", 20).start();
		world.send(1, (trip, number) -> trip.millis = hadQuickCall ? 100 : 1_000);
		world.send(5, Shop.taking(1_000));
		world.run(2_000);
		List<Trip> poison = world.send(40, (trip, number) -> {
			trip.millis = 1_000;
			trip.isPoison = true;
		});
		world.finish(10 * Shop.MINUTE);
		return poison;
	}

	private static long lastLetter(List<Trip> trips) {
		return trips.stream().mapToLong((trip) -> trip.deadLettered - trip.sent).max().orElseThrow();
	}

	@Test
	void limitStaysLowLongAfterSlowFailuresIfCallsAreThenAlmostAsSlow() {
		assertThat(inFlightAMinuteLater(false)).as("after slow successes").isEqualTo(20);
		assertThat(inFlightAMinuteLater(true)).as("after slow failures").isLessThan(10);
	}

	private static int inFlightAMinuteLater(boolean fails) {
		World world = new Setup().with("dispatch.max-in-flight", 20).start();
		world.send(1, Shop.taking(100));
		world.send(5, Shop.taking(1_000));
		world.run(2_000);
		world.send(40, (trip, number) -> {
			trip.millis = 1_000;
			trip.isPoison = fails;
		});
		world.finish(10 * Shop.MINUTE);
		world.send(4, Shop.taking(100));
		world.run(1_000);
		world.send(2_000, Shop.taking(700));
		world.run(Shop.MINUTE);
		return world.instances.get(0).queue.inFlight();
	}

	@Test
	void giveUpLeavesTheRecordThatThePauseIsTrying() {
		assertThat(leftAfterGiveUp(0)).as("between two trials").isZero();
		assertThat(leftAfterGiveUp(1)).as("during a trial").isOne();
	}

	@Test
	void giveUpLeavesRecordsThatWaitForTheSlotOfASlowTrial() {
		assertThat(leftAfterGiveUpDuringATrialOf(300)).as("the tried record alone").isLessThanOrEqualTo(4);
		assertThat(leftAfterGiveUpDuringATrialOf(5_000)).isGreaterThan(10);
	}

	private static long leftAfterGiveUpDuringATrialOf(long millis) {
		World world = new Setup().with("dispatch.max-in-flight", 1).start();
		// The pause keeps records from starting, although the scenario has no outage.
		world.isWatched = false;
		List<Trip> bad = world.send(60, (trip, number) -> {
			trip.millis = millis;
			trip.looksLikeOutage = true;
		});
		world.run(15 * Shop.MINUTE);
		world.instances.get(0).queue.giveUpPaused(false);
		world.run(10_000);
		return bad.stream().filter((trip) -> trip.letter == null).count();
	}

	private static long leftAfterGiveUp(int inFlight) {
		World world = new Setup().start();
		List<Trip> bad = world.send(60, (trip, number) -> {
			trip.millis = 300;
			trip.looksLikeOutage = true;
		});
		Queue queue = world.instances.get(0).queue;
		world.run(10_000);
		world.runUntil(2_000, () -> queue.inFlight() == inFlight);
		queue.giveUpPaused(false);
		world.run(10_000);
		return bad.stream().filter((trip) -> trip.letter == null).count();
	}

}
