package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;

/**
 * Delays the first poll of consumers while the process is still starting its queues, for
 * at most 15 seconds. One thread starts the queues in turn. If the first queues processed
 * their backlog meanwhile, that thread would get ever less processor time. For the same
 * reason, checks that no record waits for come after the first records.
 * <em>Thread-safe.</em>
 */
public final class StartingQueues {

	/**
	 * If no consumer was added for this long, all queues count as started, because
	 * starting a queue takes only milliseconds.
	 */
	private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(15);

	/** The processor time that a queue takes from its start to its first records. */
	private static final long NANOS_PER_QUEUE = TimeUnit.MILLISECONDS.toNanos(50);

	private final LongSupplier nanoTime;

	/** When the first consumer was added, or null before that. */
	private final AtomicReference<@Nullable Long> firstNanos = new AtomicReference<>();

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
		this.firstNanos.compareAndSet(null, added);
		return () -> {
			long now = this.nanoTime.getAsLong();
			return now - this.lastNanos < QUIET_NANOS && now - added < LONGEST_WAIT_NANOS;
		};
	}

	/** Is zero for a single queue, and from 15 seconds after the first consumer. */
	Duration untilFirstRecords(int queues) {
		Long first = this.firstNanos.get();
		long now = this.nanoTime.getAsLong();
		if (first == null) {
			return Duration.ZERO;
		}
		return Duration.ofNanos(Math.max(0,
				Math.min(this.lastNanos + (queues - 1) * NANOS_PER_QUEUE - now, first + LONGEST_WAIT_NANOS - now)));
	}

}
