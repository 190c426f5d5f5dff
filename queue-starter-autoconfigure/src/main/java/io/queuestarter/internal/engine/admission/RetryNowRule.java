package io.queuestarter.internal.engine.admission;

import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;

/**
 * The admission rule that ignores the retry delay stored in the copy of a failed record,
 * because an operator has ended the retry delays since the copy was written.
 *
 * @param movesToOwner whether the record must first move to its side partition, which the
 * owner of its source partition reads
 * @param isOrdered whether the queue is ordered, so that the record must not run on this
 * instance if the move fails
 * @param cutOffs the offsets that the operator's command covers, by partition
 */
record RetryNowRule(boolean movesToOwner, boolean isOrdered, Function<TopicPartition, RetryCutOff> cutOffs,
		TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (!this.cutOffs.apply(delivery.range().partition()).covers(record.offset(), record.timestamp())
				|| RetryState.of(record) == null || Schedule.millisUntilDue(record, this.time) <= 0) {
			return null;
		}
		Destination side = this.movesToOwner ? lane.routes().side(delivery) : null;
		return (side != null)
				? new AdmissionDecision.Move(side, Failure.DUE_NOW,
						this.isOrdered ? Delivery.NOT_KNOWN : this.time.nanoTime())
				: new AdmissionDecision.WaitUntil(WaitReason.RETRY_AFTER, this.time.now().toEpochMilli());
	}

}
