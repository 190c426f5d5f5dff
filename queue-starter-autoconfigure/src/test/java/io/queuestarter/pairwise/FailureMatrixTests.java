package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What happens to records that fail, in minutes or hours of simulated time. These
 * scenarios must keep their results, as must three others:
 * <ul>
 * <li>{@code serviceThatHangsForSomeRecordsCostsNone}</li>
 * <li>{@code longOutageDeadLettersNoneOfAFewRecords}, for an ordered queue</li>
 * <li>{@code serviceWhoseClientTimesOutIsKeptBusy}, and
 * {@code serviceThatAllTenantsShareIsKeptBusy} for a bounded executor</li>
 * </ul>
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FailureMatrixTests {

	/** Twenty minutes fill all windows. */
	private static final int OUTAGE_SECONDS = 60 * Effort.of(3, 20, 60);

	/** The queue has no tenants, so this only names the service that a record needs. */
	private static final String FAILING = "failing";

	private final SplittableRandom random = new SplittableRandom(7);

	private World world;

	@BeforeEach
	void start() {
		start(new Setup());
	}

	private void start(Setup setup) {
		setup.on(1, 4);
		setup.longestDelay = Duration.ofMinutes(5);
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(1_000);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 10, 100 })
	void badRecordsAloneAreDeadLetteredWithinASecond(int count) {
		start(new Setup().with("retry.max-attempts", 3));
		this.world.step = 20;
		this.world.send(count, (trip, number) -> trip.isPoison = true);

		this.world.finish(1_000);

		assertThat(this.world.trips).allMatch((trip) -> trip.letter != null && trip.starts.size() == 3);
	}

	@Test
	void topicOfBadRecordsIsNotEmptiedIntoTheDeadLetterTopic() {
		this.world.send(10_000, (trip, number) -> trip.isPoison = true);

		this.world.run(1_000L * OUTAGE_SECONDS);

		assertThat(this.world.instances.get(0).queue.figures().isPausedByOutage()).isTrue();
		assertThat(count((trip) -> trip.letter != null)).isLessThanOrEqualTo(200);
		assertThat(this.world.started.size()).as("one a second").isLessThan(5_000);
	}

	@ParameterizedTest
	@Cases(value = "0.9", variants = "0.5")
	void poisonAmongGoodRecordsHoldsUpNobody(double share) {
		start(new Setup().with("retry.max-attempts", 3));

		send(Effort.of(10, 120), 500, (trip) -> trip.isPoison = this.random.nextDouble() < share);

		this.world.finish(5_000);

		assertOnlyPoisonIsDeadLettered();
		assertThat(waitMillis(99)).isLessThan(1_000);
	}

	@Test
	void serviceThatFailsAtLengthLeavesNoDeadLetters() {
		outage(() -> this.world.down.add(FAILING), 100, (trip) -> trip.tenant = FAILING);

		assertOnlyPoisonIsDeadLettered();
		assertThat(count((trip) -> trip.successes != 1)).isZero();
		assertThat(this.world.started.size() - this.world.trips.size()).as("wasted calls").isLessThan(4_000);
	}

	@Test
	void serviceThatHangsAtLengthLeavesNoDeadLetters() {
		outage(() -> this.world.hanging.add(FAILING), 1, (trip) -> trip.tenant = FAILING);

		assertOnlyPoisonIsDeadLettered();
	}

	@Test
	@Variant(of = "serviceThatFailsAtLengthLeavesNoDeadLetters")
	void outageThatShowsByTheApplicationsOwnExceptionCostsAboutTwoHundredRecords() {
		this.world.outage = () -> new IllegalStateException("Wrong");

		outage(() -> this.world.down.add(FAILING), 100, (trip) -> trip.tenant = FAILING);

		assertThat(count((trip) -> trip.letter != null)).isLessThanOrEqualTo(200);
	}

	@Test
	@Variant(of = "serviceThatFailsAtLengthLeavesNoDeadLetters")
	void oneOfTwoServicesThatFailsAtLengthHoldsUpNoRecordOfTheOther() {
		outage(() -> this.world.down.add(FAILING), 100, (trip) -> needsFailingService(trip, 0.3));

		assertOnlyPoisonIsDeadLettered();
		assertThat(waitMillis(99)).isLessThan(5_000);
	}

	@Test
	@Variant(of = "recordsBehindSixtyThatHangDoNotWait")
	void recordsThatHangAreRetriedAndOthersGoOn() {
		this.world.hanging.add(FAILING);

		send(OUTAGE_SECONDS, 100, (trip) -> needsFailingService(trip, 0.01));
		this.world.run(120_000);

		assertOthersHaveNotWaited(99);
	}

	@Test
	void recordsBehindSixtyThatHangDoNotWait() {
		this.world.hanging.add(FAILING);
		this.world.send(60, (trip, number) -> trip.tenant = FAILING);

		send(90, 1, (trip) -> trip.tenant = "healthy");
		this.world.run(180_000);

		assertOthersHaveNotWaited(95);
	}

	@Test
	@Variant(of = "serviceThatFailsAtLengthLeavesNoDeadLetters")
	void poisonDuringAnOutageIsAllThatIsDeadLettered() {
		outage(() -> this.world.down.add(FAILING), 100, (trip) -> {
			trip.isPoison = this.random.nextDouble() < 0.1;
			trip.tenant = trip.isPoison ? "healthy" : FAILING;
		});

		assertOnlyPoisonIsDeadLettered();
	}

	/** Traffic begins before the outage and outlasts it. All records must then end. */
	private void outage(Runnable begin, int perSecond, Consumer<Trip> change) {
		send(20, perSecond, change);
		begin.run();
		send(OUTAGE_SECONDS, perSecond, change);
		this.world.down.clear();
		this.world.hanging.clear();
		send(20, perSecond, change);
		this.world.finish(600_000);
	}

	private void send(int seconds, int perSecond, Consumer<Trip> change) {
		for (int tenth = 0; tenth < 10 * seconds; tenth++) {
			this.world.send((tenth + 1) * perSecond / 10 - tenth * perSecond / 10, (trip, number) -> {
				trip.partition = this.world.trips.size() % 4;
				trip.millis = 20;
				change.accept(trip);
			});
			this.world.run(this.world.step);
		}
	}

	private void needsFailingService(Trip trip, double share) {
		trip.tenant = (this.random.nextDouble() < share) ? FAILING : "healthy";
	}

	private void assertOnlyPoisonIsDeadLettered() {
		assertThat(count((trip) -> trip.isPoison != (trip.letter != null))).isZero();
	}

	private void assertOthersHaveNotWaited(int percentile) {
		assertThat(count((trip) -> trip.letter != null || trip.isFinished() == trip.tenant.equals(FAILING))).isZero();
		assertThat(waitMillis(percentile)).isLessThanOrEqualTo(this.world.step + 1);
	}

	/** The longest wait of most good records that need no failing service. */
	private long waitMillis(int percentile) {
		List<Long> sorted = this.world.trips.stream()
			.filter((trip) -> !trip.isPoison && !trip.tenant.equals(FAILING))
			.map((trip) -> trip.starts.getFirst() - trip.sent)
			.sorted()
			.toList();
		return sorted.get(sorted.size() * percentile / 100);
	}

	private long count(Predicate<Trip> which) {
		return this.world.trips.stream().filter(which).count();
	}

}
