package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;
import java.util.Optional;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A tool resets offsets with a leader epoch, which makes them look like the idle commits
 * of format version 20.
 */
@ExtendWith(Quiet.class)
class ResetTests {

	private static final TopicPartition FIRST = new TopicPartition(World.TOPIC, 0);

	private static final String CONTROL = World.GROUP + ".control";

	private World world;

	@ParameterizedTest
	@ValueSource(strings = { "noted", "upgraded", "denied", "with metadata" })
	void newestVersionWinsWithOrWithoutANote(String state) {
		start(ordered().on(2, 2));
		this.world.kafka.deniedGroup = state.equals("denied") ? CONTROL : null;
		List<Trip> letters = sendLetters();
		this.world.merge(this.world.instances.get(0));
		// Without the control group, the other instance finds the copies in its survey.
		this.world.finish(70_000);
		List<Trip> newest = sendVersions();
		this.world.finish(10_000);

		restart(() -> {
			this.world.kafka.commits
				.replaceAll((partition, commit) -> commit(0, state.equals("with metadata") ? "member-7" : ""));
			if (state.equals("upgraded")) {
				this.world.kafka.groups.remove(CONTROL);
			}
		});

		assertThat(this.world.started).hasSize(letters.size() + newest.size())
			.allSatisfy((trip) -> assertThat(lastOf(trip.key)).isIn(newest));
		assertThat(findings()).allMatch((kind) -> state.equals("denied") && kind == Finding.Kind.PERMISSION_MISSING);
	}

	/** The note is outdated after a rollback, and missing before the first upgrade. */
	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void idleCommitOfTheLastReleaseSkipsAndRepeatsNothing(boolean isRollback) {
		start(ordered());
		List<Trip> letters = sendLetters();
		List<Trip> scheduled = this.world.send(2, (trip, number) -> {
			trip.key = "later";
			trip.due = this.world.millis() + 15_000;
		});
		this.world.run(3_000);
		this.world.operator.pause("");
		this.world.merge(this.world.instances.get(0), true);
		this.world.run(1_000);
		assertThat(this.world.kafka.records(World.SIDE).stream().map((copy) -> this.world.tripOf(copy.value())))
			.containsAll(letters);
		assertThat(letters).noneMatch((trip) -> trip.successes > 0);

		restart(() -> {
			this.world.kafka.commits.compute(FIRST, (partition, commit) -> commit(commit.offset(), ""));
			if (!isRollback) {
				removeNotes();
			}
		});
		this.world.operator.resume("");
		this.world.run(12_000);

		assertThat(this.world.started).hasSize(letters.size() + scheduled.size())
			.containsAll(letters)
			.containsAll(scheduled);
		if (!isRollback) {
			assertThat(findings()).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "reset", "restart", "upgrade" })
	void onlyAResetEndsACommandForAKey(String event) {
		start(new Setup().with("ordering", "key"));
		List<Trip> account = this.world.send(3, (trip, number) -> {
			trip.key = "account";
			trip.isPoison = number == 0;
		});
		this.world.run(1_000);
		this.world.operator.endKey(false, account);
		this.world.run(3_000);
		account.get(0).isPoison = false;

		restart(() -> {
			if (!event.equals("restart")) {
				this.world.kafka.commits.put(FIRST, commit(event.equals("reset") ? 0 : 3, ""));
			}
			if (event.equals("upgrade")) {
				removeNotes();
			}
		});

		assertThat(this.world.instances.get(0).commands.keyCommands().inForce()).hasSize(event.equals("reset") ? 0 : 1);
		assertThat(this.world.started).isEqualTo(event.equals("reset") ? account : List.of());
	}

	@Test
	void copyWhoseOriginalDoesNotRunAgainIsReported() {
		start(ordered());
		List<Trip> letters = sendLetters();
		this.world.merge(this.world.instances.get(0));
		this.world.finish(10_000);

		restart(() -> this.world.kafka.commits
			.replaceAll((partition, commit) -> commit(partition.equals(FIRST) ? letters.size() : 0, "")));

		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(letters);
		assertThat(findings()).containsExactly(Finding.Kind.MERGES_REPEATED);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void unorderedQueueReportsTheCopiesThatAResetHasLeft(boolean isReset) {
		start(new Setup());
		this.world.send(2, (trip, number) -> trip.due = 600_000);
		this.world.run(5_000);
		this.world.operator.pause("");

		restart(() -> {
			this.world.kafka.commits.put(FIRST, commit(2, ""));
			if (!isReset) {
				removeNotes();
			}
		});

		assertThat(findings()).isEqualTo(isReset ? List.of(Finding.Kind.SOURCE_RESET) : List.of());
	}

	@Test
	void noteIsNeverOnTheSourceAndOnlyWhereItIsNeeded() {
		for (Setup setup : List.of(new Setup(), ordered().with("retry.side-topic", "none"))) {
			start(setup);
			sendVersions();
			this.world.run(5_000);

			assertThat(this.world.kafka.groups).doesNotContainKey(CONTROL);
		}
	}

	@Test
	void markBesideAnOffsetThatAMirrorHasTranslatedIsNoWarning() {
		start(new Setup());
		List<Trip> sent = sendVersions();
		this.world.run(5_000);
		String mark = this.world.kafka.commits.get(FIRST).metadata();
		assertThat(mark).hasSize(11);

		try (LogLines log = LogLines.of("io.queuestarter.internal.engine", Level.WARN)) {
			restart(() -> this.world.kafka.commits.put(FIRST, new OffsetAndMetadata(1, mark)));

			assertThat(log.texts(Level.WARN)).isEmpty();
		}
		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(sent.subList(1, sent.size()));
	}

	private static Setup ordered() {
		// An unreadable record becomes a letter at once.
		return new Setup().with("ordering", "key").with("retry.max-attempts", 1).with("retry.give-up-after", "0s");
	}

	private static OffsetAndMetadata commit(long offset, String metadata) {
		return new OffsetAndMetadata(offset, Optional.of(0), metadata);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(1_000);
	}

	private List<Trip> sendVersions() {
		return this.world.send(4, (trip, number) -> trip.key = "row-" + number);
	}

	private List<Trip> sendLetters() {
		List<Trip> sent = sendVersions();
		sent.forEach((trip) -> trip.isUnreadable = true);
		this.world.run(4_000);
		assertThat(sent).allMatch((trip) -> trip.letter != null);
		return sent;
	}

	private void restart(Runnable meanwhile) {
		this.world.faults.expectEachCopyAgain((trip) -> true);
		this.world.faults.restart(OffsetReset.BY_CLIENT, meanwhile);
		this.world.started.clear();
		this.world.run(5_000);
	}

	private void removeNotes() {
		Map<TopicPartition, OffsetAndMetadata> control = this.world.kafka.groups.get(CONTROL);
		control.replaceAll((partition, commit) -> new OffsetAndMetadata(commit.offset(),
				commit.metadata().replaceAll("\n.*%2Fmarked%2F.*", "")));
	}

	private Trip lastOf(String key) {
		return this.world.started.stream()
			.filter((trip) -> trip.key.equals(key))
			.reduce((one, next) -> next)
			.orElseThrow();
	}

	private List<Finding.Kind> findings() {
		return this.world.instances.stream()
			.flatMap((instance) -> instance.queue.findings().all().stream())
			.map(Finding::kind)
			.toList();
	}

}
