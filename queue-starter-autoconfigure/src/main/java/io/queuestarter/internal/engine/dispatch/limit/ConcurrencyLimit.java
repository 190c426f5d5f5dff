package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Sets how many tasks the dispatcher of a lane may have in flight, so that the queue does
 * not overload the services that its handler calls. The lower of two limits applies:
 * <ul>
 * <li>The {@link OverloadLimit} falls with timeouts and rises with successes. It also
 * provides the slow start.</li>
 * <li>The target limit falls while a busy service refuses tasks. It rises again one by
 * one, or follows the search of {@link AdaptiveLimit} for the best throughput.</li>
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

	private int most;

	private final Successes successes = new Successes();

	private final OverloadLimit overloadLimit;

	private final OverloadDetector detector;

	/** Null unless the limit is adaptive. */
	private final @Nullable AdaptiveLimit search;

	/** The limit that applies unless the overload limit is lower. */
	private final RefusalLimit wanted;

	private LimitReason reason = LimitReason.THROUGHPUT;

	/**
	 * Whether the limit is at its maximum and not adaptive. Volatile, so that a success
	 * needs no lock then.
	 */
	private volatile boolean isFull;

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
		this.most = dispatcher.size();
		this.overloadLimit = new OverloadLimit(this.successes, this.most, dispatcher.batchSize(), nowNanos);
		this.detector = new OverloadDetector(this.successes, this.most);
		this.search = isAdaptive ? new AdaptiveLimit(this.most) : null;
		this.wanted = new RefusalLimit((this.search != null) ? this.search.limit() : this.most, nowNanos);
		this.limit = this.wanted.tasks();
		this.isFull = !isAdaptive;
		this.idleUntilNanos = nowNanos;
		dispatcher.limit(this.limit);
	}

	/** A service, or a bounded resource of this process, has refused a task. */
	public void refused(boolean isByResource, long nowNanos) {
		change(() -> {
			if (this.wanted.refused(isByResource, this.limit, this.dispatcher.inFlight(), nowNanos)) {
				this.reason = LimitReason.REFUSALS;
				if (this.search != null) {
					this.search.lower(this.wanted.tasks());
				}
			}

		});
	}

	/**
	 * Restores the target limit that refusals have lowered, unless the limit is adaptive.
	 */
	public void forgetRefusals() {
		change(() -> want((this.search != null) ? this.wanted.tasks() : this.most, this.reason));
	}

	/** Notes a timeout, and finds its cause. The limit does not change. */
	public TimeoutCause noteTimeout(long startedNanos, long nowNanos) {
		return this.lock.get(() -> {
			TimeoutCause cause = this.detector.of(startedNanos, nowNanos);
			if (cause == TimeoutCause.TASK) {
				tellSearchOfTimeout(startedNanos, nowNanos);
			}
			return cause;
		});
	}

	/** Lowers the limit for a timeout. Call it before the task's slot is released. */
	public void timedOut(TimeoutCause cause, long startedNanos, long nowNanos) {
		change(() -> {
			this.overloadLimit.timedOut(cause, startedNanos, nowNanos, this.dispatcher.inFlight(), this.wanted.tasks());
			tellSearchOfTimeout(startedNanos, nowNanos);

		});
	}

	private void tellSearchOfTimeout(long startedNanos, long nowNanos) {
		if (this.search != null && this.overloadLimit.reason() == LimitReason.TIMEOUTS) {
			this.search.braked(this.overloadLimit.limit(), startedNanos, nowNanos);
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
	 * Whether a task failed so late that it has probably timed out, whatever its
	 * exception says. That is assumed if successes became slower and slower before it.
	 */
	public boolean isLate(long startedNanos, long nowNanos) {
		return this.successes.isLate(startedNanos, nowNanos) && !isOvertaken(startedNanos, nowNanos);
	}

	/** A task was cancelled. Call it before its slot is released. */
	public void cancelled() {
		change(this.overloadLimit::cancelled);
	}

	/** A task has succeeded. Call it before its slot is released. */
	public void succeeded(long startedNanos, long nowNanos) {
		if (!this.isFull && nowNanos - this.idleUntilNanos >= 0) {
			raise(startedNanos, nowNanos);
		}
		this.successes.add(startedNanos, nowNanos);
	}

	private void raise(long startedNanos, long nowNanos) {
		this.lock.lock();
		try {
			int tasks = this.dispatcher.inFlight() + this.dispatcher.waiting();
			this.overloadLimit.succeeded(startedNanos, nowNanos, tasks);
			if (this.search == null && this.wanted.tasks() == this.most && !this.overloadLimit.isUsed(tasks)) {
				this.idleUntilNanos = nowNanos + IDLE_NANOS;
			}
			if (this.search != null) {
				this.search.succeeded(startedNanos, nowNanos);
			}
			else {
				this.wanted.succeeded(this.most);
			}
			apply();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Begins a slow start, because a pause starts or ends. */
	public void restart(long nowNanos) {
		change(() -> this.overloadLimit.restart(this.dispatcher.inFlight(), nowNanos));
	}

	/**
	 * Changes the highest limit. Running tasks continue.
	 * @param newMost at least 1
	 */
	public void resize(int newMost) {
		change(() -> {
			this.dispatcher.grow(newMost);
			this.overloadLimit.resize(newMost);
			if (this.search != null) {
				this.search.resize(newMost);
				want(this.search.limit(), this.reason);
			}
			else {
				want((this.wanted.tasks() == this.most) ? newMost : Math.min(this.wanted.tasks(), newMost),
						this.reason);
			}
			this.most = newMost;

		});
	}

	/**
	 * Adapts the limit after the partitions of this instance have changed.
	 * @param share its fraction of the group's partitions, above 0 and at most 1
	 */
	public void share(double share, long nowNanos) {
		change(() -> {
			this.overloadLimit.share(share, nowNanos);
			if (this.search != null) {
				this.overloadLimit.release();
				this.search.share(share);
				want(this.search.limit(), this.reason);
			}

		});
	}

	/**
	 * Makes the changes to the limit that depend on time. Call it several times a second.
	 * @param clockMillis time of day
	 */
	public void look(long clockMillis, long nowNanos) {
		change(() -> {
			this.overloadLimit.look(nowNanos, this.dispatcher.inFlight());
			if (this.search != null) {
				boolean hasBacklog = this.dispatcher.waiting() > 0 && !this.dispatcher.isPaused();
				int found = this.search.look(clockMillis, nowNanos, hasBacklog, this.overloadLimit.limit());
				if (found != this.wanted.tasks()) {
					want(found, LimitReason.THROUGHPUT);
				}
			}

		});
	}

	/**
	 * The limit to show to operators. An overload limit that is far from being reached is
	 * left out, because it would rise at once.
	 */
	public Limit limit() {
		return this.lock.get(() -> {
			if (this.limit < this.wanted.tasks() && this.overloadLimit.isUsed(this.dispatcher.inFlight())) {
				return new Limit(this.limit, this.overloadLimit.reason());
			}
			return new Limit(this.wanted.tasks(),
					(this.wanted.tasks() == this.most) ? LimitReason.MAX_IN_FLIGHT : this.reason);
		});
	}

	private void want(int newLimit, LimitReason newReason) {
		this.reason = newReason;
		this.wanted.set(newLimit);
	}

	private void change(Runnable change) {
		this.lock.run(() -> {
			change.run();
			apply();
		});
	}

	private void apply() {
		int lower = Math.min(this.wanted.tasks(), this.overloadLimit.limit());
		if (lower != this.limit) {
			this.limit = lower;
			this.dispatcher.limit(lower);
		}
		this.isFull = lower == this.most && this.search == null;
	}

	/**
	 * A limit and its reason.
	 *
	 * @param tasks maximum number of tasks in flight
	 * @param reason why it is not higher
	 */
	public record Limit(int tasks, LimitReason reason) {

	}

}
