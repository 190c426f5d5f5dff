package io.queuestarter.internal.engine.admission;

import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * Moves a record that is not due to the schedule topic. If that is not worth a write, or
 * the queue has no such topic, it waits in memory.
 *
 * @param isOrdered whether the queue is ordered
 * @param time clock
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
		// In an ordered queue, a record that stays could pass one that has just left.
		boolean leaves = this.isOrdered ? delivery.range().scheduledMoves().add(due, now) : due - now > SOON_MILLIS;
		long dueNanos = this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(due - now);
		Destination schedule = leaves ? lane.routes().schedule(delivery, dueNanos) : null;
		return (schedule != null) ? new AdmissionDecision.Move(schedule, Failure.NONE, dueNanos)
				: new DueRule(false, this.time).check(delivery, due, due - now, lane);
	}

}
