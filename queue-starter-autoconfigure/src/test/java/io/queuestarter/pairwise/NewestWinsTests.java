package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.view.report.verdict.Verdict;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With key order, each row ends with its newest version. {@link NewestWins} watches, too.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class NewestWinsTests {

	private static final int ROWS = 20;

	private World world;

	@ParameterizedTest
	@ValueSource(ints = { 0, 100 })
	void attemptThatTimesOutWhileItDecodesCallsNoHandler(int batchSize) {
		start((batchSize > 0) ? ordered().withBatches(batchSize) : ordered());

		this.world.send(3 * ROWS, (trip, number) -> {
			trip.key = "row-" + number % ROWS;
			trip.decodeMillis = (number == 0) ? 50_000 : 0;
		});
		this.world.finish(60_000);

		assertNewestRanLast();
		assertThat(this.world.trips).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void decodingThatOutlastsTheSessionCallsNoHandler() {
		start(ordered().on(2, 2));
		List<Trip> sent = this.world.send(3, (trip, number) -> {
			trip.partition = 0;
			trip.key = "row";
			trip.decodeMillis = (number == 0) ? 20_000 : 0;
		});
		this.world.run(500);

		Instance owner = this.world.instances.stream()
			.filter((each) -> each.queue.figures().inFlight() > 0)
			.findAny()
			.orElseThrow();
		this.world.cutOff(owner, 25_000);
		this.world.run(25_000);
		this.world.reconnect(owner);
		this.world.finish(60_000);

		assertThat(owner.handler.calls).isZero();
		assertThat(sent).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@CsvSource({ "key,true", "key,false", "partition,true" })
	void laterRecordsRunAgainAfterAFailureInTheirBatch(String ordering, boolean hasLetters) {
		start(new Setup().with("ordering", ordering).with("dlq.enabled", hasLetters).withBatches(100));
		this.world.namesAllFailures = true;

		this.world.send(30, (trip, number) -> {
			trip.key = "row-" + number / 3;
			trip.retryAfter = (number % 3 == 0) ? 200 : 0;
		});
		this.world.finish(60_000);

		assertThat(lastOfEachKey().values()).allMatch((last) -> last.offset % 3 == 2);
	}

	@ParameterizedTest
	@CsvSource({ "1,false,0", "2,false,0", "2,true,0", "2,false,100", "2,false,600" })
	void rebuildSkipsTheCopiesOfEarlierMerges(int instances, boolean deletesGroup, long crashMillis) {
		start(ordered().on(instances, 2).withReports());
		mergeFirstVersions();

		if (deletesGroup) {
			this.world.faults.expectEachCopyAgain((trip) -> true);
			this.world.faults.loseOffsets(OffsetReset.BY_CLIENT);
		}
		else {
			this.world.faults.resetToEarliest();
		}
		this.world.started.clear();
		if (crashMillis > 0) {
			this.world.run(crashMillis);
			this.world.kill(this.world.instances.get(0));
		}
		this.world.run(20_000);
		this.world.finish(60_000);

		assertThat(this.world.started).containsAll(this.world.trips);
		assertNewestRanLast();
		assertThat(findings()).isEmpty();
	}

	@Test
	void copyRunsWithAFindingIfItsOriginalDoesNotRunAgain() {
		start(ordered().withReports());
		List<Trip> merged = mergeFirstVersions();
		this.world.isWatched = false;

		this.world.faults.expectEachCopyAgain((trip) -> true);
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			this.world.kafka.commits.put(new TopicPartition(World.TOPIC, 0), new OffsetAndMetadata(5));
			this.world.kafka.commits.put(new TopicPartition(World.SIDE, 0), new OffsetAndMetadata(0));
		});
		this.world.started.clear();
		this.world.run(20_000);

		assertThat(this.world.started).filteredOn(merged::contains).containsExactlyInAnyOrderElementsOf(merged);
		assertThat(findings()).filteredOn((finding) -> finding.kind() == Finding.Kind.MERGES_REPEATED)
			.singleElement()
			.matches((finding) -> finding.text().startsWith("up to 5 merged dead letters run"));
		assertThat(this.world.instances.get(0).summary().verdict().level()).isNotEqualTo(Verdict.Level.GOOD);
	}

	@Test
	void skippingACopyKeepsTheFinishedCopiesAboveIt() {
		start(ordered());
		mergeFirstVersions();
		this.world.isWatched = false;

		this.world.faults.expectEachCopyAgain((trip) -> true);
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> {
			OffsetRanges allButTheFirst = OffsetRanges.EMPTY.missing(1, ROWS);
			this.world.kafka.commits.put(new TopicPartition(World.TOPIC, 0), new OffsetAndMetadata(0));
			this.world.kafka.commits.put(new TopicPartition(World.SIDE, 0),
					new OffsetAndMetadata(0, new AckedSetCodec().encode(0, new AckedSet(allButTheFirst, 0)).text()));
		});
		this.world.started.clear();
		this.world.run(20_000);

		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(this.world.trips);
	}

	@Test
	void copyRunsIfItsOriginalIsTooOldForTheHandler() {
		start(ordered().with("max-age", "20s").with("on-too-old", "skip"));
		List<Trip> merged = mergeFirstVersions();
		this.world.run(20_000);

		this.world.faults.resetToEarliest();
		this.world.started.clear();
		this.world.run(20_000);

		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(merged);
	}

	/**
	 * The bad release fails three versions of each row, and three more wait during the
	 * pause.
	 */
	@ParameterizedTest
	@CsvSource({ "key,0,8,nothing", "key,50,8,nothing", "partition,0,8,nothing", "key,0,8,deployment", "key,0,8,crash",
			"key,0,2000,nothing" })
	void lettersThatAreStoredInAPauseRunBeforeTheWaitingRecords(String ordering, int batchSize, int bytes,
			String event) {
		// Each failure becomes a letter at once, instead of starting a pause.
		Setup setup = new Setup().with("ordering", ordering)
			.with("retry.give-up-after", "0s")
			.with("retry.max-attempts", 1)
			.with("buffer.max-size", "60KB")
			.on(2, 2);
		start((batchSize > 0) ? setup.withBatches(batchSize) : setup);
		sendVersions(3, bytes).forEach((trip) -> trip.isPoison = true);
		this.world.finish(60_000);
		this.world.operator.isHeardAtOnce = false;
		this.world.operator.pause("");
		this.world.run(Operator.LEARN_MILLIS);
		sendVersions(3, bytes);
		this.world.run(1_000);
		this.world.started.clear();

		this.world.merge(this.world.instances.get(0), true);
		this.world.runUntil(10_000, () -> this.world.instances.get(0).merges.isEmpty());
		assertThat(this.world.kafka.records(World.SIDE)).hasSize(3 * ROWS);
		if (event.equals("deployment")) {
			this.world.deploy(setup);
		}
		this.world.operator.resume("");
		if (event.equals("crash")) {
			this.world.kill(this.world.instances.get(1));
		}
		this.world.finish(60_000);

		Map<String, List<Long>> offsets = new HashMap<>();
		this.world.started
			.forEach((trip) -> offsets.computeIfAbsent(trip.key, (key) -> new ArrayList<>()).add(trip.offset));
		assertThat(offsets.values()).hasSize(ROWS).allSatisfy((ofKey) -> assertThat(ofKey).hasSize(6).isSorted());
	}

	@Test
	void letterPassesARecordThatWaitsForItsRetryAndALetterThatWasStoredEarlier() {
		start(ordered());
		List<Trip> letters = this.world.send(2, (trip, number) -> {
			trip.key = "row";
			trip.isUnreadable = true;
		});
		this.world.finish(5_000);
		Trip newest = this.world.send(1, (trip, number) -> {
			trip.key = "row";
			trip.retryAfter = 5_000;
		}).get(0);
		this.world.run(1_000);
		this.world.operator.pause("");
		this.world.started.clear();

		for (Trip letter : List.of(letters.get(1), letters.get(0))) {
			this.world.merge(this.world.instances.get(0), List.of(letter), true);
			this.world.run(1_000);
		}
		this.world.operator.resume("");
		this.world.finish(60_000);

		assertThat(this.world.started).containsExactly(letters.get(0), letters.get(1), newest);
	}

	@Test
	void sideTopicThatCannotBeReadDelaysTheSourceForHalfAMinute() {
		start(ordered());
		mergeFirstVersions();
		this.world.isWatched = false;
		this.world.operator.pause("");
		this.world.kafka.leaderless.add(new TopicPartition(World.SIDE, 0));

		List<Trip> waiting = sendVersions(1, 8);
		this.world.operator.resume("");
		this.world.run(40_000);

		assertThat(waiting).allMatch(Trip::isFinished);
	}

	/**
	 * A second failure becomes a letter, instead of holding its key or starting a pause.
	 */
	private static Setup ordered() {
		return new Setup().with("ordering", "key").with("retry.max-attempts", 2).with("retry.give-up-after", "0s");
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.run(2_000);
	}

	private List<Trip> sendVersions(int versions, int bytes) {
		return this.world.send(versions * ROWS, (trip, number) -> {
			trip.key = "row-" + number % ROWS;
			trip.bytes = bytes;
			trip.millis = 100;
		});
	}

	/** The first version of each row is dead-lettered and merged, and two more follow. */
	private List<Trip> mergeFirstVersions() {
		List<Trip> first = sendVersions(1, 8);
		first.forEach((trip) -> trip.isUnreadable = true);
		this.world.finish(10_000);
		this.world.merge(this.world.instances.get(0));
		this.world.finish(20_000);
		sendVersions(2, 8);
		this.world.finish(10_000);
		return first;
	}

	private Map<String, Trip> lastOfEachKey() {
		Map<String, Trip> last = new HashMap<>();
		this.world.trips.forEach((trip) -> last.merge(trip.key, trip, (one,
				other) -> (this.world.started.lastIndexOf(one) > this.world.started.lastIndexOf(other)) ? one : other));
		return last;
	}

	private void assertNewestRanLast() {
		List<Trip> all = this.world.trips;
		assertThat(lastOfEachKey().values())
			.containsExactlyInAnyOrderElementsOf(all.subList(all.size() - ROWS, all.size()));
	}

	private List<Finding> findings() {
		return this.world.instances.stream().flatMap((instance) -> instance.queue.findings().all().stream()).toList();
	}

}
