package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.limit.LaneLimits;

/**
 * Holds the records of one lane that are <em>parked</em>: they wait in memory, and use
 * neither a thread nor a slot. A record may wait for a retry delay or a due time.
 * Afterwards it is queued for a slot again. Retries have a task queue of their own, which
 * takes turns with the partitions. <em>Thread-safe.</em>
 */
public final class ParkedRecords {

	private final TaskQueue<Delivery> retryQueue;

	private final RetryDelays retryDelays;

	private final DueTimeQueue dueTimes;

	/**
	 * Records whose retry delay was stored in their copy. Such delays follow the brokers'
	 * clock.
	 */
	private final DueTimeQueue retryTimes;

	private final TimeSource time;

	private final LaneLimits limits;

	private final Dispatcher<Delivery> dispatcher;

	public ParkedRecords(ScheduledExecutorService timer, Dispatcher<Delivery> dispatcher, LaneLimits limits,
			TimeSource time) {
		this.dispatcher = dispatcher;
		this.limits = limits;
		this.retryDelays = new RetryDelays(timer, this::dispatch);
		this.retryQueue = dispatcher.openForRetries();
		this.dueTimes = new DueTimeQueue(timer, time, time::now, this::dispatch);
		this.retryTimes = new DueTimeQueue(timer, time, time::brokerNow, this::dispatch);
		this.time = time;
	}

	/** What keeps queued records from starting. */
	public LaneLimits limits() {
		return this.limits;
	}

	/**
	 * Parks a queued record until a time of day. An overdue record waits a moment, so
	 * that it is sorted with other overdue records. Call it on the thread of the record's
	 * consumer.
	 * @param dueMillis the time, by the clock of this host
	 */
	public void parkUntil(Delivery delivery, WaitReason reason, long dueMillis) {
		if (reason == WaitReason.RETRY_AFTER) {
			this.retryTimes.add(delivery, reason, dueMillis - this.time.skew().toMillis());
		}
		else {
			this.dueTimes.add(delivery, reason, dueMillis);
		}
	}

	/** Queues the records that are due, so that no later record overtakes them. */
	public void wakeDue() {
		this.dueTimes.wakeDue();
		this.retryTimes.wakeDue();
	}

	/**
	 * Whether an operator has paused a partition. None of its records may start then,
	 * even if it has moved to another topic.
	 */
	public boolean isPaused(TopicPartition partition) {
		return this.limits.partitions().isPaused(partition);
	}

	/**
	 * Dispatches a record in state {@code WAITING} after a retry delay, unless it is
	 * released or moved before.
	 */
	public void schedule(Delivery delivery, Duration delay) {
		this.retryDelays.schedule(delivery, delay);
	}

	/**
	 * Parks a queued record for the rest of the delay that a busy service has asked of a
	 * record that it has superseded.
	 * @return whether the record may start
	 */
	public boolean admitAfterPredecessors(Delivery delivery) {
		Predecessors earlier = delivery.order().predecessors();
		long until = (earlier != null) ? earlier.refusedUntilNanos() : Delivery.NOT_KNOWN;
		long left = (until != Delivery.NOT_KNOWN) ? until - this.time.nanoTime() : 0;
		// An operator may have ended that wait.
		if (left <= 0 || delivery.waits().waitedFor(WaitReason.RETRY) || delivery.isBegun()) {
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.RETRY, until)) {
			schedule(delivery, Duration.ofNanos(left));
		}
		return false;
	}

	/**
	 * Queues a parked record. A record without an attempt goes back to the queue of its
	 * partition, and so does one that rejoins batches.
	 * @param delivery the record; nothing happens if it is no longer parked
	 */
	public void dispatch(Delivery delivery) {
		TaskQueue<Delivery> partitionQueue = delivery.queue();
		boolean isFirst = delivery.attempt() == null;
		// In the task queue of its partition, any retry would join a batch. So it waits
		// there
		// only for a pause that the gate does not know.
		boolean isPaused = partitionQueue != null && partitionQueue.isPaused()
				&& !this.limits.partitions().covers(delivery);
		if (delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
			TaskQueue<Delivery> queue = (delivery.rejoinsBatches(this.time.nanoTime()) || isFirst || isPaused)
					? delivery.queue() : null;
			delivery.requeue((queue != null) ? queue : this.retryQueue);
		}
	}

	/**
	 * Number of parked records, with those that the gate has parked, but without those
	 * that wait for their scheduled time.
	 */
	public int waiting() {
		return this.retryDelays.waiting() + this.dueTimes.waiting() + this.retryTimes.waiting()
				+ this.dispatcher.parked();
	}

}
