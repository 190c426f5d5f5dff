package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * Makes a failed copy due, because an operator has ended the retry delays since it was
 * written.
 *
 * @param moves whether it must first go to the owner of its source partition
 * @param time clock
 */
record RetryNowRule(boolean moves, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (!delivery.range().ranges().hasEndedRetryDelays(record) || RetryState.of(record) == null
				|| Schedule.millisUntilDue(record, this.time) <= 0) {
			return null;
		}
		Destination side = this.moves ? lane.routes().side(delivery) : null;
		return (side != null) ? new AdmissionDecision.Move(side, Failure.DUE_NOW, this.time.nanoTime())
				: new AdmissionDecision.WaitUntil(WaitReason.RETRY_AFTER, this.time.now().toEpochMilli());
	}

}
