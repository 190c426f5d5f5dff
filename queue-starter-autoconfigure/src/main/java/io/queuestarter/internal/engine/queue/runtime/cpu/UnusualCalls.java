package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.concurrent.TimeUnit;

/**
 * How many unusually long calls of a lane do not count against its processors, so that
 * they stop no others. That is two at first. Whenever such calls have held back all
 * records for a while, it rises so far that one more call can begin.
 * <em>Thread-safe</em>, if only one thread follows the samples.
 */
/*
 * The next call may be long, too, and long calls slow each other down until they time
 * out. So the wait doubles with each step, from a second to a third of the timeout.
 */
final class UnusualCalls {

	private static final int ALWAYS_UNCOUNTED = 2;

	private static final long FIRST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Volatile; whether a call has begun since the last sample. */
	private volatile boolean hasBegun;

	private int most = ALWAYS_UNCOUNTED;

	/** For how long calls were held back, and none has begun. */
	private long stalledNanos;

	private long waitNanos = FIRST_WAIT_NANOS;

	void callBegins() {
		if (!this.hasBegun) {
			this.hasBegun = true;
		}
	}

	/** Follows a sample, and returns the number of its calls that do not count. */
	int uncounted(LaneSample sample, int share, boolean isHolding, long nanos) {
		this.stalledNanos = (isHolding && !this.hasBegun) ? this.stalledNanos + nanos : 0;
		this.hasBegun = false;
		if (sample.unusual <= ALWAYS_UNCOUNTED) {
			this.most = ALWAYS_UNCOUNTED;
			this.waitNanos = FIRST_WAIT_NANOS;
		}
		int needed = Math.min(sample.unusual, sample.computing - sample.overdue - share + 1);
		if (needed > this.most && this.stalledNanos >= this.waitNanos) {
			this.most = needed;
			this.waitNanos = Math.max(FIRST_WAIT_NANOS, Math.min(2 * this.waitNanos, sample.timeoutNanos / 3));
		}
		this.most = Math.max(ALWAYS_UNCOUNTED, Math.min(this.most, sample.unusual));
		return Math.min(this.most, sample.unusual);
	}

}
