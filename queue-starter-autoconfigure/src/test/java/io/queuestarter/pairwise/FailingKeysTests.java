package io.queuestarter.pairwise;

import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An ordered queue pauses if many keys fail in a row, so that a bad release leaves no
 * gaps.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FailingKeysTests {

	private World world;

	/** Calls that began before the release succeed after its first failures. */
	@ParameterizedTest
	@CsvSource({ "1,plain", "2,plain", "1,batches", "1,circuit keys" })
	void badReleaseWritesNoLetter(int instances, String feature) {
		Setup setup = ordered().on(instances, 2);
		start(switch (feature) {
			case "batches" -> setup.withBatches(20);
			case "circuit keys" -> setup.with("circuit-breaker.key-header", "tenant");
			default -> setup;
		});
		List<Trip> trips = this.world.send(500, (trip, number) -> {
			trip.key = "account-" + number % 50;
			trip.tenant = "provider-" + number % 10;
			trip.isPoison = number >= 2;
			trip.millis = (number < 2) ? 500 : 0;
		});

		this.world.run(45_000);
		trips.forEach((trip) -> trip.isPoison = false);
		this.world.finish(60_000);

		assertThat(letters()).isZero();
	}

	@ParameterizedTest
	@ValueSource(ints = { 12, 250 })
	void badRecordsBecomeLettersAfterGiveUpAfter(int accounts) {
		start(ordered().with("retry.give-up-after", "2m"));
		// The rule against idle slots knows no pause without an outage.
		this.world.isWatched = false;
		List<Trip> trips = this.world.send(2 * accounts, (trip, number) -> {
			trip.key = "account-" + number % accounts;
			trip.isPoison = number < accounts;
		});

		this.world.run(115_000);
		assertThat(letters()).isZero();
		this.world.finish(60_000 + 1_000L * accounts);

		assertThat(trips).allMatch((trip) -> (trip.letter != null) == trip.isPoison);
	}

	@Test
	void verdictOffersToGiveUpAtOnce() {
		start(ordered().withReports());
		sendBad(12, 12);

		this.world.run(20_000);
		Verdict verdict = this.world.instances.get(0).summary().verdict();

		assertThat(verdict.level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict.text()).contains("Ten or more keys have failed in a row with IllegalStateException",
				"give-up");
		assertThat(this.world.instances.get(0).queue.deadLetterPaused(false)).isEqualTo(12);
	}

	@Test
	void operatorsPauseDoesNotCountTowardsGiveUpAfter() {
		start(ordered().with("retry.give-up-after", "1m"));
		sendBad(12, 12);
		this.world.run(20_000);

		this.world.operator.pause("");
		this.world.run(120_000);
		this.world.operator.resume("");
		this.world.run(30_000);

		assertThat(letters()).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "9,9", "12,1" })
	void fewKeysAreDeadLetteredAsUsual(int records, int keys) {
		start(ordered());
		sendBad(records, keys);

		this.world.finish(16_000L * records / keys);

		assertThat(letters()).isEqualTo(records);
	}

	@Test
	void badRecordsBesideRareSuccessesAreDeadLetteredAsUsual() {
		start(ordered());
		sendBad(100, 100);

		for (int second = 0; second < 16; second += 2) {
			this.world.send(1, (trip, number) -> trip.key = "healthy");
			this.world.run(2_000);
			assertThat(this.world.instances.get(0).queue.figures().isPausedByOutage()).isFalse();
		}

		assertThat(letters()).isEqualTo(100);
	}

	/** Nothing succeeds after the first second, so no success ends their failures. */
	@ParameterizedTest
	@Cases(value = { "3, 25, 0, 31", "288, 1, 0, 300" },
			variants = { "3, 25, 100, 300", "0, 1, 0, 300", "0, 1, 100, 30", "288, 1, 100, 300", "288, 1, 100, 30" })
	void keysThatFirstFailedBesideSuccessesStartNoPause(int first, int distance, long millis, int accounts) {
		start(ordered());
		List<Integer> invalid = IntStream.range(0, 12).mapToObj((count) -> first + count * distance).toList();
		this.world.send(300, (trip, number) -> {
			trip.key = "account-" + number % accounts;
			trip.isPoison = invalid.contains(number);
			trip.millis = trip.isPoison ? 0 : millis;
		});

		this.world.finish(19_000);

		assertThat(letters()).isEqualTo(12);
	}

	@ParameterizedTest
	@Variant(of = "badReleaseWritesNoLetter")
	@ValueSource(strings = { "in a backlog", "between records" })
	void handlerThatBreaksAfterSuccessesWritesNoLetter(String when) {
		start(ordered());
		this.world.send(300, (trip, number) -> trip.key = "account-" + number % 12);
		boolean isInBacklog = when.equals("in a backlog");
		this.world.run(isInBacklog ? 0 : 500);
		sendBad(isInBacklog ? 120 : 12, 12);

		this.world.run(45_000);

		assertThat(letters()).isZero();
	}

	@Test
	void wrongDeserializerWritesNoLetter() {
		start(ordered());
		List<Trip> trips = this.world.send(30, (trip, number) -> {
			trip.key = "account-" + number;
			trip.isUnreadable = true;
		});

		this.world.run(30_000);
		trips.forEach((trip) -> trip.isUnreadable = false);
		this.world.finish(10_000);

		assertThat(letters()).isZero();
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key").with("retry.max-attempts", 10);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.run(2_000);
	}

	private void sendBad(int records, int keys) {
		this.world.send(records, (trip, number) -> {
			trip.key = "account-" + number % keys;
			trip.isPoison = true;
		});
	}

	private long letters() {
		return this.world.trips.stream().filter((trip) -> trip.letter != null).count();
	}

}
