package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Deque;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;

/**
 * The pass that reads one record of a deferred tenant or lane, on which an operator acts.
 * <em>Consumer thread only.</em>
 */
record RequestedRecord(Intake intake, OwnedPartition partition, DeferredParties parties,
		DeferredParties.Request request) implements Pass {

	@Override
	public PartitionRange range() {
		return this.partition.reader().range();
	}

	@Override
	public long position() {
		boolean isOver = this.request.result().isDone() || this.intake.partition(this.partition.id()) != this.partition
				|| !this.intake.admitsAgain(this.partition);
		return isOver ? OVER : this.request.offset();
	}

	@Override
	public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
		if (end > from && !this.request.result().isDone()) {
			boolean exists = !records.isEmpty() && records.element().offset() == this.request.offset();
			this.parties.answer(this.request, exists ? records.remove() : null,
					(record, take) -> this.intake.admitAgain(this.partition, record, take), nowNanos);
		}
	}

	/** The sweeps count the loss. */
	@Override
	public void deleted(long from, long logStart) {
		this.request.result().complete(false);
	}

}
