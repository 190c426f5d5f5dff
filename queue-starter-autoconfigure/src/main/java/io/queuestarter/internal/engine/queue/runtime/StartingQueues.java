package io.queuestarter.internal.engine.queue.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Delays the first poll of consumers while the process is still starting its queues, for
 * at most 15 seconds. One thread starts the queues in turn. If the first queues processed
 * their backlog meanwhile, that thread would get ever less processor time.
 * <em>Thread-safe.</em>
 */
public final class StartingQueues {

	/**
	 * If no consumer was added for this long, all queues count as started, because
	 * starting a queue takes only milliseconds.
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
	 * Notes a new consumer. Returns a condition that is true while the consumer should
	 * wait before it joins its group.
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
