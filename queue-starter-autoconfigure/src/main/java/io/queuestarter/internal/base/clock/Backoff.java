package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.util.function.DoubleSupplier;

/**
 * Exponential backoff with jitter. The delay before attempt {@code n + 1} is at most
 * {@code initial * multiplier^(n - 1)}, capped at {@code max}. The jitter shortens it at
 * random, which spreads the retries of records that failed together.
 * <em>Thread-safe.</em>
 * <p>
 * Source: M. Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015.
 *
 * @param initial maximum delay after the first attempt; zero retries immediately
 * @param multiplier factor from one attempt to the next, at least 1
 * @param max maximum delay after any attempt
 * @param jitter largest share by which a delay is shortened, from 0 to 1
 * @param random random numbers, uniform from 0 to 1
 */
public record Backoff(Duration initial, double multiplier, Duration max, double jitter, DoubleSupplier random) {

	/** Creates a backoff without jitter, whose delay doubles with each failure. */
	public static Backoff doubling(Duration initial, Duration max) {
		return new Backoff(initial, 2, max, 0, () -> 0);
	}

	/** The bound to which the delays grow, or 0 if they do not grow. */
	public long maxNanos() {
		return (this.multiplier > 1 && !this.initial.isZero()) ? this.max.toNanos() : 0;
	}

	/** A random time from zero to {@code maxNanos}. */
	public Duration jitter(long maxNanos) {
		return Duration.ofNanos((long) (maxNanos * this.random.getAsDouble()));
	}

	/**
	 * Delay before the next attempt.
	 * @param failedAttempts number of failed attempts, from 1
	 * @return the delay, zero or more
	 */
	public Duration after(int failedAttempts) {
		double longest = Math.min((double) this.max.toNanos(),
				this.initial.toNanos() * Math.pow(this.multiplier, failedAttempts - 1));
		return Duration.ofNanos((long) (longest * (1 - this.jitter + this.jitter * this.random.getAsDouble())));
	}

}
