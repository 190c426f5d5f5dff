package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * The admission rule that parks a record in memory until its scheduled time, or until the
 * end of its stored retry delay.
 *
 * @param sortsLate whether overdue records are parked for a moment, too, so that they can
 * be sorted. An ordered queue needs that, because they reach the side topic in any order.
 * @param time clock
 */
record DueRule(boolean sortsLate, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		return (due != 0) ? check(delivery, due, due - this.time.now().toEpochMilli(), lane) : null;
	}

	@Nullable AdmissionDecision check(Delivery delivery, long due, long left, Lane lane) {
		if (left > 0 || this.sortsLate) {
			boolean isRetry = delivery.history().attempts() > 0;
			return new AdmissionDecision.WaitUntil(isRetry ? WaitReason.RETRY_AFTER : WaitReason.SCHEDULE, due);
		}
		// Parked records that are due must be queued before this record.
		lane.room().wakeDue();
		return null;
	}

}
