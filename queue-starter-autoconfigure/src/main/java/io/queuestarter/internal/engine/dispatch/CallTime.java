package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * The average time for which the handler calls of a scope occupy a slot. The queue
 * compares these times to find slow scopes that delay quick ones.
 *
 * @param recentNanos average over the last seconds; at most two seconds
 * @param usualNanos average over the last half minute, in which a brief slowdown hardly
 * shows; at most 30 seconds
 */
public record CallTime(double recentNanos, double usualNanos) {

	/** The call time of a scope that has not run a task yet. */
	public static final CallTime NONE = new CallTime(0, 0);

	/**
	 * Calls count as quicker if the other calls take more than this many times as long.
	 */
	private static final int FACTOR = 4;

	/** Shorter calls never count as slow, because their differences are mostly noise. */
	private static final long MIN_SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/**
	 * Whether these calls are much quicker than the other calls, such as 20 ms against
	 * 100 ms.
	 * @return {@code true} if they are quicker now, or are usually quicker and not much
	 * slower now
	 */
	public boolean isQuickerThan(CallTime other) {
		return isQuicker(this.recentNanos, other.recentNanos)
				|| (isQuicker(this.usualNanos, other.usualNanos) && !isQuicker(other.recentNanos, this.recentNanos));
	}

	private static boolean isQuicker(double nanos, double otherNanos) {
		return otherNanos >= MIN_SLOW_NANOS && nanos * FACTOR < otherNanos;
	}

}
