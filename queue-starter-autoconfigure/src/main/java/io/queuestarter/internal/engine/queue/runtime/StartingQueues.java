package io.queuestarter.internal.engine.queue.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tells whether the process is still starting its queues. One thread starts them in turn.
 * If the first ones worked off their backlog meanwhile, that thread would get ever less
 * processor time. <em>Thread-safe.</em>
 */
public final class StartingQueues {

	/**
	 * Starting a queue takes some milliseconds, so after this time no further one
	 * follows.
	 */
	private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(15);

	private final LongSupplier nanoTime;

	/** Volatile; when the last consumer was added. */
	private volatile long lastNanos;

	StartingQueues(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
	}

	/**
	 * Notes a new consumer. Returns the test of whether it should still wait before it
	 * joins its group.
	 */
	public BooleanSupplier addConsumer() {
		long added = this.nanoTime.getAsLong();
		this.lastNanos = added;
		return () -> {
			long now = this.nanoTime.getAsLong();
			return now - this.lastNanos < QUIET_NANOS && now - added < LONGEST_WAIT_NANOS;
		};
	}

}
