package io.queuestarter.internal.engine.dispatch.limit;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Sets how many tasks the dispatcher of a lane may have in flight, so that the queue does
 * not overload the services that its handler calls. The lowest of these limits applies:
 * <ul>
 * <li>The {@link OverloadLimit} falls with timeouts and rises with successes. It also
 * provides the slow start.</li>
 * <li>The target limit falls while a busy service refuses tasks. It rises again one by
 * one, or follows the search of {@link AdaptiveLimit} for the best throughput.</li>
 * <li>After repeated crashes, the {@link HeapLimit} keeps the tasks within the heap.</li>
 * </ul>
 * <p>
 * <em>Thread-safe.</em>
 */
public final class ConcurrencyLimit {

	/**
	 * After a success that could not raise the limit, further successes skip the lock for
	 * this time.
	 */
	private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	/** Guards all state but the successes and the volatile fields. */
	private final BriefLock lock = new BriefLock();

	private final Dispatcher<?> dispatcher;

	/** Volatile; written under the lock. */
	private volatile int maxLimit;

	private final RecentSuccesses successes = new RecentSuccesses();

	private final OverloadLimit overloadLimit;

	private final OverloadDetector detector;

	/** Null unless the limit is adaptive. */
	private final @Nullable AdaptiveLimit adaptiveLimit;

	/** The limit that applies unless the overload limit is lower. */
	private final RefusalLimit targetLimit;

	/** Null unless the heap is watched. Volatile; written under the lock. */
	private volatile @Nullable HeapLimit heapLimit;

	private LimitReason reason = LimitReason.THROUGHPUT;

	/**
	 * Whether the limit is at its maximum and not adaptive. Volatile, so that a success
	 * needs no lock then.
	 */
	private volatile boolean isAtMax;

	/**
	 * Until this time, successes do not try to raise the limit. Volatile, so that they
	 * need no lock.
	 */
	private volatile long idleUntilNanos;

	private int limit;

	/**
	 * Starts with all slots of the dispatcher, or with a low limit if it is adaptive.
	 */
	public ConcurrencyLimit(Dispatcher<?> dispatcher, boolean isAdaptive, long nowNanos) {
		this.dispatcher = dispatcher;
		this.maxLimit = dispatcher.size();
		this.overloadLimit = new OverloadLimit(this.successes, this.maxLimit, dispatcher.batchSize(), nowNanos);
		this.detector = new OverloadDetector(this.successes, this.maxLimit);
		this.adaptiveLimit = isAdaptive ? new AdaptiveLimit(this.maxLimit) : null;
		this.targetLimit = new RefusalLimit((this.adaptiveLimit != null) ? this.adaptiveLimit.limit() : this.maxLimit,
				isAdaptive ? 1 : dispatcher.batchSize(), nowNanos);
		this.limit = this.targetLimit.tasks();
		this.isAtMax = !isAdaptive;
		this.idleUntilNanos = nowNanos;
		dispatcher.limit(this.limit);
	}

	/** A service, or a bounded resource of this process, has refused a task. */
	public void refused(boolean isByResource, long nowNanos) {
		change(() -> {
			if (this.targetLimit.refused(isByResource, this.limit, this.dispatcher.inFlight(), nowNanos)) {
				this.reason = LimitReason.REFUSALS;
				if (this.adaptiveLimit != null) {
					this.adaptiveLimit.lower(this.targetLimit.tasks());
				}
			}

		});
	}

	/**
	 * Restores the target limit that refusals have lowered, unless the limit is adaptive.
	 */
	public void forgetRefusals() {
		change(() -> this.targetLimit.set((this.adaptiveLimit != null) ? this.targetLimit.tasks() : this.maxLimit));
	}

	/**
	 * Notes a timeout, and finds its cause. The dispatcher's limit does not change here:
	 * the caller decides by the cause whether to call {@link #timedOut}.
	 */
	public TimeoutCause noteTimeout(long startedNanos, long nowNanos) {
		return this.lock.get(() -> {
			TimeoutCause cause = this.detector.noteTimeout(startedNanos, nowNanos);
			if (cause == TimeoutCause.TASK) {
				passTimeoutToAdaptiveLimit(startedNanos, nowNanos);
			}
			return cause;
		});
	}

	/** Lowers the limit for a timeout. Call it before the task's slot is released. */
	public void timedOut(TimeoutCause cause, long startedNanos, long nowNanos) {
		change(() -> {
			this.overloadLimit.timedOut(cause, startedNanos, nowNanos, this.dispatcher.inFlight(),
					this.targetLimit.tasks());
			passTimeoutToAdaptiveLimit(startedNanos, nowNanos);

		});
	}

	private void passTimeoutToAdaptiveLimit(long startedNanos, long nowNanos) {
		if (this.adaptiveLimit != null && this.overloadLimit.reason() == LimitReason.TIMEOUTS) {
			this.adaptiveLimit.stepDownAfterTimeout(this.overloadLimit.limit(), startedNanos, nowNanos);
		}
	}

	/**
	 * Whether a task that started no earlier than the given task has succeeded in clearly
	 * less time. Then only the given task hangs, and not its service.
	 */
	public boolean isOvertaken(long startedNanos, long nowNanos) {
		return this.successes.hasOvertaken(startedNanos, nowNanos);
	}

	/**
	 * Notes a failure, and returns whether it came so late that it is probably a timeout,
	 * whatever its exception says. The task must not have been overtaken, and one of
	 * these must hold:
	 * <ul>
	 * <li>It took about as long as a recent success that was unusually slow.</li>
	 * <li>All tasks fail, and it took longer than the quickest success. A service whose
	 * calls take over half of the timeout has no slow successes: each call that queues
	 * fails.</li>
	 * <li>It took as long as the timeout that has lowered the limit, and no recent
	 * success took longer.</li>
	 * </ul>
	 * @param isPaused whether the task was a trial in an outage pause
	 */
	public boolean noteFailure(long startedNanos, long nowNanos, boolean isPaused) {
		if (isOvertaken(startedNanos, nowNanos)) {
			return false;
		}
		long nanos = nowNanos - startedNanos;
		if (this.successes.isLate(startedNanos, nowNanos)) {
			return true;
		}
		if (nanos < RecentSuccesses.LATE_NANOS || !this.successes.isSlowerThanQuickest(nanos)) {
			return false;
		}
		// The pause may be that of one tenant or circuit key, while others succeed.
		boolean isLateTrial = isPaused && (this.successes.isSlow(nanos) || !this.successes.isAnyAfter(startedNanos));
		return this.lock.get(() -> this.detector.noteSlowFailure(this.overloadLimit.share(), nowNanos) || isLateTrial
				|| (this.overloadLimit.isTimeout(nanos) && this.successes.slowestNanos(nowNanos) <= nanos));
	}

	/** A task was cancelled. Call it before its slot is released. */
	public void cancelled() {
		change(this.overloadLimit::cancelled);
	}

	/** A task has succeeded. Call it before its slot is released. */
	public void succeeded(long startedNanos, long nowNanos) {
		if (!this.isAtMax && nowNanos - this.idleUntilNanos >= 0) {
			raise(startedNanos, nowNanos);
		}
		this.successes.add(startedNanos, nowNanos);
		HeapLimit heap = this.heapLimit;
		if (heap != null && heap.succeeded(startedNanos, nowNanos)) {
			updateHeapLimit(nowNanos);
		}
	}

	/**
	 * From now on, lets the limit rise only while the heap has room.
	 * @param startsLow whether to begin with a few tasks instead of the maximum
	 */
	public void watchHeap(Heap heap, boolean startsLow, long nowNanos) {
		HeapLimit current = this.heapLimit;
		if (current == null || (startsLow && current.tasks() == Integer.MAX_VALUE)) {
			HeapLimit first = new HeapLimit(heap, this.dispatcher.inFlight(), startsLow, nowNanos);
			change(() -> this.heapLimit = first);
		}
	}

	/** Stops watching the heap, unless tasks have filled it. */
	public void trustHeap() {
		change(() -> {
			if (tasksThatFitHeap() == 0) {
				this.heapLimit = null;
			}
		});
	}

	/**
	 * Number of tasks that fit into the heap, or 0 unless the maximum is known not to.
	 */
	public int tasksThatFitHeap() {
		HeapLimit heap = this.heapLimit;
		int tasks = (heap != null) ? heap.fittingTasks() : 0;
		return (tasks < this.maxLimit) ? tasks : 0;
	}

	/** Call it without the lock, because it may wait for a garbage collection. */
	private void updateHeapLimit(long nowNanos) {
		HeapLimit heap = this.heapLimit;
		if (heap != null
				&& !heap.update(this.dispatcher.inFlight(), this.dispatcher.waiting() > 0, this.maxLimit, nowNanos)) {
			change(() -> this.heapLimit = (this.heapLimit == heap) ? null : this.heapLimit);
		}
	}

	/** The lower of the limits that can override the target limit. */
	private int protectiveLimit() {
		HeapLimit heap = this.heapLimit;
		return Math.min(this.overloadLimit.limit(), (heap != null) ? heap.tasks() : Integer.MAX_VALUE);
	}

	private void raise(long startedNanos, long nowNanos) {
		this.lock.lock();
		try {
			int tasks = this.dispatcher.inFlight() + this.dispatcher.waiting();
			this.overloadLimit.succeeded(startedNanos, nowNanos, tasks);
			// Only the overload limit could rise, and it does not while tasks fill less
			// than half of it.
			if (this.adaptiveLimit == null && this.targetLimit.tasks() == this.maxLimit
					&& !this.overloadLimit.isUsed(tasks)) {
				this.idleUntilNanos = nowNanos + IDLE_NANOS;
			}
			if (this.adaptiveLimit != null) {
				this.adaptiveLimit.succeeded(startedNanos, nowNanos);
			}
			else {
				this.targetLimit.succeeded(this.maxLimit);
			}
			apply();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Begins a slow start, because a pause starts or ends. */
	public void beginSlowStart(long nowNanos) {
		change(() -> this.overloadLimit.beginSlowStart(this.dispatcher.inFlight(), nowNanos));
	}

	/**
	 * Changes the highest limit. Running tasks continue.
	 * @param newMaxLimit at least 1
	 */
	public void resize(int newMaxLimit) {
		change(() -> {
			this.dispatcher.grow(newMaxLimit);
			this.overloadLimit.resize(newMaxLimit);
			if (this.adaptiveLimit != null) {
				this.adaptiveLimit.resize(newMaxLimit);
				this.targetLimit.set(this.adaptiveLimit.limit());
			}
			else {
				this.targetLimit.set((this.targetLimit.tasks() == this.maxLimit) ? newMaxLimit
						: Math.min(this.targetLimit.tasks(), newMaxLimit));
			}
			this.maxLimit = newMaxLimit;

		});
	}

	/**
	 * Adapts the limit after the partitions of this instance have changed.
	 * @param share its fraction of the group's partitions, above 0 and at most 1
	 */
	public void share(double share, long nowNanos) {
		change(() -> {
			this.overloadLimit.share(share, nowNanos);
			if (this.adaptiveLimit != null) {
				this.overloadLimit.skipSlowStart();
				this.adaptiveLimit.share(share);
				this.targetLimit.set(this.adaptiveLimit.limit());
			}

		});
	}

	/**
	 * Makes the changes to the limit that depend on time. Call it several times a second,
	 * unless the lane is empty.
	 * @param clockMillis time of day
	 */
	public void update(long clockMillis, long nowNanos) {
		updateHeapLimit(nowNanos);
		change(() -> {
			this.overloadLimit.raiseIfIdleOrHanging(nowNanos, this.dispatcher.inFlight(),
					this.dispatcher.withholdsSlots());
			if (this.adaptiveLimit != null) {
				boolean hasBacklog = this.dispatcher.waiting() > 0 && !this.dispatcher.isPaused();
				int found = this.adaptiveLimit.update(clockMillis, nowNanos, hasBacklog, protectiveLimit());
				if (found != this.targetLimit.tasks()) {
					this.reason = LimitReason.THROUGHPUT;
					this.targetLimit.set(found);
				}
			}

		});
	}

	/** Whether {@link #update} has work even if the lane is empty. */
	public boolean followsTime() {
		return this.lock
			.get(() -> this.adaptiveLimit != null || this.heapLimit != null || this.overloadLimit.isLowered());
	}

	/** The {@link Limiter} of the maximum, of refusals, and of the adaptive search. */
	public SlotLimit byTarget() {
		return this.lock.get(() -> new SlotLimit(this.targetLimit.tasks(),
				(this.targetLimit.tasks() == this.maxLimit) ? LimitReason.MAX_IN_FLIGHT : this.reason));
	}

	/**
	 * The {@link Limiter} of timeouts and the slow start. A limit that is far from being
	 * reached is left out, because it would rise at once.
	 */
	public @Nullable SlotLimit byOverload() {
		return this.lock
			.get(() -> Optional.of(new SlotLimit(this.overloadLimit.limit(), this.overloadLimit.reason()))
				.filter((own) -> this.overloadLimit.isUsed(this.dispatcher.inFlight())))
			.orElse(null);
	}

	/** The {@link Limiter} of the heap. It starts slowly until it knows what fits. */
	public @Nullable SlotLimit byHeap() {
		HeapLimit heap = this.heapLimit;
		int tasks = (heap != null) ? heap.tasks() : Integer.MAX_VALUE;
		int fitting = tasksThatFitHeap();
		if (fitting > 0) {
			return new SlotLimit(Math.max(tasks, fitting), LimitReason.HEAP);
		}
		return (2 * this.dispatcher.inFlight() >= tasks) ? new SlotLimit(tasks, LimitReason.SLOW_START) : null;
	}

	private void change(Runnable change) {
		this.lock.run(() -> {
			change.run();
			apply();
		});
	}

	private void apply() {
		int lower = Math.min(this.targetLimit.tasks(), protectiveLimit());
		if (lower != this.limit) {
			this.limit = lower;
			this.dispatcher.limit(lower);
		}
		this.isAtMax = lower == this.maxLimit && this.adaptiveLimit == null;
	}

}
