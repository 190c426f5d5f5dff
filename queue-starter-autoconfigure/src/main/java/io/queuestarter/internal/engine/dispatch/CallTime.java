package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * Time for which the tasks of a tenant or lane keep their slot.
 *
 * @param recentNanos over the last seconds; at most two seconds
 * @param usualNanos over the last half minute, so that a hiccup hardly shows; at most
 * that long
 */
public record CallTime(double recentNanos, double usualNanos) {

	/** Of somebody without a task so far. */
	public static final CallTime NONE = new CallTime(0, 0);

	/** Calls are quick beside others that take this many times as long. */
	private static final int FACTOR = 4;

	/** Differences among shorter calls are mostly noise. */
	private static final long LEAST_SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/**
	 * Whether these calls are much quicker than others.
	 * @param other the others
	 * @return {@code true} if they are now, or usually are and are not much slower now
	 */
	public boolean isQuickerThan(CallTime other) {
		return isQuicker(this.recentNanos, other.recentNanos)
				|| (isQuicker(this.usualNanos, other.usualNanos) && !isQuicker(other.recentNanos, this.recentNanos));
	}

	private static boolean isQuicker(double nanos, double otherNanos) {
		return otherNanos >= LEAST_SLOW_NANOS && nanos * FACTOR < otherNanos;
	}

}
