package io.queuestarter.internal.engine.delivery.range;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * How the ranges of a partition combine into one commit.
 */
class PartitionRangesTests {

	private static final long NO_END = Long.MAX_VALUE;

	private static final TopicPartition P0 = Records.partition(0);

	private static final Runnable NOTHING = () -> {
	};

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
	}, (delivery, slot) -> true, NOTHING);

	private final PartitionRanges ranges = new PartitionRanges(new AckedSetCodec(), CrashMark.NONE);

	@Test
	void firstOffsetAndFirstLeaderEpochAreCommitted() {
		open(new Progress(0, AckedSet.EMPTY, 0), NO_END);

		assertThat(this.ranges.commit().current()).isEqualTo(new OffsetAndMetadata(0, Optional.of(0), ""));
	}

	@Test
	void unreadGapHoldsTheCommittedOffset() {
		PartitionRange gap = open(100, 5_000);
		PartitionRange last = open(5_000, NO_END);
		assertCommit(100, AckedSet.EMPTY);

		settle(last, 5_000, 5_001);
		admit(last, 5_002);
		settle(last, 5_003);
		settle(gap, 100);
		admit(gap, 101);
		settle(gap, 102);

		assertCommit(101, new AckedSet(offsets(102, 102, 5_000, 5_001, 5_003, 5_003), 103, List.of(5_000L)));
		assertThat(this.ranges.unread()).isEqualTo(offsets(103, 4_999));
	}

	@Test
	void unreadGapDoesNotCountAsStarted() {
		open(100, 5_000);
		PartitionRange last = open(5_000, NO_END);

		admit(last, 5_000);
		settle(last, 5_001);

		assertThat(this.ranges.progress().above().startedEnd()).isEqualTo(100);
	}

	@Test
	void gapThatIsReadStaysUntilItsLastRecordIsSettled() {
		PartitionRange gap = open(100, 102);
		PartitionRange last = open(102, NO_END);
		settle(gap, 100);
		Delivery slow = admit(gap, 101);
		settle(last, 102);
		assertCommit(101, new AckedSet(offsets(102, 102), 103));
		assertThat(this.ranges.gaps()).isEmpty();

		slow.settle(DeliveryState.QUEUED);

		assertCommit(103, AckedSet.EMPTY);
		assertThat(this.ranges.all()).containsExactly(last);
	}

	@Test
	void onlyAFinishedRangeDropsItsWaitingRecords() {
		Delivery skipped = admit(open(100, 101), 100);
		Delivery waiting = admit(open(101, NO_END), 101);
		this.ranges.forEachOutstanding((delivery) -> delivery.range().queues().own().get(0).submit(delivery));

		skipped.settle(DeliveryState.QUEUED);
		this.ranges.advance();

		assertThat(skipped.range().queues().waiting()).isZero();
		assertThat(waiting.range().queues().waiting()).isOne();
	}

	/** A split has returned 100 and 102 to a gap, while 101 continues to run. */
	@Test
	void offsetIsUnsettledIfAnyOverlappingRangeHasItUnsettled() {
		PartitionRange old = open(101, NO_END);
		admit(old, 101);
		settle(old, 102, 103);
		old.endHere();
		open(100, 5_000, 101, 101, 103, 103);
		settle(open(5_000, NO_END), 5_000);

		assertCommit(100, new AckedSet(offsets(103, 103, 5_000, 5_000), 104, List.of(5_000L)));
	}

	@Test
	void offsetIsPassedUnlessItLiesBetweenAWatermarkAndItsEnd() {
		open(100, 5_000);
		open(5_020, NO_END);

		assertThat(List.of(99L, 5_000L, 5_019L)).allMatch(this.ranges::isPassed);
		assertThat(List.of(100L, 4_999L, 5_020L)).noneMatch(this.ranges::isPassed);
	}

	@Test
	void sumIncludesAllRanges() {
		admit(open(100, 5_000), 100);
		admit(open(5_000, NO_END), 5_000);

		assertThat(this.ranges.sum(PartitionRange::outstanding)).isEqualTo(2);
	}

	@Test
	void olderLeaderEpochIsCommittedUntilItsGapIsFetched() {
		PartitionRange gap = open(new Progress(100, AckedSet.EMPTY, 3), 5_000);
		open(new Progress(5_000, AckedSet.EMPTY, 7), NO_END);
		assertThat(this.ranges.commit().current().leaderEpoch()).contains(3);

		admit(gap, 100);

		assertThat(this.ranges.commit().current().leaderEpoch()).contains(7);
	}

	@Test
	void recordIsNotCommittedBeforeItsManualAcknowledgement() {
		PartitionRange range = open(10, NO_END);
		this.ranges.unacknowledged().add(11);
		settle(range, 10, 11, 12);
		admit(range, 13);
		settle(range, 14);
		assertCommit(11, new AckedSet(offsets(12, 12, 14, 14), 15));

		this.ranges.unacknowledged().acknowledge(11);

		assertCommit(13, new AckedSet(offsets(14, 14), 15));
	}

	@Test
	void windowIsFullBeforeTheCommitIsTruncated() {
		PartitionRange range = open(0, NO_END);
		admitScattered(range, 761);
		assertThat(range.window().isFull()).isFalse();
		assertThat(range.window().isMetadataHalfFull()).isTrue();

		admitScattered(range, 1);
		this.ranges.commit().current();
		assertThat(range.window().isFull()).isTrue();
		assertThat(this.ranges.commit().isTruncated()).isFalse();

		admitScattered(range, 500);
		this.ranges.commit().current();
		assertThat(this.ranges.commit().isTruncated()).isTrue();
	}

	@Test
	void rangeIsLimitedByThreeQuartersOfTheMetadataAndByTheTotal() {
		PartitionRange gap = open(0, 1_000_000);
		PartitionRange last = open(1_000_000, NO_END);

		// The gap needs 10 % of the metadata, and the last range 60 %.
		admitScattered(gap, 74);
		admitScattered(last, 454);

		assertThat(this.ranges.commit().metadataLoad(last, PartitionRange::outstanding)).isCloseTo(0.8, within(0.01));
		assertThat(this.ranges.commit().metadataLoad(gap, PartitionRange::outstanding)).isCloseTo(0.7, within(0.01));
	}

	@Test
	void rangesHaveSpaceWhileOneBitmapSpansThem() {
		open(100, 200);
		PartitionRange last = open(200, NO_END);
		LongStream.range(0, 1_200).forEach((index) -> admit(last, 200 + 2 * index));

		admit(last, 100 + 24_359);
		assertThat(last.window().isFull()).isFalse();
		admit(last, 100 + 24_360);
		assertThat(last.window().isFull()).isTrue();
	}

	@Test
	void fullMetadataAdmitsOneRecordWhereThatFreesSpace() {
		PartitionRange first = open(0, 100);
		PartitionRange restored = open(200, 300, 250, 260);
		PartitionRange other = open(400, 500);
		admitScattered(open(600, NO_END), 800);
		assertThat(List.of(first, restored)).noneMatch((range) -> range.window().isFull());

		admit(first, 0);
		admit(restored, 200);

		assertThat(List.of(first, restored, other)).allMatch((range) -> range.window().isFull());
	}

	private void assertCommit(long watermark, AckedSet above) {
		this.ranges.advance();
		OffsetAndMetadata commit = this.ranges.commit().current();
		assertThat(commit.offset()).isEqualTo(watermark);
		assertThat(AckedSetCodec.decode(watermark, commit.metadata())).contains(above);
	}

	private PartitionRange open(long watermark, long end, long... restoredBounds) {
		return open(new Progress(watermark, new AckedSet(offsets(restoredBounds), 0), -1), end);
	}

	private PartitionRange open(Progress progress, long end) {
		ByteBudget bytes = new ByteBudget(1 << 30, NOTHING);
		return new PartitionRange(P0, TopicRole.source(P0.topic()), new Progress.Part(progress, end), 10_000,
				this.ranges, PartitionTasks.of(this.dispatcher.open(0)), bytes, bytes, NOTHING);
	}

	private static Delivery admit(PartitionRange range, long offset) {
		return range.admit(Records.record(P0, offset, 1), RecordContext.DEFAULT, 0);
	}

	/** The records are so far apart that each may need four bytes of the metadata. */
	private static void admitScattered(PartitionRange range, int records) {
		for (int i = 0; i < records; i++) {
			admit(range, range.ledger().next() + 1_000);
		}
	}

	private static void settle(PartitionRange range, long... offsets) {
		LongStream.of(offsets).forEach((offset) -> admit(range, offset).settle(DeliveryState.QUEUED));
	}

	private static OffsetRanges offsets(long... bounds) {
		return ProgressTests.ranges(bounds);
	}

}
