package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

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
 * <p>
 * During an outage pause, single records are dispatched as <em>trials</em>, to find out
 * whether the service is back. <em>Thread-safe.</em>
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

	private final IntSupplier slots;

	private final RetrySlots retrySlots;

	private final CallerLimits callerLimits;

	/**
	 * Records in an outage pause, by circuit: failed records first, then those not yet
	 * attempted.
	 */
	private final Map<Circuit, Deque<Delivery>> pausedByOutage = new ConcurrentSkipListMap<>(Circuit.OLDEST_FIRST);

	/** Records that were dispatched as trials, and may still wait for a slot. */
	private final Map<Delivery, Circuit> trials = new ConcurrentHashMap<>();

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
		this.slots = dispatcher::limit;
		this.retrySlots = new RetrySlots(this.slots, this::dispatch);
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

	/**
	 * Holds a record in state {@code WAITING} until the outage pause of its circuit ends.
	 */
	public synchronized void holdDuringOutage(Delivery delivery, Circuit circuit) {
		Deque<Delivery> others = this.pausedByOutage.computeIfAbsent(circuit, (key) -> new ConcurrentLinkedDeque<>());
		if (delivery.hasFailed()) {
			others.addFirst(delivery);
		}
		else {
			others.addLast(delivery);
		}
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
		this.pausedByOutage.forEach((circuit, records) -> {
			records.removeIf((delivery) -> delivery.state() != DeliveryState.WAITING);
			boolean hasEnded = !circuit.isPaused();
			wake(records, circuit, hasEnded);
			if (hasEnded) {
				forgetIfEmpty(circuit, records);
			}
		});
		this.trials.entrySet().removeIf((trial) -> !isOpenTrial(trial));
	}

	/**
	 * Removes the entry of a circuit, because its circuit key may never be used again.
	 */
	private synchronized void forgetIfEmpty(Circuit circuit, Deque<Delivery> records) {
		if (records.isEmpty()) {
			this.pausedByOutage.remove(circuit);
		}
	}

	private static boolean isOpenTrial(Map.Entry<Delivery, Circuit> trial) {
		DeliveryState state = trial.getKey().state();
		return (state == DeliveryState.QUEUED || state == DeliveryState.IN_FLIGHT) && trial.getValue().isPaused();
	}

	/**
	 * Dispatches all records, or else one trial. A record of a paused partition cannot
	 * serve as the trial, so the next record follows it.
	 */
	private void wake(Deque<Delivery> records, Circuit circuit, boolean all) {
		boolean more = all || !doTrialsFillAllSlots(circuit);
		while (more) {
			Delivery next = all ? records.pollFirst() : pollTrial(records);
			more = next != null && (!dispatch(next) || all);
			if (next != null && !all) {
				this.trials.put(next, circuit);
			}
		}
	}

	/**
	 * Whether the trials of a circuit already need all slots. A further trial would then
	 * take the next free slot. A new record of a low priority would never get a slot,
	 * although it might end the pause.
	 */
	private boolean doTrialsFillAllSlots(Circuit circuit) {
		return this.trials.entrySet()
			.stream()
			.filter((trial) -> trial.getValue() == circuit)
			.map(Map.Entry::getKey)
			.filter((trial) -> trial.state() == DeliveryState.IN_FLIGHT || trial.waitsFor() == WaitReason.SLOT)
			.count() >= this.slots.getAsInt();
	}

	/**
	 * Takes the record for a trial, usually the newest. If its content was dropped from
	 * memory, the oldest dropped record is taken instead, because only that is sure to be
	 * fetched while the commit metadata is full.
	 */
	private static @Nullable Delivery pollTrial(Deque<Delivery> records) {
		Delivery newest = records.peekLast();
		Delivery oldest = (newest != null && newest.isDropped()) ? records.stream()
			.filter(Delivery::isDropped)
			.min(Comparator.comparingLong(Delivery::offset))
			.orElse(null) : null;
		return (oldest != null && records.remove(oldest)) ? oldest : records.pollLast();
	}

	/**
	 * Dispatches another trial, because the last trial did not reach the service. Does
	 * nothing unless the circuit is paused.
	 */
	public void dispatchNextTrial(Circuit circuit) {
		Deque<Delivery> records = this.pausedByOutage.get(circuit);
		if (records != null && circuit.isPaused()) {
			circuit.repeatTrial();
			wake(records, circuit, false);
		}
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

	/**
	 * A snapshot of the records that wait for the end of an outage pause, including the
	 * trials.
	 */
	public List<Delivery> pausedByOutage() {
		Stream<Delivery> held = this.pausedByOutage.entrySet()
			.stream()
			.filter((pause) -> pause.getKey().isPaused())
			.flatMap((pause) -> pause.getValue().stream());
		Stream<Delivery> tried = this.trials.entrySet()
			.stream()
			.filter(ParkedRecords::isOpenTrial)
			.map(Map.Entry::getKey)
			.filter((trial) -> trial.waitsFor() != WaitReason.PAUSE)
			.sorted(Comparator.comparing(Delivery::toString));
		return Stream.concat(held, tried).distinct().toList();
	}

	/** Number of parked records, without those that wait for their scheduled time. */
	public int waiting() {
		return this.inRetryDelay.get() + this.dueTimes.unscheduled() + this.retryTimes.unscheduled()
				+ this.retrySlots.waiting() + this.callerLimits.waiting()
				+ Stream.concat(this.pausedByOutage.values().stream(), this.pausedByOperator.values().stream())
					.mapToInt(Deque::size)
					.sum();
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
