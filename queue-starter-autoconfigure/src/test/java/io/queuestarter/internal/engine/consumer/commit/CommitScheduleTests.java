package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

class CommitScheduleTests {

	private static final long INTERVAL = Duration.ofSeconds(1).toNanos();

	private static final long REPEAT = Duration.ofMillis(100).toNanos();

	private final CommitSchedule commits = new CommitSchedule(INTERVAL, 0);

	@Test
	void commitIsDueAfterTheInterval() {
		assertThat(this.commits.nanosUntilDue(0)).isEqualTo(INTERVAL);
		assertThat(this.commits.nanosUntilDue(INTERVAL)).isZero();
		assertThat(this.commits.nanosUntilDue(INTERVAL + 5)).isEqualTo(-5);
	}

	@Test
	void intervalCountsFromTheLastCommitAndEndsOnce() {
		this.commits.begin(100, Map.of());

		assertThat(this.commits.nanosLeftOfInterval(130)).isEqualTo(INTERVAL - 30);
		assertThat(this.commits.nanosLeftOfInterval(100 + INTERVAL)).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void atMostOneCommitIsInFlight() {
		this.commits.begin(INTERVAL, changes(owned(5, null)));
		assertThat(this.commits.nanosUntilDue(100 * INTERVAL)).isEqualTo(Long.MAX_VALUE);

		this.commits.succeeded();

		assertThat(this.commits.nanosUntilDue(INTERVAL)).isEqualTo(INTERVAL);
	}

	@Test
	void lookThatFoundNothingWaitsForTheInterval() {
		this.commits.begin(INTERVAL, Map.of());

		assertThat(this.commits.nanosUntilDue(INTERVAL)).isEqualTo(INTERVAL);
	}

	/*
	 * As of a log that lost its tail: the watermark goes back, is committed without an
	 * answer, and comes to what was acknowledged before.
	 */
	@Test
	void whatMayBeOverwrittenIsCommittedAgain() {
		OwnedPartition partition = owned(19, new OffsetAndMetadata(19, ""));
		assertThat(changes(partition)).isEmpty();
		partition.sent(new OffsetAndMetadata(17));
		this.commits.failed(Instant.EPOCH);

		Map<OwnedPartition, OffsetAndMetadata> changes = changes(partition);

		assertThat(changes).containsEntry(partition, new OffsetAndMetadata(19, Optional.empty(), ""));
		this.commits.begin(INTERVAL, changes);
		this.commits.succeeded();
		assertThat(changes(partition)).isEmpty();
	}

	@Test
	void failedCommitIsRepeatedSoonButNotAtOnce() {
		OwnedPartition partition = owned(5, null);
		this.commits.begin(INTERVAL, changes(partition));

		this.commits.failed(Instant.EPOCH);

		assertThat(this.commits.nanosUntilDue(INTERVAL)).isEqualTo(REPEAT);
		assertThat(this.commits.failures()).isOne();
		this.commits.begin(INTERVAL + REPEAT, changes(partition));
		this.commits.failed(Instant.EPOCH);
		assertThat(this.commits.nanosUntilDue(INTERVAL + REPEAT)).isEqualTo(REPEAT);
		assertThat(this.commits.failures()).isEqualTo(2);
		this.commits.begin(INTERVAL + 2 * REPEAT, changes(partition));
		this.commits.succeeded();
		assertThat(this.commits.nanosUntilDue(INTERVAL + 2 * REPEAT)).isEqualTo(INTERVAL);
		assertThat(this.commits.failures()).isZero();
	}

	@Test
	void intervalShorterThanThePauseIsKeptAfterAFailure() {
		CommitSchedule quick = new CommitSchedule(REPEAT / 2, 0);

		quick.failed(Instant.EPOCH);

		assertThat(quick.nanosUntilDue(0)).isEqualTo(REPEAT / 2);
	}

	@Test
	void changesCarryWatermarkAndSettledSet() {
		OwnedPartition partition = owned(5, new OffsetAndMetadata(5));
		assertThat(changes(partition)).isEmpty();

		partition.reader().ledger().appendSettled(5);
		admit(partition, 6);
		partition.reader().ledger().appendSettled(7);
		partition.reader().ledger().advance();

		OffsetAndMetadata change = changes(partition).get(partition);
		assertThat(change).isNotNull();
		assertThat(change.offset()).isEqualTo(6);
		assertThat(AckedSetCodec.decode(6, change.metadata()).orElseThrow().settled()).hasToString("[7-7]");
	}

	@Test
	void changeOfTheSettledSetAloneIsAChange() {
		OwnedPartition partition = owned(5, new OffsetAndMetadata(5));
		admit(partition, 5);
		assertThat(changes(partition)).isEmpty();

		partition.reader().ledger().appendSettled(6);

		assertThat(changes(partition)).containsOnlyKeys(partition);
	}

	@Test
	void commitTellsHowFarHandlersHaveCome() {
		OwnedPartition partition = owned(5, new OffsetAndMetadata(5));
		admit(partition, 5);
		Delivery second = admit(partition, 6);
		admit(partition, 7);
		second.start(new NoAnswers(), 0, new ManualClock(), Duration.ofNanos(1), Trust.circuit());

		OffsetAndMetadata change = changes(partition).get(partition);

		assertThat(change).isNotNull();
		assertThat(AckedSetCodec.decode(5, change.metadata())).contains(new AckedSet(OffsetRanges.EMPTY, 7));
	}

	@Test
	void commitCarriesTheLeaderEpoch() {
		OwnedPartition partition = owned(5, null);

		Records.range(partition.id(), 5, 6, 7).forEach(partition.reader().range()::isSettledBefore);
		Records.range(partition.id(), 6, 7, 6).forEach(partition.reader().range()::isSettledBefore);

		assertThat(changes(partition)).containsEntry(partition, new OffsetAndMetadata(5, Optional.of(7), ""));
	}

	@Test
	void failingSinceTheFirstFailureAfterASuccess() {
		Instant first = Instant.ofEpochSecond(1);
		assertThat(this.commits.failingSince()).isNull();

		this.commits.failed(first);
		this.commits.failed(first.plusSeconds(5));
		assertThat(this.commits.failingSince()).isEqualTo(first);

		this.commits.succeeded();
		assertThat(this.commits.failingSince()).isNull();
	}

	@Test
	void contentIsComparedWithWhatTheBrokerAcknowledgedLast() {
		OwnedPartition partition = owned(5, null);
		assertThat(partition.committedOffset()).isEqualTo(-1);
		Map<OwnedPartition, OffsetAndMetadata> changes = changes(partition);
		assertThat(changes).containsEntry(partition, new OffsetAndMetadata(5));

		this.commits.begin(0, changes);
		this.commits.failed(Instant.EPOCH);
		assertThat(changes(partition)).isEqualTo(changes);
		this.commits.begin(REPEAT, changes);
		this.commits.succeeded();

		assertThat(changes(partition)).isEmpty();
		assertThat(partition.committedOffset()).isEqualTo(5);
	}

	@Test
	void setTakenOverUnchangedIsNotCommittedAgain() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(7, 9);
		AckedSet above = new AckedSet(settled.build(), 0);
		String metadata = new AckedSetCodec().encode(5, above).text();

		assertThat(changes(owned(new Progress(5, above, -1), new OffsetAndMetadata(5, metadata)))).isEmpty();
	}

	@Test
	void foreignMetadataIsReplaced() {
		OwnedPartition partition = owned(5, new OffsetAndMetadata(5, "hello"));

		assertThat(changes(partition)).containsEntry(partition, new OffsetAndMetadata(5));
	}

	@Test
	void unknownWatermarkIsNotCommitted() {
		assertThat(changes(owned(-1, null))).isEmpty();
	}

	@Test
	void acknowledgementChangesNothingOfAPartitionThatIsReadAnew() {
		OwnedPartition old = owned(5, null);
		this.commits.begin(0, changes(old));
		OwnedPartition anew = owned(3, null);

		this.commits.succeeded();

		assertThat(anew.committedOffset()).isEqualTo(-1);
		assertThat(this.commits.nanosUntilDue(INTERVAL)).isZero();
	}

	private static Map<OwnedPartition, OffsetAndMetadata> changes(OwnedPartition partition) {
		return CommitSchedule.changes(List.of(partition));
	}

	private static Delivery admit(OwnedPartition partition, long offset) {
		return partition.reader().range().admit(Records.record(partition.id(), offset, 10), RecordContext.DEFAULT, 0);
	}

	private static OwnedPartition owned(long watermark, @Nullable OffsetAndMetadata committed) {
		return owned(new Progress(watermark, AckedSet.EMPTY, -1), committed);
	}

	private static OwnedPartition owned(Progress progress, @Nullable OffsetAndMetadata committed) {
		ByteBudget budget = new ByteBudget(1 << 20, () -> {
		});
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		});
		return new OwnedPartition(new PartitionRange(Records.partition(0), TopicRole.source("orders"), progress, 10_000,
				new AckedSetCodec(), PartitionTasks.of(dispatcher.open(0)), budget, budget, () -> {
				}), committed, 0, new IntakeCounts("test"));
	}

}
