package io.queuestarter.admission;

import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.deadletter.Destination;
import io.queuestarter.deadletter.Failure;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.Schedule;
import io.queuestarter.delivery.Stage;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.delivery.WaitReason;
import io.queuestarter.waiting.Routes;

/**
 * Lets no record run before its due time. It waits in the schedule topic until at most
 * twelve seconds are left, and then in the side partition of its source partition.
 *
 * @param isOrdered whether the queue is ordered
 * @param time clock
 */
record DueRule(boolean isOrdered, TimeSource time) implements Rule {

	/** Records due this soon are not worth a write. */
	private static final long SOON_MILLIS = 1_000;

	@Override
	public @Nullable Verdict check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		if (due == 0) {
			return null;
		}
		long left = due - this.time.now().toEpochMilli();
		Stage stage = delivery.assignment().stage();
		Destination destination = stage.isOwn() ? onward(delivery, left, lane.routes())
				: first(delivery, due, left, lane.routes());
		if (destination != null) {
			boolean mayRunHere = !this.isOrdered || !stage.keepsTime();
			return new Verdict.Move(destination, Failure.NONE, mayRunHere ? nanosAt(left) : Delivery.NOT_KNOWN);
		}
		// Late records reach a side partition in any order.
		if (left > 0 || (this.isOrdered && stage.isWaiting() && !stage.keepsTime())) {
			boolean isRetry = delivery.history().attempts() > 0;
			return new Verdict.WaitUntil(isRetry ? WaitReason.RETRY_AFTER : WaitReason.SCHEDULE, due);
		}
		lane.room().wakeDue();
		return null;
	}

	/** In an ordered queue, a record that stays could pass one that has just left. */
	private @Nullable Destination first(Delivery delivery, long due, long left, Routes routes) {
		boolean leaves = this.isOrdered ? delivery.assignment().departures().add(due, due - left) : left > SOON_MILLIS;
		return leaves ? routes.schedule(delivery, nanosAt(left)) : null;
	}

	/** In a side partition, a record waits in memory until that is nearly full. */
	private @Nullable Destination onward(Delivery delivery, long left, Routes routes) {
		if (!delivery.assignment().stage().keepsTime() || left <= 0) {
			return null;
		}
		return Schedule.isFar(left) ? routes.schedule(delivery, nanosAt(left)) : routes.side(delivery);
	}

	private long nanosAt(long leftMillis) {
		return this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(leftMillis);
	}

}
