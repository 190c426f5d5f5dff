package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.util.function.DoubleSupplier;
import java.util.function.IntFunction;

/**
 * Exponential backoff with jitter. The delay before attempt {@code n + 1} is at most
 * {@code initial * multiplier^(n - 1)}, capped at {@code max}. The jitter shortens it at
 * random, which spreads the retries of records that failed together.
 * <em>Thread-safe.</em>
 * <p>
 * Source: M. Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015.
 */
public final class Backoff {

	/** Gives the delay for a number of failed attempts. */
	private final IntFunction<Duration> delays;

	private final long maxNanos;

	private final DoubleSupplier random;

	/**
	 * Creates a backoff.
	 * @param initial maximum delay after the first attempt; zero retries immediately
	 * @param multiplier factor from one attempt to the next, at least 1
	 * @param max maximum delay after any attempt
	 * @param jitter largest share by which a delay is shortened, from 0 to 1
	 * @param random random numbers, uniform from 0 to 1
	 */
	public Backoff(Duration initial, double multiplier, Duration max, double jitter, DoubleSupplier random) {
		this.delays = (failed) -> Duration
			.ofNanos((long) (Math.min((double) max.toNanos(), initial.toNanos() * Math.pow(multiplier, failed - 1))
					* (1 - jitter + jitter * random.getAsDouble())));
		this.maxNanos = (multiplier > 1 && !initial.isZero()) ? max.toNanos() : 0;
		this.random = random;
	}

	/** Creates a backoff without jitter, whose delay doubles with each failure. */
	public static Backoff doubling(Duration initial, Duration max) {
		return new Backoff(initial, 2, max, 0, () -> 0);
	}

	/** The bound to which the delays grow, or 0 if they do not grow. */
	public long maxNanos() {
		return this.maxNanos;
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
		return this.delays.apply(failedAttempts);
	}

}
