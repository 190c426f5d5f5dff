package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Holds the records of one lane that are <em>parked</em>: they wait in memory, and use
 * neither a thread nor a slot. A record may wait for a retry delay, a due time, the end
 * of a pause, or the limit of a busy service. Afterwards it is queued for a slot again.
 * Retries have a task queue of their own, which takes turns with the partitions.
 * <em>Thread-safe.</em>
 */
public final class ParkedRecords {

	private final ScheduledExecutorService timer;

	private final TaskQueue<Delivery> retryQueue;

	private final AtomicInteger inRetryDelay = new AtomicInteger();

	private final DueTimeQueue dueTimes;

	/**
	 * Records whose retry delay was stored in their copy. Such delays follow the brokers'
	 * clock.
	 */
	private final DueTimeQueue retryTimes;

	private final TimeSource time;

	private final RetrySlots retrySlots;

	private final CallerLimits callerLimits;

	private final OutageRecords inOutage;

	/** Records that wait because an operator has paused their partition. */
	private final Map<TopicPartition, Deque<Delivery>> pausedByOperator = new ConcurrentHashMap<>();

	/** Volatile; names of the partitions that operators have paused. */
	private volatile Set<String> pausedPartitions = Set.of();

	public ParkedRecords(ScheduledExecutorService timer, Dispatcher<Delivery> dispatcher, TimeSource time) {
		this.timer = timer;
		this.retryQueue = dispatcher.openForRetries();
		this.dueTimes = new DueTimeQueue(timer, time, time::now, this::dispatch);
		this.retryTimes = new DueTimeQueue(timer, time, time::brokerNow, this::dispatch);
		this.time = time;
		this.inOutage = new OutageRecords(dispatcher::limit, this::dispatch);
		this.retrySlots = new RetrySlots(dispatcher::limit, this::dispatch);
		this.callerLimits = new CallerLimits(dispatcher, this::dispatch);
	}

	/** The limits of the tenants and circuit keys that are refused. */
	public CallerLimits callerLimits() {
		return this.callerLimits;
	}

	/**
	 * Returns whether a queued record may start. It is parked instead if its tenant or
	 * circuit key has reached the limit of a busy service, or if it has timed out before
	 * and such retries have used up their slots.
	 */
	public boolean admitOrPark(Delivery delivery, Circuit circuit) {
		return this.callerLimits.tryAdmit(delivery, circuit, this.retrySlots);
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
		this.pausedPartitions = names;
	}

	/**
	 * Whether an operator has paused a partition. None of its records may start then,
	 * even if it has moved to another topic.
	 */
	public boolean isPaused(TopicPartition partition) {
		Set<String> names = this.pausedPartitions;
		return !names.isEmpty() && names.contains(partition.toString());
	}

	/** Parks a queued record while a partition is paused. */
	public void parkWhilePaused(Delivery delivery, TopicPartition partition) {
		if (delivery.park(DeliveryState.QUEUED, WaitReason.PAUSE, Delivery.NOT_KNOWN)) {
			this.pausedByOperator.computeIfAbsent(partition, (key) -> new ConcurrentLinkedDeque<>()).add(delivery);
		}
	}

	/**
	 * Dispatches a record in state {@code WAITING} after a retry delay, unless it is
	 * released or moved before.
	 */
	public void schedule(Delivery delivery, Duration delay) {
		Wait wait = new Wait(delivery);
		// Must precede the timer, which may start the next retry delay.
		delivery.onRelease(wait::cancel);
		try {
			wait.timer = this.timer.schedule(wait, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is closing, so the record runs again after the restart.
			delivery.release();
		}
		// The record may have left its retry delay before the timer was set.
		if (delivery.state() != DeliveryState.WAITING) {
			wait.cancel();
		}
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
		this.pausedByOperator.forEach((partition, records) -> {
			records.removeIf((delivery) -> delivery.state() != DeliveryState.WAITING);
			while (!isPaused(partition) && !records.isEmpty()) {
				dispatch(records.remove());
			}
		});
		this.inOutage.dispatchReady();
	}

	/**
	 * Queues a parked record. A record without an attempt goes back to the queue of its
	 * partition.
	 * @param delivery the record; nothing happens if it is no longer parked
	 * @return {@code false} if its partition is paused, so that the record is queued but
	 * cannot start yet
	 */
	public boolean dispatch(Delivery delivery) {
		TaskQueue<Delivery> partitionQueue = delivery.queue();
		boolean isFirst = delivery.attempt() == null;
		boolean isPaused = partitionQueue != null && partitionQueue.isPaused();
		if (delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
			// In the task queue of its partition, a retry would join a batch. So if an
			// operator has paused its source partition, StartCheck parks it instead.
			boolean usesPartitionQueue = isFirst || (isPaused && !isPaused(delivery.source()));
			((partitionQueue != null && usesPartitionQueue) ? partitionQueue : this.retryQueue).resubmit(delivery);
		}
		return !isPaused && !isPaused(delivery.source());
	}

	/** Number of parked records, without those that wait for their scheduled time. */
	public int waiting() {
		return this.inRetryDelay.get() + this.dueTimes.unscheduled() + this.retryTimes.unscheduled()
				+ this.retrySlots.waiting() + this.callerLimits.waiting() + this.inOutage.waiting()
				+ this.pausedByOperator.values().stream().mapToInt(Deque::size).sum();
	}

	/** One retry delay. Ends once, by the timer or by a cancellation. */
	private final class Wait implements Runnable {

		private final Delivery delivery;

		private final AtomicBoolean over = new AtomicBoolean();

		/** Volatile; written by the scheduling thread. */
		private volatile @Nullable Future<?> timer;

		Wait(Delivery delivery) {
			this.delivery = delivery;
			ParkedRecords.this.inRetryDelay.incrementAndGet();
		}

		private void end() {
			if (!this.over.getAndSet(true)) {
				ParkedRecords.this.inRetryDelay.decrementAndGet();
			}
		}

		void cancel() {
			end();
			Future<?> current = this.timer;
			if (current != null) {
				current.cancel(false);
			}
		}

		@Override
		public void run() {
			end();
			dispatch(this.delivery);
		}

	}

}
