package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * The processor time of the latest calls of a lane. <em>Thread-safe</em>; a race may lose
 * a call.
 */
final class CallCosts {

	private static final int SIZE = 16;

	/**
	 * This many of the most costly calls count as free, because they may be exceptions.
	 */
	private static final int IGNORED = 2;

	private final AtomicLongArray nanos = new AtomicLongArray(SIZE);

	private final AtomicLong count = new AtomicLong();

	/**
	 * Volatile; from this count on, all entries are zero, and free calls write nothing.
	 */
	private volatile long allZeroAt = SIZE;

	/** Volatile; staleness is fine. */
	private volatile long waitNanos;

	void add(long costNanos, long waitedNanos) {
		if (costNanos > 0) {
			this.allZeroAt = this.count.get() + 1 + SIZE;
			this.waitNanos = Math.max(waitedNanos, this.waitNanos / 2);
		}
		if (this.count.get() < this.allZeroAt) {
			this.nanos.set((int) (this.count.getAndIncrement() % SIZE), costNanos);
		}
	}

	/** Whether enough calls have returned for an estimate. */
	boolean isKnown() {
		return this.count.get() >= SIZE;
	}

	/** A low estimate of the mean: seven eighths of it, if all calls cost the same. */
	long lowMeanNanos() {
		long[] sorted = sorted();
		return Arrays.stream(sorted, 0, Math.max(0, sorted.length - IGNORED)).sum() / Math.max(1, sorted.length);
	}

	long medianNanos() {
		long[] sorted = sorted();
		return (sorted.length > 0) ? sorted[(sorted.length - 1) / 2] : 0;
	}

	/** How long the latest calls that used a processor have also waited. */
	long waitNanos() {
		return this.waitNanos;
	}

	private long[] sorted() {
		return IntStream.range(0, (int) Math.min(SIZE, this.count.get())).mapToLong(this.nanos::get).sorted().toArray();
	}

}
