package io.queuestarter.outage;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * The share of new records that time out. If it is high, the service behind some records
 * hangs, although others succeed. <em>Thread-safe.</em>
 */
public final class TimeoutShare {

	/** Between one in a hundred, which are bad records, and one in twenty. */
	private static final double HIGH = 0.025;

	private static final int LEAST = 5;

	private static final int MOST = 200;

	/**
	 * A timeout counts for this many times its duration, so that its retry ends before.
	 */
	private static final double MEMORY = 1.5;

	private final LongAdder successes = new LongAdder();

	@GuardedBy("this")
	private final Deque<Timeout> recent = new ArrayDeque<>();

	/** Volatile, so that a queue without timeouts counts nothing and needs no lock. */
	private volatile boolean hasRecent;

	@GuardedBy("this")
	private @Nullable Instant since;

	void succeeded() {
		if (this.hasRecent) {
			this.successes.increment();
		}
	}

	/**
	 * Notes that the first attempt of a record has timed out.
	 * @param startedNanos start of the attempt
	 * @param nowNanos the time
	 */
	public synchronized void timedOut(long startedNanos, long nowNanos) {
		forgetOld(nowNanos);
		this.recent.add(new Timeout(startedNanos, nowNanos, this.successes.sum(), countedSuccesses()));
		this.hasRecent = true;
		if (this.recent.size() > MOST) {
			this.recent.remove();
		}
	}

	/**
	 * Since when the share is high.
	 * @param nowNanos the time
	 * @return {@code null} if it is low
	 */
	public @Nullable Instant highSince(long nowNanos) {
		return this.hasRecent ? update(nowNanos) : null;
	}

	private synchronized @Nullable Instant update(long nowNanos) {
		forgetOld(nowNanos);
		int count = this.recent.size();
		this.hasRecent = count > 0;
		boolean isHigh = count >= LEAST && count >= HIGH * (count + recentSuccesses(nowNanos));
		this.since = isHigh ? Objects.requireNonNullElseGet(this.since, Instant::now) : null;
		return this.since;
	}

	@GuardedBy("this")
	private void forgetOld(long nowNanos) {
		this.recent.removeIf((timeout) -> timeout.age(nowNanos) > 1);
	}

	/** Those since the oldest timeout. */
	@GuardedBy("this")
	private long countedSuccesses() {
		return this.recent.isEmpty() ? 0 : this.successes.sum() - this.recent.element().successes();
	}

	/** Adds an estimate for the time before the oldest timeout. */
	@GuardedBy("this")
	private double recentSuccesses(long nowNanos) {
		Timeout oldest = this.recent.element();
		double covered = (this.recent.size() < MOST) ? oldest.age(nowNanos) : 1;
		// If traffic ends, its timeouts still follow.
		return Math.max((countedSuccesses() + 1) / covered, (double) oldest.countedSuccesses());
	}

	/**
	 * Whether the share is high, also for records that were started after a time. So a
	 * burst of bad records does not excuse itself.
	 * @param startedNanos that time
	 * @param nowNanos the time
	 * @return whether a timeout says nothing about its record
	 */
	public synchronized boolean isHighAfter(long startedNanos, long nowNanos) {
		return update(nowNanos) != null && this.recent.getLast().startedNanos() - startedNanos > 0;
	}

	private record Timeout(long startedNanos, long endedNanos, long successes, long countedSuccesses) {

		/** From 0 at its end to 1 when it no longer counts. */
		double age(long nowNanos) {
			return Math.max(1, nowNanos - this.endedNanos)
					/ (MEMORY * Math.max(1, this.endedNanos - this.startedNanos));
		}

	}

}
