package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;

/**
 * Holds the records of one lane that are <em>parked</em>: they wait in memory, and use
 * neither a thread nor a slot. A record may wait for a retry delay, a due time, the end
 * of a pause, or the limit of a busy service. Afterwards it is queued for a slot again.
 * Retries have a task queue of their own, which takes turns with the partitions.
 * <em>Thread-safe.</em>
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

	private final RetrySlots retrySlots;

	private final ScopeLimits scopeLimits;

	private final OutageRecords inOutage;

	private final PausedRecords paused = new PausedRecords();

	public ParkedRecords(ScheduledExecutorService timer, Dispatcher<Delivery> dispatcher, TimeSource time) {
		this.retryDelays = new RetryDelays(timer, this::dispatch);
		this.retryQueue = dispatcher.openForRetries();
		this.dueTimes = new DueTimeQueue(timer, time, time::now, this::dispatch);
		this.retryTimes = new DueTimeQueue(timer, time, time::brokerNow, this::dispatch);
		this.time = time;
		this.inOutage = new OutageRecords(dispatcher::limit, this::dispatch);
		this.retrySlots = new RetrySlots(dispatcher::limit, this::dispatch, time);
		this.scopeLimits = new ScopeLimits(dispatcher, this.retrySlots, this::dispatch);
	}

	/** The limits of the tenants and circuit keys that are refused. */
	public ScopeLimits scopeLimits() {
		return this.scopeLimits;
	}

	/** The share of the slots for the retries of records that have timed out. */
	public RetrySlots retrySlots() {
		return this.retrySlots;
	}

	/** The records whose partition an operator has paused. */
	public RecordHolder paused() {
		return this.paused;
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
	 * Sets the partitions that operators have paused.
	 * @param names their names, such as {@code trips-0}
	 */
	public void pause(Set<String> names) {
		this.paused.pause(names);
	}

	/**
	 * Whether an operator has paused a partition. None of its records may start then,
	 * even if it has moved to another topic.
	 */
	public boolean isPaused(TopicPartition partition) {
		return this.paused.isPaused(partition);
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
		Predecessors earlier = delivery.predecessors();
		long until = (earlier != null) ? earlier.refusedUntilNanos() : Delivery.NOT_KNOWN;
		long left = (until != Delivery.NOT_KNOWN) ? until - this.time.nanoTime() : 0;
		// An operator may have ended that wait.
		if (left <= 0 || delivery.waitedFor(WaitReason.RETRY) || delivery.isBegun()) {
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.RETRY, until)) {
			schedule(delivery, Duration.ofNanos(left));
		}
		return false;
	}

	/** The records that wait for the end of an outage pause. */
	public OutageRecords inOutage() {
		return this.inOutage;
	}

	/**
	 * Dispatches all records that are due or whose pause has ended, and one trial for
	 * each outage pause. Must not be called concurrently.
	 */
	public void dispatchReady() {
		wakeDue();
		this.retrySlots.dispatchReady();
		this.paused.dispatchReady(this::dispatch);
		this.inOutage.dispatchReady();
	}

	/**
	 * Queues a parked record. A record without an attempt goes back to the queue of its
	 * partition, and so does one that rejoins batches.
	 * @param delivery the record; nothing happens if it is no longer parked
	 * @return {@code false} if its partition is paused, so that the record is queued but
	 * cannot start yet
	 */
	public boolean dispatch(Delivery delivery) {
		TaskQueue<Delivery> partitionQueue = delivery.queue();
		boolean isFirst = delivery.attempt() == null;
		boolean isPaused = partitionQueue != null && partitionQueue.isPaused();
		if (delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
			// In the task queue of its partition, any retry would join a batch. So if an
			// operator has paused its source partition, StartCheck parks it instead.
			boolean usesPartitionQueue = delivery.rejoinsBatches(this.time.nanoTime()) || isFirst
					|| (isPaused && !isPaused(delivery.source()));
			TaskQueue<Delivery> queue = usesPartitionQueue ? delivery.queue() : null;
			delivery.requeue((queue != null) ? queue : this.retryQueue);
		}
		return !isPaused && !isPaused(delivery.source());
	}

	/** Number of parked records, without those that wait for their scheduled time. */
	public int waiting() {
		return this.retryDelays.waiting() + this.dueTimes.waiting() + this.retryTimes.waiting()
				+ this.retrySlots.waiting() + this.scopeLimits.waiting() + this.inOutage.waiting()
				+ this.paused.waiting();
	}

}
