package io.queuestarter.internal.engine.delivery.range;

import java.util.Objects;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the next owner makes of a partition whose window was full.
 */
class WindowTakeoverTests {

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
	}, (delivery, slot) -> true, () -> {
	});

	private PartitionRange begin(Progress progress, AckedSetCodec codec) {
		ByteBudget bytes = new ByteBudget(1L << 40, () -> {
		});
		return new PartitionRange(Records.partition(0), TopicRole.source("orders"), progress, Integer.MAX_VALUE, codec,
				PartitionTasks.of(this.dispatcher.open(0)), bytes, bytes, () -> {
				});
	}

	/** Every twentieth record waits for its next attempt, all others are done. */
	@Test
	void nextOwnerOfAFullWindowGoesOn() {
		PartitionRange first = begin(new Progress(0, AckedSet.EMPTY, -1), new AckedSetCodec());
		long offset = 0;
		while (!first.window().isFull()) {
			Delivery delivery = first.admit(Records.record(Records.partition(0), offset, 1), RecordContext.DEFAULT, 0);
			if (offset % 20 != 0 || offset > 24_350) {
				delivery.settle(DeliveryState.QUEUED);
			}
			offset++;
		}
		first.ledger().advance();
		OffsetAndMetadata commit = Objects.requireNonNull(first.ranges().commit().current());

		PartitionRange next = begin(new Progress(commit.offset(),
				AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow(), -1), new AckedSetCodec());

		assertThat(next.outstanding()).isZero();
		assertThat(next.window().isFull()).isFalse();
		long again = 0;
		while (!next.window().isFull()) {
			if (next.isSettledBefore(Records.record(Records.partition(0), again, 1))) {
				next.ledger().appendSettled(again);
			}
			else {
				next.admit(Records.record(Records.partition(0), again, 1), RecordContext.DEFAULT, 0);
			}
			again++;
		}
		assertThat(Objects.requireNonNull(next.ranges().commit().current()).metadata()).isEqualTo(commit.metadata());
	}

	/** The window of one that has a hole at its end: an aborted transaction, say. */
	@Test
	void nextOwnerOfAWindowWithAHoleGoesOn() {
		PartitionRange first = begin(new Progress(0, AckedSet.EMPTY, -1), new AckedSetCodec());
		for (long offset = 0; offset < 20_000; offset++) {
			Delivery delivery = first.admit(Records.record(Records.partition(0), offset, 1), RecordContext.DEFAULT, 0);
			if (offset % 20 != 0) {
				delivery.settle(DeliveryState.QUEUED);
			}
		}
		assertThat(first.window().isFull()).isFalse();
		first.admit(Records.record(Records.partition(0), 30_000, 1), RecordContext.DEFAULT, 0);
		OffsetAndMetadata commit = Objects.requireNonNull(first.ranges().commit().current());

		PartitionRange next = begin(new Progress(commit.offset(),
				AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow(), -1), new AckedSetCodec());

		assertThat(next.outstanding()).isZero();
		assertThat(next.window().isFull()).isFalse();
	}

	/** A broker that allows less metadata refuses a commit when nothing is open. */
	@Test
	void shorterCommitsStopNobody() {
		PartitionRange first = begin(new Progress(0, AckedSet.EMPTY, -1), new AckedSetCodec());
		long offset = 0;
		while (!first.window().isFull()) {
			Delivery delivery = first.admit(Records.record(Records.partition(0), offset, 1), RecordContext.DEFAULT, 0);
			if (offset % 100 != 0) {
				delivery.settle(DeliveryState.QUEUED);
			}
			offset++;
		}
		Progress progress = first.progress();
		AckedSetCodec shorter = new AckedSetCodec();
		shorter.limitTo(2_048);
		PartitionRange next = begin(progress, shorter);

		assertThat(next.outstanding()).isZero();
		assertThat(next.window().isFull()).isFalse();
	}

}
