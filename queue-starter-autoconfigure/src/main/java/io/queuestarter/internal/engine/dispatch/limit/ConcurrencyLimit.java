package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Limits the number of tasks in flight, to the lower of two limits. One follows timeouts,
 * by the {@link OverloadLimit}. The other falls while a service refuses tasks, and rises
 * again one by one, or as {@link AdaptiveLimit} finds best. <em>Thread-safe.</em>
 */
public final class ConcurrencyLimit {

	/** Time for which successes are ignored after one that could not raise the limit. */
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

	/** The limit without the overload limit. */
	private final RefusalLimit wanted;

	private LimitReason reason = LimitReason.THROUGHPUT;

	/** Volatile, so that a success of a queue at full pace needs no lock. */
	private volatile boolean isFull;

	/** Volatile, for the same reason. */
	private volatile long idleUntilNanos;

	private int limit;

	/**
	 * Starts at full pace, or with a low limit if it is adaptive.
	 * @param dispatcher runs the tasks
	 * @param isAdaptive whether to search for the best limit
	 * @param nowNanos current time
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

	/** Takes back what refusals have lowered, unless the limit is adaptive. */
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
	 * Whether a task hangs by itself, because a later one has succeeded in less time.
	 * @param startedNanos its start
	 * @param nowNanos current time
	 * @return {@code false} if its service may hang
	 */
	public boolean isOvertaken(long startedNanos, long nowNanos) {
		return this.successes.hasOvertaken(startedNanos, nowNanos);
	}

	/**
	 * Whether a task failed so late that it has probably timed out, whatever it says.
	 * @param startedNanos its start
	 * @param nowNanos current time
	 * @return {@code true} if successes became slower and slower before it
	 */
	public boolean isLate(long startedNanos, long nowNanos) {
		return this.successes.isLate(startedNanos, nowNanos) && !isOvertaken(startedNanos, nowNanos);
	}

	/** A task was cancelled. Call it before its slot is released. */
	public void cancelled() {
		change(this.overloadLimit::cancelled);
	}

	/**
	 * A task was done. Call it before its slot is released.
	 * @param startedNanos its start
	 * @param nowNanos current time
	 */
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

	/**
	 * A pause starts or ends, so that the next tasks start slowly.
	 * @param nowNanos current time
	 */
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
	 * The partitions of this instance have changed.
	 * @param share its part of the group's partitions, above 0 and at most 1
	 * @param nowNanos current time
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
	 * Adapts the limit. Call it several times a second.
	 * @param clockMillis time of day
	 * @param nowNanos current time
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
	 * The limit for operators. An overload limit that is far from being reached is left
	 * out, because it would rise at once.
	 * @return the maximum number of tasks in flight, and why it is not higher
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
