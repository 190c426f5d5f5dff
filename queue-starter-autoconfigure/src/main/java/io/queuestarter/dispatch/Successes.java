package io.queuestarter.dispatch;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * What the latest successes say about a timeout. A service that is overloaded answers
 * late, and in the order of the calls. A task that hangs by itself is overtaken by
 * others. <em>Thread-safe; takes no lock, so it may miss a success.</em>
 */
final class Successes {

	/** Successes within this time count as one, so that quick tasks rarely write. */
	private static final long GRAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** A slow success is remembered for this many times its duration. */
	private static final int MEMORY = 8;

	/** Volatile; any recent one will do. */
	private volatile @Nullable Success last;

	/** Volatile; the slowest that is remembered. */
	private volatile @Nullable Success slowest;

	/** Volatile; 0 before the first success. */
	private volatile long quickestNanos;

	void add(long startedNanos, long nowNanos) {
		long nanos = Math.max(1, nowNanos - startedNanos);
		Success before = this.last;
		if (before != null && nowNanos - before.endNanos < GRAIN_NANOS && nanos < before.nanos + GRAIN_NANOS) {
			return;
		}
		Success success = new Success(nowNanos, nanos);
		this.last = success;
		if (nanos >= slowestNanos(nowNanos)) {
			this.slowest = success;
		}
		if (before == null || nanos < this.quickestNanos) {
			this.quickestNanos = nanos;
		}
	}

	private long slowestNanos(long nowNanos) {
		Success slow = this.slowest;
		return (slow != null && nowNanos - slow.endNanos <= MEMORY * slow.nanos) ? slow.nanos : 0;
	}

	long quickestNanos() {
		return this.quickestNanos;
	}

	/** Whether the last success was too quick for a remote call. */
	boolean wasInstant() {
		Success success = this.last;
		return success != null && success.nanos < 2 * GRAIN_NANOS;
	}

	/** Whether any task has succeeded after a time. */
	boolean isAnyAfter(long nanos) {
		Success success = this.last;
		return success != null && success.endNanos - nanos > 0;
	}

	/** Whether a task that started no earlier has succeeded, in clearly less time. */
	boolean hasOvertaken(long startedNanos, long nowNanos) {
		Success success = this.last;
		return success != null && success.endNanos - success.nanos - startedNanos >= -2 * GRAIN_NANOS
				&& success.nanos < (nowNanos - startedNanos) / 5 * 4;
	}

	/** Whether a recent success took more than half as long as a task that timed out. */
	boolean wasClose(long startedNanos, long nowNanos) {
		return slowestNanos(nowNanos) > (nowNanos - startedNanos) / 2;
	}

	/** Whether a task timed out in less than half the time that the last success took. */
	boolean isEarly(long startedNanos, long nowNanos) {
		Success success = this.last;
		return success != null && nowNanos - startedNanos < success.nanos / 2;
	}

	private record Success(long endNanos, long nanos) {

	}

}
