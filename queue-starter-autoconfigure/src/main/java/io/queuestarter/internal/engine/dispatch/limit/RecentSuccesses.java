package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

import org.jspecify.annotations.Nullable;

/**
 * Remembers the timing of a few successful tasks, which are attempts of the handler. When
 * another task times out, these timings show whether its service is overloaded, so that
 * the concurrency limit must fall. An overloaded service answers late, and in the order
 * of the requests. A task that hangs by itself is <em>overtaken</em> instead: tasks that
 * started after it succeed quickly.
 * <p>
 * A task of less than 2 ms is <em>instant</em>. It may have called no service, so it does
 * not prove that the service is healthy. Longer tasks count as <em>remote calls</em>.
 * <p>
 * Parameters {@code startedNanos} and {@code nowNanos} are the start and the end of the
 * task in question. <em>Thread-safe; takes no lock, so it may miss a success.</em>
 */
final class RecentSuccesses {

	/**
	 * Successes within this time count as one, so that quick tasks rarely write the
	 * shared fields.
	 */
	private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** A failure can count as late only if a recent success took at least this long. */
	static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A slow success is remembered for this many times its duration. */
	private static final int RETENTION_FACTOR = 8;

	/** Volatile; a recent success, not necessarily the very last. */
	private volatile @Nullable Success last;

	/** Volatile; the successful remote call that started last. */
	private volatile @Nullable Success newestRemoteCall;

	private final LongAdder remoteCalls = new LongAdder();

	/** Volatile; the slowest success that is remembered. */
	private volatile @Nullable Success slowest;

	/**
	 * Volatile; duration of the quickest success so far, however old. It is 0 before the
	 * first success.
	 */
	private volatile long quickestNanos;

	/** Volatile; duration of the quickest remote call so far. */
	private volatile long quickestRemoteNanos = Long.MAX_VALUE;

	/** Volatile; duration of the quickest success so far that took a second or more. */
	private volatile long quickestSlowNanos = Long.MAX_VALUE;

	void add(long startedNanos, long nowNanos) {
		long nanos = Math.max(1, nowNanos - startedNanos);
		if (!isInstant(nanos)) {
			addRemoteCall(nowNanos, nanos);
		}
		Success before = this.last;
		if (before != null && nowNanos - before.endNanos < RESOLUTION_NANOS
				&& nanos < before.nanos + RESOLUTION_NANOS) {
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

	/**
	 * Counts a remote call, and remembers it unless the remembered call started later. To
	 * save writes, a call that ends within a millisecond of the remembered call replaces
	 * it only if it was over a millisecond quicker.
	 */
	private void addRemoteCall(long nowNanos, long nanos) {
		this.remoteCalls.increment();
		if (nanos < this.quickestRemoteNanos) {
			this.quickestRemoteNanos = nanos;
		}
		if (nanos >= LATE_NANOS && nanos < this.quickestSlowNanos) {
			this.quickestSlowNanos = nanos;
		}
		Success newest = this.newestRemoteCall;
		if (newest == null || (newest.startedNoLaterThan(nowNanos - nanos)
				&& (nowNanos - newest.endNanos >= RESOLUTION_NANOS || nanos < newest.nanos - RESOLUTION_NANOS))) {
			this.newestRemoteCall = new Success(nowNanos, nanos);
		}
	}

	/** Whether a task was too quick for a remote call. */
	static boolean isInstant(long nanos) {
		return nanos < 2 * RESOLUTION_NANOS;
	}

	/** Number of successes so far that were not instant. */
	long remoteCalls() {
		return this.remoteCalls.sum();
	}

	/** Duration of the slowest success that is remembered, or 0. */
	long slowestNanos(long nowNanos) {
		return nanosIfRemembered(this.slowest, nowNanos);
	}

	private static long nanosIfRemembered(@Nullable Success success, long nowNanos) {
		return (success != null && nowNanos - success.endNanos <= RETENTION_FACTOR * success.nanos) ? success.nanos : 0;
	}

	long quickestNanos() {
		return this.quickestNanos;
	}

	/** Whether any task has succeeded after a time. */
	boolean isAnyAfter(long nanos) {
		Success success = this.last;
		return success != null && success.endNanos - nanos > 0;
	}

	/** Whether a task that started no earlier has succeeded, in clearly less time. */
	boolean hasOvertaken(long startedNanos, long nowNanos) {
		Success success = this.last;
		return (success != null && success.overtakes(startedNanos, nowNanos))
				|| hasRemoteCallOvertaken(startedNanos, nowNanos);
	}

	/** Like {@link #hasOvertaken}, but instant tasks do not count. */
	boolean hasRemoteCallOvertaken(long startedNanos, long nowNanos) {
		Success success = this.newestRemoteCall;
		return success != null && success.overtakes(startedNanos, nowNanos);
	}

	/** Whether a recent success took more than half as long as a task that timed out. */
	boolean wasCloseToTimeout(long startedNanos, long nowNanos) {
		return slowestNanos(nowNanos) > (nowNanos - startedNanos) / 2;
	}

	/**
	 * Like {@link #wasCloseToTimeout}, but a success that took over twice as long as the
	 * task does not count, because it had another timeout. It may hide a success that was
	 * close, so the newest remote call stands in for it.
	 */
	boolean hadSameTimeoutAndWasClose(long startedNanos, long nowNanos) {
		long nanos = nowNanos - startedNanos;
		long slowNanos = slowestNanos(nowNanos);
		return ((slowNanos / 2 > nanos) ? nanosIfRemembered(this.newestRemoteCall, nowNanos) : slowNanos) > nanos / 2;
	}

	/**
	 * Whether a failure came so late that it is taken for a timeout, whatever its
	 * exception says. A handler may catch the timeout of its client, and throw another
	 * exception. Four conditions must hold:
	 * <ul>
	 * <li>The slowest remembered success took at least a second.</li>
	 * <li>That success took over three times as long as the quickest remote call so
	 * far.</li>
	 * <li>The failed task took at least 90% as long as that slowest success.</li>
	 * <li>It took over a tenth longer than some success of a second or more. Calls that
	 * queue get slower step by step. If all slow calls take equally long, that is just
	 * the time of their work, however quick other calls are.</li>
	 * </ul>
	 * <p>
	 * For example, after successes of 0.5 s, 2 s and 4 s, a failure after 3.6 s or more
	 * is late.
	 */
	boolean isLate(long startedNanos, long nowNanos) {
		long slowNanos = slowestNanos(nowNanos);
		long nanos = nowNanos - startedNanos;
		return isSlow(slowNanos) && nanos >= slowNanos / 10 * 9 && nanos / 11 * 10 > this.quickestSlowNanos;
	}

	/**
	 * Whether a task took at least a second, and over three times as long as the quickest
	 * remote call so far.
	 */
	boolean isSlow(long nanos) {
		return nanos >= LATE_NANOS && nanos / 3 > this.quickestRemoteNanos;
	}

	/**
	 * Whether a task took over a tenth longer than the quickest remote call so far, or
	 * none has succeeded. The calls of other instances may have been ahead of all.
	 */
	boolean isSlowerThanQuickest(long nanos) {
		return this.quickestRemoteNanos == Long.MAX_VALUE || nanos / 11 * 10 > this.quickestRemoteNanos;
	}

	/**
	 * Whether a supposed timeout took less than half as long as the last success. It then
	 * indicates no overload. For example, an exception may only say that a customer's
	 * session has timed out.
	 */
	boolean isEarly(long startedNanos, long nowNanos) {
		Success success = this.last;
		return success != null && nowNanos - startedNanos < success.nanos / 2;
	}

	private record Success(long endNanos, long nanos) {

		/**
		 * Whether this success started no later than a time, with a tolerance of 2 ms.
		 */
		boolean startedNoLaterThan(long timeNanos) {
			return this.endNanos - this.nanos - timeNanos <= 2 * RESOLUTION_NANOS;
		}

		/**
		 * Whether this success started no earlier than a task, and took less than 80% of
		 * its time. If both started together, within 1% of that time, the bound is 50%,
		 * because the calls that an overloaded service takes first are somewhat quicker,
		 * too.
		 */
		boolean overtakes(long startedNanos, long nowNanos) {
			long timeout = nowNanos - startedNanos;
			long later = this.endNanos - this.nanos - startedNanos;
			return later >= -2 * RESOLUTION_NANOS && this.nanos < timeout * ((later > timeout / 100) ? 0.8 : 0.5);
		}

	}

}
