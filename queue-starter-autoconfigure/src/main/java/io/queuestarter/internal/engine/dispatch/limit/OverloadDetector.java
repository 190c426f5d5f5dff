package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Finds the cause of a timeout, so that the concurrency limit falls only if that can
 * help. It asks two questions about recent successes. Was the task <em>overtaken</em>:
 * has a task that started no earlier succeeded in clearly less time? And was a success
 * <em>close</em> to timing out: did it take over half as long as the task?
 * <p>
 * With a timeout of 30 s, a task is itself the cause if later calls succeed in 50 ms. If
 * calls took 20 s, and now ten in a row time out, the service is overloaded. <em>Not
 * thread-safe.</em>
 */
final class OverloadDetector {

	/** Timeouts without a success in between that suggest an overload. */
	private static final int OVERLOAD_TIMEOUTS = 10;

	/**
	 * If fewer than one call in three times out, the service just has a high tail
	 * latency.
	 */
	private static final int SUCCESSES_PER_TIMEOUT = 2;

	/**
	 * So many slow failures in the group without a success show that all tasks fail.
	 * Fifty bad records have as many attempts.
	 */
	private static final int MANY_FAILURES = 150;

	/** An instance with few partitions may meet all attempts of ten bad records. */
	private static final int FEWEST_FAILURES = 30;

	private final RecentSuccesses successes;

	/** Caps the credit, so that old successes cannot hide a new overload. */
	private final double maxCredit;

	/**
	 * Each timeout costs 1, and two successful calls earn 1. A negative credit means that
	 * too many calls time out.
	 */
	private double credit;

	/** Number of successful calls that were already added to the credit. */
	private long seenCalls;

	private long lastTimeoutNanos;

	private int consecutiveTimeouts;

	private long lastSlowFailureNanos;

	private int consecutiveSlowFailures;

	OverloadDetector(RecentSuccesses successes, int maxLimit) {
		this.successes = successes;
		this.maxCredit = Math.max(OVERLOAD_TIMEOUTS, maxLimit / 10.0);
	}

	/**
	 * Notes a slow failure, and returns whether there were many since the last success.
	 * @param share this instance's part of the group's partitions
	 */
	boolean noteSlowFailure(double share, long nowNanos) {
		int before = this.successes.isAnyAfter(this.lastSlowFailureNanos) ? 0 : this.consecutiveSlowFailures;
		this.consecutiveSlowFailures = Math.min(before, MANY_FAILURES) + 1;
		this.lastSlowFailureNanos = nowNanos;
		return this.consecutiveSlowFailures > Math.max(FEWEST_FAILURES, MANY_FAILURES * share);
	}

	/** Notes a timeout, and finds its cause. */
	TimeoutCause noteTimeout(long startedNanos, long nowNanos) {
		// A failure that came much sooner than a success does not indicate an overload.
		if (this.successes.isEarly(startedNanos, nowNanos)) {
			return TimeoutCause.TASK;
		}
		long calls = this.successes.remoteCalls();
		double earned = (double) (calls - this.seenCalls) / SUCCESSES_PER_TIMEOUT;
		this.credit = Math.max(-1, Math.min(this.maxCredit, this.credit + earned) - 1);
		this.seenCalls = calls;
		boolean isOvertaken = this.successes.hasOvertaken(startedNanos, nowNanos);
		boolean wasClose = this.successes.wasCloseToTimeout(startedNanos, nowNanos);
		this.consecutiveTimeouts = isOvertaken ? 0
				: (this.successes.isAnyAfter(this.lastTimeoutNanos) ? 0 : this.consecutiveTimeouts) + 1;
		this.lastTimeoutNanos = nowNanos;
		// No later task was quicker, so the service is slow or hangs. Only slow
		// successes before the timeouts show an overload.
		if (!isOvertaken) {
			boolean isOverload = this.consecutiveTimeouts >= OVERLOAD_TIMEOUTS
					&& this.successes.hadSameTimeoutAndWasClose(startedNanos, nowNanos);
			return isOverload ? TimeoutCause.OVERLOAD : TimeoutCause.SERVICE;
		}
		// A quicker remote call suggests that the task is the cause. But that call may
		// have gone to another service, so it is disregarded if a success was close to
		// the timeout and too many calls time out. Tasks that returned at once may have
		// called no service, so they do not count here.
		if (this.successes.hasRemoteCallOvertaken(startedNanos, nowNanos)) {
			return (wasClose && this.credit < 0) ? TimeoutCause.SERVICE : TimeoutCause.TASK;
		}
		return wasClose ? TimeoutCause.SERVICE : TimeoutCause.UNKNOWN;
	}

}
