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
 * The admission rule for a record that is read from the schedule topic before it is due.
 * Each partition of that topic delays its records by a fixed time. The record moves on to
 * the partition that fits its remaining time. When less than twelve seconds are left, it
 * moves to the side partition of its source partition, whose owner runs it.
 *
 * @param isOrdered whether the queue is ordered, so that the record must not run on this
 * instance if the move fails
 */
record CountdownRule(boolean isOrdered, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		long remainingMillis = due - this.time.now().toEpochMilli();
		if (due == 0 || remainingMillis <= 0) {
			return null;
		}
		long dueNanos = this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(remainingMillis);
		Destination next = Schedule.isFar(remainingMillis) ? lane.routes().schedule(delivery, dueNanos)
				: lane.routes().side(delivery);
		return (next != null)
				? new AdmissionDecision.Move(next, Failure.NONE, this.isOrdered ? Delivery.NOT_KNOWN : dueNanos) : null;
	}

}
