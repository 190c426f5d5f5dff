package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

class PartitionRangeTests {

	/**
	 * A drain waits until nothing is outstanding and commits what the ledger knows then.
	 */
	@Test
	void ledgerKnowsOfASettledRecordBeforeItIsNoLongerOutstanding() {
		List<Runnable> released = new ArrayList<>();
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
		}, (delivery, slot) -> true, () -> {
		});
		PartitionRange range = Records.range(dispatcher, 0, OffsetRanges.EMPTY,
				new ByteBudget(10, () -> released.forEach(Runnable::run)), () -> {
				});
		Delivery delivery = range.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0);
		AtomicLong watermark = new AtomicLong(-1);
		released.add(() -> watermark.set(range.ledger().advance()));

		delivery.settle(DeliveryState.QUEUED);

		assertThat(range.outstanding()).isZero();
		assertThat(watermark).hasValue(1);
	}

	/** As in a merge, whose letters stay in their topic when they are let go. */
	@Test
	void recordThatWasLetGoHoldsUpNobodyOnceItIsForgotten() {
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
		}, (delivery, slot) -> true, () -> {
		});
		PartitionRange range = Records.range(dispatcher);
		Delivery waiting = range.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0);
		Delivery gone = range.admit(Records.record(Records.partition(0), 1, 10), RecordContext.DEFAULT, 0);
		gone.release();
		range.forget(waiting);
		range.forget(gone);
		assertThat(range.ledger().advance()).isZero();

		waiting.release();
		range.forget(waiting);

		assertThat(range.ledger().advance()).isEqualTo(2);
		assertThat(range.ledger().tracked()).isZero();
	}

}
