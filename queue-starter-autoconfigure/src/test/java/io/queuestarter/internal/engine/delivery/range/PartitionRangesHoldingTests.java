package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.deferred.KeyBudget;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.ledger.HandoverMark;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What holds back the records and the commit of an ordered partition. Its former owner
 * has read up to offset 199, and has deferred one key from offset 100 on.
 */
class PartitionRangesHoldingTests {

	private static final TopicPartition P0 = Records.partition(0);

	private static final byte[] KEY = { 7 };

	private static final Runnable NOTHING = () -> {
	};

	private static final AckedSet STORED = new AckedSet(ProgressTests.ranges(100, 199), 200, List.of(),
			List.of(new DeferredKey(Digests.ofKey(KEY), 100, 2)));

	private final PartitionRanges ranges = new PartitionRanges(new AckedSetCodec(), CrashMark.NONE);

	private final PartitionRange range = open();

	@Test
	void deferredKeyHoldsTheCommittedOffset() {
		admit(200, null).settle(DeliveryState.QUEUED);
		this.ranges.advance();

		OffsetAndMetadata commit = this.ranges.commit().current();

		AckedSet above = AckedSetCodec.decode(100, commit.metadata()).orElseThrow();
		assertThat(commit.offset()).isEqualTo(100);
		assertThat(above.settled()).isEqualTo(ProgressTests.ranges(100, 200));
		assertThat(above.deferred()).isEqualTo(STORED.deferred());
		assertThat(this.ranges.progress().above().deferred()).isEqualTo(STORED.deferred());
	}

	@Test
	void deferredRecordIsOutstandingUntilItIsSettled() {
		BacklogTable table = (BacklogTable) this.range.backlogs();
		List<Delivery> taken = new ArrayList<>();
		table.offer(table.all().getFirst(), record(100, KEY),
				(record, take) -> taken.add(take.apply(RecordContext.DEFAULT)), 0);
		Delivery first = taken.getFirst();
		List<Delivery> outstanding = new ArrayList<>();
		this.ranges.forEachOutstanding(outstanding::add);
		assertThat(outstanding).containsExactly(first);

		first.settle(DeliveryState.QUEUED);
		this.ranges.advance();

		assertThat(this.ranges.watermark()).isEqualTo(101);
	}

	@Test
	void onlyARecordOfTheDeferredKeyIsHeldBehindItsBacklog() {
		List<Long> entered = new ArrayList<>();
		assertThat(BacklogStrategy.NONE.holdOr(admit(200, KEY), () -> entered.add(200L))).isFalse();

		assertThat(this.ranges.backlogs().holdOr(admit(201, KEY), () -> entered.add(201L))).isTrue();
		assertThat(this.ranges.backlogs().holdOr(admit(202, new byte[] { 8 }), () -> entered.add(202L))).isFalse();
		assertThat(entered).containsExactly(200L, 202L);
	}

	@Test
	void recordStartsOnlyAfterTheMergedLettersHaveBeenRead() {
		this.ranges.setAwaitedLetters(new AwaitedLetters(() -> 0, () -> true));
		assertThat(mayStart(200)).isFalse();

		this.ranges.awaitedLetters().end(0);

		assertThat(mayStart(201)).isTrue();
	}

	@Test
	void recordThatMayRunOnAFormerOwnerDoesNotStart() {
		assertThat(mayStart(200)).isTrue();

		this.ranges.setAwaitedCalls(new AwaitedCalls(new HandoverMark(0, 201), "id", 0, 0));

		assertThat(mayStart(201)).isFalse();
		assertThat(mayStart(202)).isTrue();
	}

	private PartitionRange open() {
		ByteBudget bytes = new ByteBudget(1 << 30, NOTHING);
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
		}, (delivery, slot) -> true, NOTHING);
		PartitionRange opened = new PartitionRange(P0, TopicRole.source(P0.topic()),
				new Progress(100, STORED, -1).parts().get(0), 10_000, this.ranges,
				PartitionTasks.of(dispatcher.open(0)), bytes, bytes, NOTHING);
		this.ranges.setBacklogs(new BacklogTable(opened, STORED.deferred(), Deferring.OFF, List.of(), KeyBudget.OF_HEAP,
				BacklogStrategy.NONE));
		return opened;
	}

	private boolean mayStart(long offset) {
		return this.ranges.admitOrPark(new StartRequest(admit(offset, KEY), true, (delivery) -> {
		}));
	}

	private Delivery admit(long offset, byte[] key) {
		return this.range.admit(record(offset, key), RecordContext.DEFAULT, 0);
	}

	private static ConsumerRecord<byte[], byte[]> record(long offset, byte[] key) {
		return new ConsumerRecord<>(P0.topic(), P0.partition(), offset, key, new byte[1]);
	}

}
