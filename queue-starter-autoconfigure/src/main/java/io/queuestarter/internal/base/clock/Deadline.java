package io.queuestarter.internal.base.clock;

import java.time.Duration;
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

	/** The earlier of this deadline and one that ends after a given time. */
	public Deadline within(Duration time) {
		Duration left = remaining();
		return new Deadline((left.compareTo(time) < 0) ? left : time, this.nanoTime);
	}

}
