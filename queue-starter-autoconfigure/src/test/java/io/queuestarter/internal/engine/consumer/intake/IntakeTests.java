package io.queuestarter.internal.engine.consumer.intake;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionLedger;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Trust;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * The consumer thread's side, with one worker that takes a record when the test says so.
 * Records have 10 bytes.
 */
class IntakeTests {

	private static final TopicPartition P0 = Records.partition(0);

	private static final TopicPartition P1 = Records.partition(1);

	private static final TopicPartition P2 = Records.partition(2);

	@Test
	void everyRecordPolledIsAdmittedWhileThereIsRoom() {
		Fixture fixture = new Fixture().window(100);
		Intake intake = fixture.intake();
		begin(intake, P0, 5, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 5, 25));

		assertThat(intake.flowControl().isPaused(intake.requirePartition(P0).reader())).isFalse();
		assertThat(fixture.handleAll(intake)).containsExactlyElementsOf(offsets(5, 25));
		assertThat(ledger(intake, P0).watermark()).isEqualTo(25);
	}

	@Test
	void recordsOfTheListenerAreBoundedAndAllPartitionsPause() {
		Fixture fixture = new Fixture().records(10);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 30));

		assertThat(fixture.dispatcher.waiting()).isEqualTo(10);
		assertThat(intake.flowControl().paused()).containsExactly(P0, P1);
		assertThat(intake.flowControl().isAllPaused()).isTrue();
		assertThat(ledger(intake, P0).tracked()).isEqualTo(10);
	}

	@Test
	void partitionsResumeWhenHalfOfTheRecordsAreLeft() {
		Fixture fixture = new Fixture().records(10);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 10));
		assertThat(intake.flowControl().isPaused(intake.requirePartition(P0).reader())).isTrue();

		fixture.handle(4);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(intake.flowControl().isPaused(intake.requirePartition(P0).reader())).isTrue();
		int before = fixture.told;
		fixture.handle(1);
		intake.proceed(false, Integer.MIN_VALUE);

		assertThat(fixture.told).isGreaterThan(before);
		assertThat(intake.flowControl().isPaused(intake.requirePartition(P0).reader())).isFalse();
	}

	@Test
	void recordsOfAPartitionAreBoundedAndOnlyItPauses() {
		Fixture fixture = new Fixture().partitionRecords(10);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 30), Records.range(P1, 0, 9));

		assertThat(intake.flowControl().paused()).containsExactly(P0);
		assertThat(intake.flowControl().isAllPaused()).isFalse();
		assertThat(ledger(intake, P0).tracked()).isEqualTo(10);
		assertThat(ledger(intake, P1).tracked()).isEqualTo(9);
		fixture.handle(39 - 20);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(intake.flowControl().paused()).containsExactly(P0);
		fixture.handleAll(intake);
		assertThat(intake.flowControl().paused()).isEmpty();
		assertThat(ledger(intake, P0).watermark()).isEqualTo(30);
	}

	@Test
	void pausedPartitionOfALowPriorityLeavesRoomForOthers() {
		Fixture fixture = new Fixture().records(40);
		fixture.rank = -1;
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		range(intake, P0).queues().pause(true);
		poll(intake, Records.range(P0, 0, 30));

		poll(intake, Records.range(P1, 0, 30));

		assertThat(fixture.handleAll(intake)).hasSize(30);
	}

	@Test
	void emptyHeadersCountAsWhatTheyTakeInMemory() {
		Fixture fixture = new Fixture().bytes(1_000_000);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		ConsumerRecord<byte[], byte[]> record = Records.record(P0, 0, 10);
		for (int i = 0; i < 10_000; i++) {
			record.headers().add("", new byte[0]);
		}

		poll(intake, List.of(record));

		assertThat(fixture.common.held()).isGreaterThan(1_000_000);
		assertThat(intake.flowControl().paused()).containsExactly(P0);
	}

	@Test
	void bytesOfTheListenerAreBoundedAndPartitionsThatHoldSomePause() {
		Fixture fixture = new Fixture().bytes(100);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 30));

		assertThat(fixture.common.held()).isEqualTo(100);
		assertThat(intake.flowControl().readers()).filteredOn(RangeReader::isPaused)
			.extracting(RangeReader::id)
			.containsExactly(P0);
		fixture.handle(5);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(fixture.common.held()).isEqualTo(100);
		assertThat(fixture.handleAll(intake)).hasSize(25);
		assertThat(intake.flowControl().paused()).isEmpty();
	}

	@Test
	void bytesOfAPartitionAreBoundedAndOnlyItPauses() {
		Fixture fixture = new Fixture().partitionBytes(100);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 10), Records.range(P1, 0, 9));

		assertThat(intake.flowControl().paused()).containsExactly(P0);
		fixture.handle(2);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(intake.flowControl().paused()).isEmpty();
	}

	@Test
	void bytesThatAreStuckInOnePartitionStopNoOther() {
		Fixture fixture = new Fixture().bytes(100).partitionBytes(100);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		poll(intake, List.of(Records.record(P0, 0, 1_000)));
		Delivery stuck = fixture.take();

		poll(intake, Records.range(P1, 0, 20));

		assertThat(fixture.handleAll(intake)).hasSize(20);
		assertThat(intake.flowControl().paused()).containsExactly(P0);
		assertThat(ledger(intake, P1).watermark()).isEqualTo(20);
		assertThat(stuck.isEnded()).isFalse();
	}

	@Test
	void windowIsBoundedAndOnlyItsPartitionPauses() {
		Fixture fixture = new Fixture().window(10);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 10));
		Delivery first = fixture.take();

		fixture.handle(9);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(intake.flowControl().paused()).containsExactly(P0);
		int before = fixture.told;
		fixture.settle(first);
		assertThat(fixture.told).isGreaterThan(before);
		intake.proceed(false, Integer.MIN_VALUE);

		assertThat(intake.flowControl().paused()).isEmpty();
		assertThat(ledger(intake, P0).watermark()).isEqualTo(10);
	}

	@Test
	void headIsToldOnlyWhileTheWindowIsFull() {
		Fixture fixture = new Fixture().window(4);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 3));
		fixture.handle(1);
		assertThat(fixture.told).isZero();

		poll(intake, Records.range(P0, 3, 6));
		fixture.handle(1);

		assertThat(fixture.told).isOne();
	}

	@Test
	void whatIsPendingIsAdmittedLaterInOrder() {
		Fixture fixture = new Fixture().records(3).window(5);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 1000));

		assertThat(fixture.handleAll(intake)).containsExactlyElementsOf(offsets(0, 1000));
		assertThat(ledger(intake, P0).watermark()).isEqualTo(1000);
		assertThat(intake.flowControl().paused()).isEmpty();
	}

	@Test
	void partitionsShareTheRoomEvenly() {
		Fixture fixture = new Fixture().records(30);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		begin(intake, P2, 0, AckedSet.EMPTY, -1);

		poll(intake, Records.range(P0, 0, 500), Records.range(P1, 0, 500), Records.range(P2, 0, 4));

		assertThat(ledger(intake, P2).tracked()).isEqualTo(4);
		assertThat(ledger(intake, P0).tracked()).isEqualTo(13);
		assertThat(ledger(intake, P1).tracked()).isEqualTo(13);
		fixture.handle(26);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(ledger(intake, P0).next() + ledger(intake, P1).next()).isEqualTo(52);
		assertThat(ledger(intake, P0).next()).isBetween(25L, 27L);
	}

	@Test
	void lastPlaceGoesRound() {
		Fixture fixture = new Fixture().records(1);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 100), Records.range(P1, 0, 100));

		for (int i = 0; i < 20; i++) {
			fixture.handle(1);
			intake.proceed(false, Integer.MIN_VALUE);
		}

		assertThat(ledger(intake, P0).next()).isBetween(9L, 12L);
		assertThat(ledger(intake, P1).next()).isBetween(9L, 12L);
	}

	@Test
	void restoredOffsetsAreNotDispatched() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 5, settled(6, 8, 10, 10), -1);

		poll(intake, Records.range(P0, 5, 12));

		assertThat(ledger(intake, P0).tracked()).isEqualTo(7);
		assertThat(ledger(intake, P0).settledAboveWatermark()).isEqualTo(ranges(6, 8, 10, 10));
		assertThat(fixture.handleAll(intake)).containsExactly(5L, 9L, 11L);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(12);
	}

	@Test
	void recordsBegunBeforeAndNotSettledCountAsRedelivered() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 5, new AckedSet(ranges(6, 8), 11), -1);

		poll(intake, Records.range(P0, 5, 15));

		assertThat(range(intake, P0).progress().above().startedEnd()).isEqualTo(11);
		assertThat(fixture.handleAll(intake)).containsExactly(5L, 9L, 10L, 11L, 12L, 13L, 14L);
		assertThat(fixture.counts.redelivered()).isEqualTo(3);
		assertThat(range(intake, P0).progress().above().startedEnd()).isEqualTo(15);
	}

	@Test
	void restoredOffsetsWrittenAnewUnderALaterLeaderRunAgain() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 5, settled(6, 8, 10, 11), 3);

		poll(intake, Records.range(P0, 5, 8, 3));
		poll(intake, Records.range(P0, 8, 12, 4));

		assertThat(fixture.handleAll(intake)).containsExactly(5L, 8L, 9L, 10L, 11L);
		assertThat(range(intake, P0).progress().leaderEpoch()).isEqualTo(4);
	}

	@Test
	void settledSetOfALogThatWasCutOffIsNotHandedOnAsThatOfTheNewOne() {
		// Committed under leader 3: 10 open, 11 to 100 settled. Then the log was cut off
		// at 50 and written anew under leader 4.
		Fixture fixture = new Fixture().records(2);
		Intake intake = fixture.intake();
		begin(intake, P0, 10, settled(11, 100), 3);
		poll(intake, Records.range(P0, 10, 50, 3));
		poll(intake, Records.range(P0, 50, 101, 4));
		OffsetAndMetadata commit = Objects.requireNonNull(intake.requirePartition(P0).offsetToCommit());

		Fixture other = new Fixture();
		Intake next = other.intake();
		begin(next, P0, commit.offset(), AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow(),
				commit.leaderEpoch().orElse(-1));
		poll(next, Records.range(P0, 10, 50, 3));
		poll(next, Records.range(P0, 50, 101, 4));

		List<Long> expected = new ArrayList<>(offsets(50, 101));
		expected.add(0, 10L);
		assertThat(other.handleAll(next)).containsExactlyElementsOf(expected);
	}

	@Test
	void logThatWentBackAndIsWrittenAnewUnderALaterLeaderRunsAgainFromThere() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 10, settled(11, 30), 3);
		poll(intake, Records.range(P0, 10, 20, 3));

		poll(intake, Records.range(P0, 15, 31, 4));

		assertThat(fixture.handleAll(intake)).containsExactly(10L, 15L, 16L, 17L, 18L, 19L, 20L, 21L, 22L, 23L, 24L,
				25L, 26L, 27L, 28L, 29L, 30L);
	}

	@Test
	@Variant(of = "recordOfAnEarlierAssignmentDoesNotStandInTheWayOfItsRedelivery")
	void oneSlowRecordDoesNotBoundHowFarOthersGo() {
		Fixture fixture = new Fixture().window(Integer.MAX_VALUE);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 1));
		Delivery slow = fixture.take();

		for (int poll = 0; poll < 100; poll++) {
			poll(intake, Records.range(P0, 1 + poll * 1_000, 1 + (poll + 1) * 1_000));
			assertThat(fixture.handleAll(intake)).hasSize(1_000);
			assertThat(intake.flowControl().paused()).isEmpty();
		}

		assertThat(ledger(intake, P0).watermark()).isZero();
		fixture.settle(slow);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(100_001);
	}

	@Test
	void moreRecordsThanACommitCanTellOfAreNotAdmitted() {
		Fixture fixture = new Fixture().window(Integer.MAX_VALUE);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 30_000));
		List<Delivery> open = new ArrayList<>();

		int handled = 0;
		for (Delivery next = fixture.takeIfAny(); next != null; next = fixture.takeIfAny()) {
			if (next.offset() % 10 == 0) {
				open.add(next);
			}
			else {
				fixture.settle(next);
				handled++;
			}
			intake.proceed(false, Integer.MIN_VALUE);
		}

		assertThat(intake.flowControl().isMetadataFull()).isTrue();
		assertThat(intake.flowControl().paused()).containsExactly(P0);
		assertThat(ledger(intake, P0).span()).isBetween(24_000L, 24_400L);
		open.forEach(fixture::settle);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(fixture.handleAll(intake)).hasSize(30_000 - handled - open.size());
		assertThat(intake.flowControl().paused()).isEmpty();
	}

	@Test
	void recordBehindRestoredOffsetsHoldsTheHeadAtOnce() {
		Fixture fixture = new Fixture().window(2);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, settled(0, 4), -1);
		poll(intake, Records.range(P0, 0, 10));
		assertThat(ledger(intake, P0).watermark()).isEqualTo(5);
		int before = fixture.told;

		fixture.handle(1);

		assertThat(fixture.told).isGreaterThan(before);
	}

	@Test
	void restoredOffsetsTakeNoRoomAmongTheWaiting() {
		Fixture fixture = new Fixture().records(2).window(100);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, settled(0, 49, 51, 80), -1);

		poll(intake, Records.range(P0, 0, 82));

		assertThat(fixture.dispatcher.waiting()).isEqualTo(2);
		assertThat(fixture.handleAll(intake)).containsExactly(50L, 81L);
	}

	@Test
	void positionBehindGapsMovesTheWatermarkOnceNothingIsTracked() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.records(P0, 0, 2));

		intake.flowControl().reached(Map.of(P0, new OffsetAndMetadata(7), P1, new OffsetAndMetadata(9)));
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(ledger(intake, P0).watermark()).isZero();
		fixture.handleAll(intake);

		assertThat(ledger(intake, P0).watermark()).isEqualTo(7);
	}

	@Test
	void positionBehindPendingRecordsDoesNotMoveTheWatermark() {
		Fixture fixture = new Fixture().bytes(10);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		begin(intake, P1, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 1));

		poll(intake, Records.range(P1, 0, 5));

		assertThat(ledger(intake, P1).tracked()).isOne();
		assertThat(ledger(intake, P1).watermark()).isZero();
	}

	@Test
	void unknownStartIsWhatThePollBrings() {
		Intake intake = new Fixture().intake();
		begin(intake, P0, -1, AckedSet.EMPTY, -1);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(-1);

		poll(intake, Records.range(P0, 40, 42));

		assertThat(ledger(intake, P0).watermark()).isEqualTo(40);
	}

	@Test
	void recordOfAnEarlierAssignmentDoesNotStandInTheWayOfItsRedelivery() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 5, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 5, 7));
		Delivery stale = fixture.take();
		intake.close(P0);

		begin(intake, P0, 5, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 5, 7));
		fixture.settle(stale);
		intake.proceed(false, Integer.MIN_VALUE);

		assertThat(ledger(intake, P0).watermark()).isEqualTo(5);
		assertThat(fixture.handleAll(intake)).containsExactly(5L, 6L);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(7);
	}

	@Test
	void logThatWentBackStartsAnew() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 100, settled(101, 103), -1);
		poll(intake, Records.range(P0, 100, 110));
		PartitionRange old = range(intake, P0);
		Delivery inFlight = fixture.take();

		poll(intake, Records.range(P0, 0, 5));

		assertThat(inFlight.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(old.outstanding()).isZero();
		assertThat(range(intake, P0)).isNotSameAs(old);
		assertThat(ledger(intake, P0).settledAboveWatermark()).isEqualTo(OffsetRanges.EMPTY);
		assertThat(fixture.handleAll(intake)).containsExactlyElementsOf(offsets(0, 5));
		assertThat(ledger(intake, P0).watermark()).isEqualTo(5);
	}

	@Test
	void logThatWentBackIntoTheWindowLosesNothingBelow() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		begin(intake, P0, 5, settled(6, 6, 12, 12), -1);
		poll(intake, Records.range(P0, 5, 10));
		Delivery inFlight = fixture.take();
		fixture.handle(1);

		poll(intake, Records.range(P0, 9, 13));

		assertThat(inFlight.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(5);
		assertThat(fixture.handleAll(intake)).containsExactly(5L, 8L, 9L, 10L, 11L, 12L);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(13);
	}

	@Test
	void offsetsFarAboveZeroAndFarApartAreHandledLikeOthers() {
		Fixture fixture = new Fixture();
		Intake intake = fixture.intake();
		long far = 1L << 40;
		long farther = far + (1L << 33);
		begin(intake, P0, far, settled(far + 1, far + 3), -1);
		poll(intake, Records.range(P0, far, far + 10));
		Delivery held = fixture.take();
		poll(intake, Records.records(P0, farther, farther + 5));

		assertThat(fixture.handleAll(intake)).containsExactly(far + 4, far + 5, far + 6, far + 7, far + 8, far + 9,
				farther, farther + 5);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(far);
		OffsetRanges settled = ledger(intake, P0).settledAboveWatermark();
		assertThat(settled).isEqualTo(ranges(far + 1, farther + 5));
		String text = new AckedSetCodec()
			.encode(ledger(intake, P0), 0, PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE)
			.text();
		assertThat(AckedSetCodec.decode(far, text)).contains(new AckedSet(settled, far));

		fixture.settle(held);
		intake.proceed(false, Integer.MIN_VALUE);
		assertThat(ledger(intake, P0).watermark()).isEqualTo(farther + 6);
	}

	@Test
	void pendingRecordsThatArePolledAgainRunOnce() {
		Fixture fixture = new Fixture().records(2);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 10));

		poll(intake, Records.range(P0, 5, 12));

		assertThat(fixture.handleAll(intake)).containsExactlyElementsOf(offsets(0, 12));
		assertThat(ledger(intake, P0).watermark()).isEqualTo(12);
	}

	@Test
	void recordLargerThanTheBytesIsHandled() {
		Fixture fixture = new Fixture().bytes(100).partitionBytes(50);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);

		poll(intake, List.of(Records.record(P0, 0, 1_000), Records.record(P0, 1, 1_000)));

		assertThat(ledger(intake, P0).tracked()).isOne();
		assertThat(fixture.handleAll(intake)).containsExactly(0L, 1L);
		assertThat(intake.flowControl().paused()).isEmpty();
		assertThat(fixture.common.held()).isZero();
	}

	@Test
	void closedPartitionDropsWhatWaitsAndWhatIsPending() {
		Fixture fixture = new Fixture().records(5);
		Intake intake = fixture.intake();
		begin(intake, P0, 0, AckedSet.EMPTY, -1);
		poll(intake, Records.range(P0, 0, 10));

		OwnedPartition closed = Objects.requireNonNull(intake.close(P0));

		assertThat(closed.reader().ledger().tracked()).isEqualTo(5);
		assertThat(fixture.dispatcher.waiting()).isZero();
		assertThat(intake.partitions()).isEmpty();
		assertThat(intake.flowControl().isAllPaused()).isFalse();
		assertThat(intake.close(P0)).isNull();
		assertThat(fixture.handleAll(intake)).isEmpty();
	}

	@Test
	void recordsOfAPartitionNotAssignedAreRefused() {
		Intake intake = new Fixture().intake();

		assertThatIllegalStateException().isThrownBy(() -> intake.accept(Records.polled(Records.range(P0, 0, 1))))
			.withMessage("Records of 'orders-0' which is not assigned");
	}

	@Test
	@Variant(of = "bytesThatAreStuckInOnePartitionStopNoOther")
	void anyPollUnderAnyBoundsIsHandledOnceInOrder() {
		SplittableRandom random = Seeds.random("IntakeTests");
		for (int round = 0; round < 300; round++) {
			Fixture fixture = new Fixture().window(1 + random.nextInt(30))
				.records(1 + random.nextInt(30))
				.bytes(1 + random.nextInt(300))
				.partitionRecords(1 + random.nextInt(30))
				.partitionBytes(1 + random.nextInt(300));
			new RandomRun(fixture, random).run();
		}
	}

	@SafeVarargs
	private static void poll(Intake intake, List<ConsumerRecord<byte[], byte[]>>... records) {
		intake.accept(Records.polled(records));
		intake.proceed(false, Integer.MIN_VALUE);
	}

	private static void begin(Intake intake, TopicPartition partition, long watermark, AckedSet above,
			int leaderEpoch) {
		intake.begin(partition, new Progress(watermark, above, leaderEpoch), null, 0);
	}

	private static PartitionLedger<Delivery> ledger(Intake intake, TopicPartition partition) {
		return range(intake, partition).ledger();
	}

	private static PartitionRange range(Intake intake, TopicPartition partition) {
		return intake.requirePartition(partition).reader().range();
	}

	private static List<Long> offsets(long from, long to) {
		return LongStream.range(from, to).boxed().toList();
	}

	private static AckedSet settled(long... bounds) {
		return new AckedSet(ranges(bounds), 0);
	}

	private static OffsetRanges ranges(long... bounds) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		for (int i = 0; i < bounds.length; i += 2) {
			ranges.add(bounds[i], bounds[i + 1]);
		}
		return ranges.build();
	}

	/** An intake with wide bounds, unless a test narrows them. */
	private static final class Fixture {

		private final ManualClock clock = new ManualClock();

		private final IntakeCounts counts = new IntakeCounts("test");

		private final NoAnswers answers = new NoAnswers();

		private final ArrayDeque<Runnable> workers = new ArrayDeque<>();

		private int window = 10_000;

		private int records = 10_000;

		private long bytes = 1 << 20;

		private int partitionRecords = 10_000;

		private long partitionBytes = 1 << 20;

		private @Nullable Delivery taken;

		private int told;

		private int rank;

		private Dispatcher<Delivery> dispatcher = dispatcher();

		private ByteBudget common = new ByteBudget(this.bytes, this::tell);

		Fixture window(int value) {
			this.window = value;
			return this;
		}

		Fixture records(int value) {
			this.records = value;
			this.dispatcher = dispatcher();
			return this;
		}

		Fixture bytes(long value) {
			this.bytes = value;
			this.common = new ByteBudget(value, this::tell);
			return this;
		}

		Fixture partitionRecords(int value) {
			this.partitionRecords = value;
			return this;
		}

		Fixture partitionBytes(long value) {
			this.partitionBytes = value;
			return this;
		}

		Intake intake() {
			return new Intake(
					new IntakeLimits(this.window, this.records, this.bytes, this.partitionRecords, this.partitionBytes),
					(topic) -> TopicRole.source(topic).withDelayAndRank(Duration.ZERO, this.rank),
					new LaneSorter(this.dispatcher), this.common, this.counts, this.clock, this::tell);
		}

		/** Starts the next record; its slot is free again at once. */
		Delivery take() {
			return Objects.requireNonNull(takeIfAny(), "nothing waits");
		}

		@Nullable Delivery takeIfAny() {
			this.taken = null;
			while (this.taken == null && !this.workers.isEmpty()) {
				this.workers.remove().run();
			}
			if (this.taken != null) {
				this.dispatcher.release(0);
			}
			return this.taken;
		}

		void handle(int count) {
			for (int i = 0; i < count; i++) {
				settle(take());
			}
		}

		/** Handles records, and lets the consumer thread proceed, until nothing waits. */
		List<Long> handleAll(Intake intake) {
			List<Long> handled = new ArrayList<>();
			for (Delivery next = takeIfAny(); next != null; next = takeIfAny()) {
				handled.add(next.offset());
				settle(next);
				intake.proceed(false, Integer.MIN_VALUE);
			}
			intake.proceed(false, Integer.MIN_VALUE);
			return handled;
		}

		void settle(Delivery delivery) {
			assertThat(Records.settle(delivery)).isTrue();
		}

		private Dispatcher<Delivery> dispatcher() {
			return new Dispatcher<>(1, this.records / 2, this.workers::add, this::run, this::tell);
		}

		private boolean run(Delivery delivery, int slot) {
			if (delivery.start(this.answers, slot, this.clock, Duration.ofNanos(1), Trust.circuit()) == null) {
				return true;
			}
			this.taken = delivery;
			return false;
		}

		private void tell() {
			this.told++;
		}

	}

	private static final class RandomRun {

		private final Fixture fixture;

		private final SplittableRandom random;

		private final Intake intake;

		private final Map<TopicPartition, Long> polled = new HashMap<>();

		private final Map<TopicPartition, List<Long>> sent = new HashMap<>();

		private final Map<TopicPartition, List<Long>> handled = new HashMap<>();

		RandomRun(Fixture fixture, SplittableRandom random) {
			this.fixture = fixture;
			this.random = random;
			this.intake = fixture.intake();
			for (TopicPartition partition : List.of(P0, P1, P2)) {
				begin(this.intake, partition, 0, AckedSet.EMPTY, -1);
				this.polled.put(partition, 0L);
			}
		}

		void run() {
			for (int step = 0; step < 200; step++) {
				if (this.random.nextInt(3) == 0) {
					poll();
				}
				handleSome(this.random.nextInt(10));
				this.intake.proceed(false, Integer.MIN_VALUE);
				check();
			}
			while (!this.fixture.workers.isEmpty()) {
				handleSome(100);
				this.intake.proceed(false, Integer.MIN_VALUE);
				check();
			}
			assertThat(this.handled).isEqualTo(this.sent);
			assertThat(this.intake.flowControl().paused()).isEmpty();
			assertThat(this.fixture.common.held()).isZero();
			this.polled.forEach(
					(partition, end) -> assertThat(ledger(this.intake, partition).watermark()).isEqualTo((long) end));
		}

		private void poll() {
			for (TopicPartition partition : List.of(P0, P1, P2)) {
				if (this.intake.flowControl().isPaused(this.intake.requirePartition(partition).reader())
						|| this.random.nextBoolean()) {
					continue;
				}
				List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
				long offset = this.polled.getOrDefault(partition, 0L);
				for (int i = 1 + this.random.nextInt(60); i > 0; i--) {
					offset += (this.random.nextInt(10) == 0) ? 2 : 0;
					add(this.sent, partition, offset);
					records.add(Records.record(partition, offset++, this.random.nextInt(40)));
				}
				this.polled.put(partition, offset);
				this.intake.accept(Records.polled(records));
			}
		}

		private void handleSome(int count) {
			for (int i = 0; i < count; i++) {
				Delivery delivery = this.fixture.takeIfAny();
				if (delivery == null) {
					return;
				}
				add(this.handled, delivery.range().partition(), delivery.offset());
				this.fixture.settle(delivery);
			}
		}

		private static void add(Map<TopicPartition, List<Long>> offsets, TopicPartition partition, long offset) {
			offsets.computeIfAbsent(partition, (key) -> new ArrayList<>()).add(offset);
		}

		private void check() {
			assertThat(this.fixture.dispatcher.waiting()).isLessThanOrEqualTo(this.fixture.records);
			assertThat(this.fixture.common.held())
				.isLessThan(this.fixture.bytes + 40 * this.intake.partitions().size());
			for (PartitionRange range : this.intake.ranges()) {
				assertThat(range.queues().own().get(0).waiting()).isLessThanOrEqualTo(this.fixture.partitionRecords);
				assertThat(range.memory().bytes().held()).isLessThan(this.fixture.partitionBytes + 40);
			}
		}

	}

}
