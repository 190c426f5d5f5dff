package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;

/**
 * Clock of the queue; tests replace it. <em>Thread-safe.</em>
 */
public interface TimeSource {

	/**
	 * The system's clocks.
	 */
	TimeSource SYSTEM = new TimeSource() {

		@Override
		public long nanoTime() {
			return System.nanoTime();
		}

		@Override
		public Instant now() {
			return Instant.now();
		}

		@Override
		public void sleep(Duration duration) {
			long end = nanoTime() + duration.toNanos();
			while (end - nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
				LockSupport.parkNanos(end - nanoTime());
			}
		}

	};

	/**
	 * Monotonic time in nanoseconds since an arbitrary origin.
	 * @return the nanoseconds
	 */
	long nanoTime();

	/**
	 * Time of day.
	 * @return the instant
	 */
	Instant now();

	/**
	 * How far the time of day is ahead of the brokers' clock.
	 * @return the difference; zero if it is small or unknown
	 */
	default Duration skew() {
		return Duration.ZERO;
	}

	/**
	 * Time of day on the brokers, as far as it is known. Use it for times that one
	 * instance stores and another compares.
	 * @return the instant
	 */
	default Instant brokerNow() {
		return now().minus(skew());
	}

	/**
	 * Waits until a time has passed or the thread is interrupted, and keeps the interrupt
	 * flag. The default implementation is for the manual clocks of tests, and returns at
	 * once.
	 * @param duration the time
	 */
	default void sleep(Duration duration) {
	}

}
