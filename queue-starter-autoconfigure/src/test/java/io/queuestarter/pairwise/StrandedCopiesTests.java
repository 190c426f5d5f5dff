package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Copies wait for a source that was removed from the queue. */
@ExtendWith(Quiet.class)
class StrandedCopiesTests {

	private static final String REMOVED = "tips";

	private final World world = start();

	private static World start() {
		Setup setup = new Setup().withReports().on(2, 2);
		setup.topics = new ArrayList<>(List.of(World.TOPIC, REMOVED));
		World world = setup.start();
		world.isWatched = false;
		return world;
	}

	@ParameterizedTest
	@CsvSource({ "true, true, true", "false, true, false", "true, false, false" })
	@Variant(of = "finishedCopiesOfADeletedSourceAreNoFinding")
	void findingLastsUntilTheSourceIsAddedAgain(boolean isScheduled, boolean isDeleted, boolean keepsCommits) {
		this.world.send(5, (trip, number) -> {
			trip.topic = REMOVED;
			trip.due = isScheduled ? 200_000 : 0;
			trip.retryAfter = isScheduled ? 0 : 200_000;
		});
		this.world.run(20_000);
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			this.world.sources.remove(REMOVED);
			if (isDeleted) {
				this.world.kafka.delete(REMOVED);
			}
			if (!keepsCommits) {
				// concepts/commits.md, row "offsets are lost or reset".
				this.world.faults.expectEachCopyAgain((trip) -> true);
				this.world.kafka.commits.keySet().removeIf((partition) -> partition.topic().startsWith(REMOVED));
			}
		});
		this.world.run(isDeleted ? 15_000 : 450_000);
		assertThat(this.world.instances).allSatisfy((instance) -> {
			assertThat(instance.queue.findings().all()).singleElement()
				.matches((finding) -> finding.kind() == Finding.Kind.SOURCE_REMOVED)
				.asString()
				.contains(" 5 records wait", "Add 'tips'");
			assertThat(instance.summary().verdict().level()).isEqualTo(Verdict.Level.BAD);
		});

		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			this.world.kafka.create(REMOVED, 2);
			this.world.sources.add(REMOVED);
		});
		this.world.run(200_000);
		assertThat(this.world.trips).allMatch(Trip::isFinished);
		assertThat(this.world.instances).allMatch((instance) -> instance.queue.findings().all().isEmpty());
	}

	@Test
	void finishedCopiesOfADeletedSourceAreNoFinding() {
		this.world.send(5, (trip, number) -> {
			trip.topic = REMOVED;
			trip.due = 60_000;
		});
		this.world.finish(100_000);
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			this.world.sources.remove(REMOVED);
			this.world.kafka.delete(REMOVED);
		});
		this.world.run(15_000);
		assertThat(this.world.instances).allMatch((instance) -> instance.queue.findings().all().isEmpty());
	}

}
