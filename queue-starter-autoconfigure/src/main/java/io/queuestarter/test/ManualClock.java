package io.queuestarter.test;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * A clock that moves only when a test calls {@link #advance}, so that delays and timeouts
 * need no real time. The interface {@code TimeSource} is internal. <em>Thread-safe.</em>
 */
public final class ManualClock implements TimeSource {

	private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

	private final AtomicLong nanos = new AtomicLong();

	private final Instant start;

	/**
	 * Creates a clock that starts at a fixed time.
	 */
	public ManualClock() {
		this(START);
	}

	ManualClock(Instant start) {
		this.start = start;
	}

	/**
	 * Moves the clock.
	 * @param duration how far to move it
	 */
	public void advance(Duration duration) {
		this.nanos.addAndGet(duration.toNanos());
	}

	@Override
	public long nanoTime() {
		return this.nanos.get();
	}

	@Override
	public Instant now() {
		return this.start.plusNanos(this.nanos.get());
	}

}
