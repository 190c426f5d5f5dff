package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records that retention deletes are counted exactly, or given as a range that holds.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class LostRecordsTests {

	private static final int RECORDS = 40_000;

	private static final Pattern VERDICT = Pattern.compile("has deleted (?:(up|[0-9,]+) to )?([0-9,]+) records? that");

	private World world;

	private List<Trip> failing;

	@ParameterizedTest
	@CsvSource({ "early,1,true", "early,1,false", "late,1,true", "late,1,false", "early,20,true", "late,20,false" })
	@Variant(of = "recordsThatTheNewOwnerSkipsAreCounted")
	void countIsExactOnceTheKeysHaveCaughtUp(String spread, int keys, boolean isTakenOver) {
		defer(keys, spread.equals("early") ? (number) -> number < 7_501 || number >= RECORDS - keys
				: (number) -> number < keys || (number >= 15_000 && number % 3 == 0));

		deleteBefore(12_000, isTakenOver);
		repair();

		assertExact();
	}

	/** The first record that never succeeds keeps the new owner from reading on. */
	@ParameterizedTest
	@ValueSource(ints = { 1, 12_000 })
	void rangeHoldsWhileTheKeyIsStillHeld(int logStart) {
		defer(1, (number) -> number % 2 == 0);
		Trip next = this.world.trips.get(12_000 - ((logStart == 1) ? 11_998 : 0));
		next.isPoison = true;

		deleteBefore(logStart, true);
		this.world.step = 100;
		this.world.run(70_000);

		long lost = (logStart + 1) / 2;
		assertThat(shown().least()).isLessThanOrEqualTo(lost);
		assertThat(shown().most()).isBetween(lost, (long) logStart);
		assertThat(meter()).isBetween(1L, lost);
		repair();
		assertExact();
	}

	/**
	 * A held record of another key keeps the ledger's watermark below the key's first.
	 */
	@Test
	void recordsThatTheNewOwnerSkipsAreCounted() {
		defer(1, (number) -> number % 10 == 0);
		List<Trip> later = this.world.send(2_000, (trip, number) -> {
			trip.key = (number == 0) ? "held" : (number % 2 == 0) ? "account-0" : "other-" + number;
			trip.isPoison = number == 0;
			trip.millis = 0;
		});
		this.world.run(1_000);
		this.failing = this.world.trips.stream().filter((trip) -> !trip.isFinished()).toList();

		deleteBefore(later.get(1_000).offset, true);
		repair();

		long lost = lost();
		assertThat(meter()).isEqualTo(lost);
		assertThat(lost).isBetween(shown().least(), shown().most());
	}

	@Test
	void offsetsThatWereNeverFetchedMayHaveHadNoRecord() {
		this.world = Ledgers.start(Ledgers.strict().withReports());
		Ledgers.await(this.world, this.world.send(10, (trip, number) -> trip.key = "account-" + number), 10_000);
		this.world.leave(this.world.instances.get(0));
		this.failing = this.world.send(100, (trip, number) -> trip.key = "account-" + number);
		this.world.kafka.removed.addAll(this.world.kafka.records(World.TOPIC).subList(0, 60));
		this.world.join();

		repair();

		assertThat(meter()).isEqualTo(50);
		assertThat(shown()).isEqualTo(new Range(0, 50));
	}

	private void defer(int keys, IntPredicate isOfFailingKey) {
		this.world = Ledgers.start(Ledgers.strict().withReports().with("buffer.max-size", "8MB"));
		List<Trip> trips = this.world.send(RECORDS, (trip, number) -> {
			trip.key = isOfFailingKey.test(number) ? "account-" + number % keys : "other-" + number;
			trip.tenant = isOfFailingKey.test(number) ? "bad" : "good";
			trip.isPoison = number < keys;
			trip.millis = 0;
		});
		Ledgers.await(this.world, Ledgers.ofTenant(trips, "good"), 60_000);
		this.world.run(1_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(keys);
		this.failing = Ledgers.ofTenant(trips, "bad");
	}

	private void deleteBefore(long offset, boolean isTakenOver) {
		if (isTakenOver) {
			this.world.leave(this.world.instances.get(0));
		}
		this.world.kafka.removed.addAll(this.world.kafka.records(World.TOPIC).subList(0, (int) offset));
		if (isTakenOver) {
			this.world.join();
		}
	}

	private void repair() {
		this.failing.forEach((trip) -> trip.isPoison = false);
		this.world.runUntil(120_000, () -> this.world.kafka.lag() == 0);
		assertThat(this.world.kafka.lag()).isZero();
		this.world.run(5_000);
	}

	private void assertExact() {
		assertThat(meter()).isEqualTo(lost());
		assertThat(shown()).isEqualTo(new Range(lost(), lost()));
	}

	private long lost() {
		return this.failing.stream().filter((trip) -> trip.successes == 0).count();
	}

	private long meter() {
		return this.world.instances.get(0).queue.lanes().intakeCounts().lost().total();
	}

	private Range shown() {
		Matcher text = VERDICT.matcher(this.world.instances.get(0).summary().verdict().text());
		if (!text.find()) {
			return new Range(0, 0);
		}
		long most = Long.parseLong(text.group(2).replace(",", ""));
		return new Range(
				(text.group(1) != null) ? Long.parseLong(text.group(1).replace(",", "").replace("up", "0")) : most,
				most);
	}

	private record Range(long least, long most) {
	}

}
