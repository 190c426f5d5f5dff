package io.queuestarter.internal.control.browse;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * End of a timeout. Immutable.
 */
public final class Deadline {

	private final LongSupplier nanoTime;

	private final long end;

	public Deadline(Duration time, LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
		this.end = nanoTime.getAsLong() + time.toNanos();
	}

	/** Remaining time; never negative. */
	public Duration remaining() {
		return Duration.ofNanos(Math.max(0, this.end - this.nanoTime.getAsLong()));
	}

	public boolean isOver() {
		return remaining().isZero();
	}

	/**
	 * Waits for a permit. Returns false if the time is over first.
	 */
	boolean acquire(Semaphore permits) {
		try {
			return permits.tryAcquire(remaining().toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new BrowseException("Interrupted while waiting for other searches", ex);
		}
	}

	/** The earlier of this deadline and one that ends after a given time. */
	Deadline within(Duration time) {
		Duration left = remaining();
		return new Deadline((left.compareTo(time) < 0) ? left : time, this.nanoTime);
	}

}
