package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Cases;

import static org.assertj.core.api.Assertions.assertThat;

/** A deserializer that fits no record of a topic does not fill the dead-letter topic. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class UnreadableTopicTests {

	private World world;

	@ParameterizedTest
	@Cases(value = "ordering=unordered", variants = { "dispatch.tenant-header=tenant", "batch.size=50" })
	void queuePausesAfter200AndItsTrialsWriteNoLetters(String setting) {
		start(new Setup().with(setting.split("=")[0], setting.split("=")[1]));
		List<Trip> trips = sendUnreadable(3_000);

		this.world.run(600_000);

		assertThat(lettersOf(trips)).isBetween(190L, 200L);
		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().text()).contains("cannot be read", "MessageConversionException", "give-up");

		trips.stream().filter((trip) -> trip.letter == null).forEach((trip) -> trip.isUnreadable = false);
		this.world.run(60_000);
		assertThat(trips).allMatch(Trip::isFinished);
		assertThat(lettersOf(trips)).isLessThanOrEqualTo(200);
	}

	@Test
	void tombstoneDoesNotStartTheCountAgain() {
		start(new Setup());
		List<Trip> first = sendUnreadable(150);
		this.world.run(5_000);
		List<Trip> tombstone = this.world.send(1, (trip, number) -> trip.bytes = 0);
		this.world.run(5_000);
		List<Trip> later = sendUnreadable(1_000);

		this.world.run(60_000);

		assertThat(tombstone).allMatch((trip) -> trip.isFinished() && trip.letter == null);
		assertThat(lettersOf(first) + lettersOf(later)).isBetween(190L, 200L);
	}

	@Test
	void operatorGivesUp() {
		start(new Setup());
		List<Trip> trips = sendUnreadable(1_000);
		this.world.run(30_000);
		trips.forEach((trip) -> trip.command = Command.Action.DEAD_LETTER);

		this.world.operator.give(new Command(Command.Action.GIVE_UP, "/outage", this.world.now(),
				this.world.now().plusSeconds(60), "ann", "INC-7"));
		this.world.run(30_000);

		assertThat(lettersOf(trips)).isEqualTo(1_000);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void allBecomeLettersIfOneRecordIsReadable(boolean isFirst) {
		start(new Setup());
		this.world.send(isFirst ? 1 : 0, (trip, number) -> trip.isUnreadable = false);
		this.world.run(1_000);
		List<Trip> trips = sendUnreadable(1_000);
		this.world.run(30_000);

		this.world.send(isFirst ? 0 : 1, (trip, number) -> trip.isUnreadable = false);
		this.world.run(30_000);

		assertThat(lettersOf(trips)).isEqualTo(1_000);
	}

	private void start(Setup setup) {
		this.world = setup.withReports().start();
		// The rules expect each unreadable record to become a letter at once.
		this.world.isWatched = false;
		this.world.run(1_000);
	}

	private List<Trip> sendUnreadable(int count) {
		return this.world.send(count, (trip, number) -> trip.isUnreadable = true);
	}

	private static long lettersOf(List<Trip> trips) {
		return trips.stream().filter((trip) -> trip.letter != null).count();
	}

	private Verdict verdict() {
		return this.world.instances.getFirst().summary().verdict();
	}

}
