package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

/**
 * Tracks the writes to one topic that the producer has neither acknowledged nor failed.
 * After 15 seconds they are overdue, and the topic counts as failing. If they then make
 * no progress for a minute although the cluster works, the producer counts as stuck.
 * <em>Only for the thread that writes the copies</em>, except where a method says
 * otherwise.
 */
/*
 * The broker may already have stored such a write. The producer repeats it without a
 * duplicate, whereas a new write by the queue would create one. So the queue waits for as
 * long as the cluster has an outage. Only a stuck producer is replaced, which fails its
 * writes.
 */
final class UnansweredWrites {

	/** Time between two calls of {@link #refresh}. */
	static final Duration INTERVAL = Duration.ofSeconds(1);

	/** After this time, the topic counts as failing. */
	static final Duration OVERDUE = Duration.ofSeconds(15);

	/**
	 * After this time, the producer counts as stuck. It is longer than a producer needs
	 * to connect again after an outage.
	 */
	static final Duration STUCK_AFTER = Duration.ofMinutes(1);

	private static final long OUTAGE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** The writes of each interval, the oldest first. */
	private final Deque<Period> periods = new ArrayDeque<>();

	/** Volatile; the oldest period if it was overdue at the last refresh. */
	private volatile @Nullable Period overdue;

	/**
	 * The last time at which the writes became overdue or made progress, or the cluster
	 * had an outage.
	 */
	private long stuckSinceNanos;

	private long outageCheckedNanos;

	boolean isEmpty() {
		return this.periods.isEmpty();
	}

	/**
	 * Notes a write. The returned action must run once, on any thread, when the write is
	 * answered.
	 */
	Runnable add(long nowNanos) {
		if (isEmpty() || nowNanos - this.periods.getLast().startNanos() >= INTERVAL.toNanos()) {
			this.periods.add(new Period(nowNanos, new AtomicInteger()));
		}
		AtomicInteger open = this.periods.getLast().open();
		open.incrementAndGet();
		return open::decrementAndGet;
	}

	/** Forgets answered writes. Returns whether the others have just become overdue. */
	boolean refresh(long nowNanos) {
		boolean wasOverdue = isOverdue();
		boolean hasProgressed = !isEmpty() && this.periods.getFirst().open().get() == 0;
		this.periods.removeIf((period) -> period.open().get() == 0);
		Period oldest = this.periods.peekFirst();
		this.overdue = (oldest != null && nowNanos - oldest.startNanos() >= OVERDUE.toNanos()) ? oldest : null;
		if (!wasOverdue || hasProgressed) {
			this.stuckSinceNanos = nowNanos;
			this.outageCheckedNanos = nowNanos - OUTAGE_CHECK_NANOS;
		}
		return isOverdue() && !wasOverdue;
	}

	/** Whether writes were overdue at the last refresh. */
	boolean isOverdue() {
		return this.overdue != null;
	}

	/** Whether the oldest overdue writes are still unanswered. Any thread. */
	boolean isStillOverdue() {
		Period oldest = this.overdue;
		return oldest != null && oldest.open().get() > 0;
	}

	/**
	 * Whether the producer should be replaced.
	 * @param hasOutage asks the cluster; called every ten seconds while writes are
	 * overdue
	 */
	boolean isProducerStuck(BooleanSupplier hasOutage, long nowNanos) {
		if (!isOverdue() || nowNanos - this.outageCheckedNanos < OUTAGE_CHECK_NANOS) {
			return false;
		}
		this.outageCheckedNanos = nowNanos;
		if (hasOutage.getAsBoolean()) {
			this.stuckSinceNanos = nowNanos;
		}
		return nowNanos - this.stuckSinceNanos >= STUCK_AFTER.toNanos();
	}

	private record Period(long startNanos, AtomicInteger open) {
	}

}
