package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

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

}
