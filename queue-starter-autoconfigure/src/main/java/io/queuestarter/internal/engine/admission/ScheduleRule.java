package io.queuestarter.internal.engine.admission;

import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * The admission rule that moves a record of a source topic to the schedule topic if it is
 * scheduled for later, so that it does not hold the watermark. The record waits in memory
 * instead if the queue has no schedule topic, or is unordered and the record is due
 * within a second.
 *
 * @param isOrdered whether the queue is ordered
 */
record ScheduleRule(boolean isOrdered, TimeSource time) implements Rule {

	/** Records due this soon are not worth a write. */
	private static final long SOON_MILLIS = 1_000;

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		if (due == 0) {
			return null;
		}
		long now = this.time.now().toEpochMilli();
		// In an ordered queue even a due record may have to move, or it could overtake a
		// record that has just moved.
		boolean mustMove = this.isOrdered ? delivery.range().scheduledMoves().add(due, now) : due - now > SOON_MILLIS;
		long dueNanos = this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(due - now);
		Destination schedule = mustMove ? lane.routes().schedule(delivery, dueNanos) : null;
		return (schedule != null) ? new AdmissionDecision.Move(schedule, Failure.NONE, dueNanos)
				: new DueRule(false, this.time).check(delivery, due, due - now, lane);
	}

}
