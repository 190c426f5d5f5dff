package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * The admission rule that parks a record in memory until its scheduled time, or until the
 * end of its stored retry delay.
 *
 * @param sortsOverdue whether overdue records are parked for a moment, too, so that they
 * can be sorted. An ordered queue needs that, because they reach the side topic in any
 * order.
 */
record DueRule(boolean sortsOverdue, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long dueMillis = Schedule.dueMillis(record, this.time);
		return (dueMillis != 0) ? check(delivery, dueMillis, dueMillis - this.time.now().toEpochMilli(), lane) : null;
	}

	@Nullable AdmissionDecision check(Delivery delivery, long dueMillis, long remainingMillis, Lane lane) {
		if (remainingMillis > 0 || this.sortsOverdue) {
			boolean isRetry = delivery.history().attempts() > 0;
			return new AdmissionDecision.WaitUntil(isRetry ? WaitReason.RETRY_AFTER : WaitReason.SCHEDULE, dueMillis);
		}
		// Parked records that are due must be queued before this record.
		lane.parkedRecords().wakeDue();
		return null;
	}

}
