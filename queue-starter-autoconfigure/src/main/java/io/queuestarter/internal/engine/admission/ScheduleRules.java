package io.queuestarter.internal.engine.admission;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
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
 * The admission rules that let a record run when it is due, and on the right instance.
 * There is one for each kind of topic. A record that is scheduled for later goes from its
 * source topic through the schedule topic to the side partition of its source partition.
 * The owner of that source partition reads it from there. That instance keeps the
 * partition's key order, and has its share of the rate limit.
 *
 * @param isOrdered whether the queue is ordered
 * @param hasNoRate whether this instance has no share of the group's rate limit now
 * @param cutOffs the offsets up to which an operator has ended retry delays, by partition
 */
record ScheduleRules(boolean isOrdered, BooleanSupplier hasNoRate, Function<TopicPartition, RetryCutOff> cutOffs,
		TimeSource time) {

	/** Records due this soon are not worth a write. */
	private static final long SOON_MILLIS = 1_000;

	/**
	 * Moves a record to the schedule topic if it is scheduled for later, so that it does
	 * not hold the watermark. The record waits in memory instead if the queue has no
	 * schedule topic, or is unordered and the record is due within a second.
	 */
	@Nullable AdmissionDecision inSourceTopic(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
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
		return (schedule != null) ? AdmissionDecision.move(schedule, Failure.NONE, dueNanos)
				: parkOrPass(delivery, due, due > now, lane);
	}

	/**
	 * Moves a record on. Each partition of the schedule topic delays its records by a
	 * fixed time, so the record goes to the partition that fits its remaining time. When
	 * less than twelve seconds are left, it goes to its side partition.
	 */
	@Nullable AdmissionDecision inScheduleTopic(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (isRetryDelayEnded(delivery, record) || (this.isOrdered && delivery.polled().isMovedAside())) {
			return Objects.requireNonNullElseGet(
					moveOn(lane.routes().side(delivery), Failure.DUE_NOW, this.time.nanoTime()), this::retryNow);
		}
		long due = Schedule.dueMillis(record, this.time);
		long remainingMillis = due - this.time.now().toEpochMilli();
		if (due != 0 && remainingMillis > 0) {
			long dueNanos = this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(remainingMillis);
			Destination next = Schedule.isFar(remainingMillis) ? lane.routes().schedule(delivery, dueNanos)
					: lane.routes().side(delivery);
			if (next != null) {
				return moveOn(next, Failure.NONE, dueNanos);
			}
		}
		AdmissionDecision wait = parkUntilDue(delivery, record, false, lane);
		return (wait != null) ? wait : moveOn(lane.routes().side(delivery), Failure.NONE, this.time.nanoTime());
	}

	/** In an ordered queue, a record must not run on this instance if its move fails. */
	private @Nullable AdmissionDecision moveOn(@Nullable Destination next, Failure failure, long dueNanos) {
		return (next != null) ? AdmissionDecision.move(next, failure, this.isOrdered ? Delivery.NOT_KNOWN : dueNanos)
				: null;
	}

	/**
	 * Parks a record until it is due. An ordered queue parks overdue records for a
	 * moment, too, so that they can be sorted, because they reach the side topic in any
	 * order.
	 */
	@Nullable AdmissionDecision inSideTopic(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (this.isOrdered && delivery.polled().isMovedAside()) {
			// While it was parked for its retry, later records of its key would run.
			return null;
		}
		return isRetryDelayEnded(delivery, record) ? retryNow() : parkUntilDue(delivery, record, this.isOrdered, lane);
	}

	/**
	 * Moves a merged letter to its side partition if it needs the key order or the rate
	 * of that partition's owner. Otherwise it is parked until it is due.
	 */
	@Nullable AdmissionDecision inDeadLetterTopic(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Destination side = (this.isOrdered || this.hasNoRate.getAsBoolean()) ? lane.routes().side(delivery) : null;
		return (side != null) ? AdmissionDecision.move(side, Failure.NONE, Delivery.NOT_KNOWN)
				: parkUntilDue(delivery, record, false, lane);
	}

	/** Whether an operator has ended the retry delay that is stored in a copy. */
	private boolean isRetryDelayEnded(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		return this.cutOffs.apply(delivery.range().partition()).covers(record.offset(), record.timestamp())
				&& RetryState.of(record) != null && Schedule.millisUntilDue(record, this.time) > 0;
	}

	private AdmissionDecision retryNow() {
		return AdmissionDecision.waitUntil(WaitReason.RETRY_AFTER, this.time.now().toEpochMilli());
	}

	/** Parks a record until its scheduled time, or the end of its stored retry delay. */
	private @Nullable AdmissionDecision parkUntilDue(Delivery delivery, ConsumerRecord<byte[], byte[]> record,
			boolean sortsOverdue, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		return (due != 0) ? parkOrPass(delivery, due, sortsOverdue || due > this.time.now().toEpochMilli(), lane)
				: null;
	}

	private static @Nullable AdmissionDecision parkOrPass(Delivery delivery, long dueMillis, boolean parks, Lane lane) {
		if (parks) {
			boolean isRetry = delivery.polled().history().attempts() > 0;
			return AdmissionDecision.waitUntil(isRetry ? WaitReason.RETRY_AFTER : WaitReason.SCHEDULE, dueMillis);
		}
		// Parked records that are due must be queued before this record.
		lane.parkedRecords().wakeDue();
		return null;
	}

}
