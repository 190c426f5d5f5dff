package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The time of one {@link Attempt}: its start and its deadline. That time stops while the
 * handler waits for a permit of a connection pool. <em>Thread-safe.</em>
 */
public final class AttemptClock {

	final TimeSource time;

	private final long openedNanos;

	private final long timeoutNanos;

	/** Volatile; what the handler has added to the timeout. It only grows. */
	private volatile long extensionNanos;

	/**
	 * Volatile; null until the attempt first waits for a permit. Written by the worker.
	 */
	private volatile @Nullable PermitWaits waits;

	/** Set by the worker before the handler is called. */
	private Duration maxTimeout = Duration.ZERO;

	/** Volatile; written by the worker. */
	private volatile boolean holdsPermit;

	/** Volatile; set once, by the worker. */
	private volatile @Nullable Long firstPermitNanos;

	AttemptClock(TimeSource time, long timeoutNanos) {
		this.time = time;
		this.openedNanos = time.nanoTime();
		this.timeoutNanos = timeoutNanos;
	}

	/** When the attempt got its slot, in {@link TimeSource#nanoTime()}. */
	public long openedNanos() {
		return this.openedNanos;
	}

	/**
	 * The start from which durations are measured. It moves forward after each wait for a
	 * permit, because that wait says nothing about the record or its service.
	 */
	public long startedNanos() {
		PermitWaits known = this.waits;
		return this.openedNanos + ((known != null) ? known.totalNanos : 0);
	}

	/** How long the attempt has run, without its waits for permits. */
	public long elapsedNanos(long nowNanos) {
		PermitWaits known = this.waits;
		if (known == null) {
			return nowNanos - this.openedNanos;
		}
		return (known.isWaiting ? known.sinceNanos : nowNanos) - this.openedNanos - known.totalNanos;
	}

	/**
	 * Stops the attempt's time while it waits for a permit of a connection pool. Worker
	 * thread only.
	 */
	public void beginPermitWait(long nowNanos) {
		this.waits = new PermitWaits(startedNanos() - this.openedNanos, true, nowNanos);
	}

	public void endPermitWait(long nowNanos) {
		this.waits = new PermitWaits(nowNanos - this.openedNanos - elapsedNanos(nowNanos), false, nowNanos);
	}

	public boolean isWaitingForPermit() {
		PermitWaits known = this.waits;
		return known != null && known.isWaiting;
	}

	/** Whether the handler holds a permit of a connection pool. */
	public boolean holdsPermit() {
		return this.holdsPermit;
	}

	public void setHoldsPermit(boolean holdsPermit) {
		this.holdsPermit = holdsPermit;
		if (holdsPermit && this.firstPermitNanos == null) {
			this.firstPermitNanos = this.time.nanoTime();
		}
	}

	/** When the handler got its first permit, or null if it has had none. */
	public @Nullable Long firstPermitNanos() {
		return this.firstPermitNanos;
	}

	/** Time until the deadline; negative once that has passed. */
	public long nanosLeft(long nowNanos) {
		return this.timeoutNanos + this.extensionNanos - elapsedNanos(nowNanos);
	}

	/**
	 * Sets the limit of {@link #extend}. Worker thread only, before the handler is
	 * called.
	 * @param maxTimeout maximum duration of the attempt
	 */
	public void setMaxTimeout(Duration maxTimeout) {
		this.maxTimeout = maxTimeout;
	}

	/** Whether both the deadline and {@code max-timeout} have passed. */
	boolean isOverMaximum(long nowNanos) {
		return nanosLeft(nowNanos) <= 0 && elapsedNanos(nowNanos) >= this.maxTimeout.toNanos();
	}

	/**
	 * Moves the deadline to {@code nanos} from now, but never backwards, and at most to
	 * {@code max-timeout} after the start. An overdue attempt is not extended.
	 * @return whether the attempt now has at least the requested time
	 */
	synchronized boolean extend(long nanos) {
		long elapsed = elapsedNanos(this.time.nanoTime());
		long left = this.timeoutNanos + this.extensionNanos - elapsed;
		if (left <= 0) {
			return false;
		}
		long granted = Math.max(left, Math.min(nanos, this.maxTimeout.toNanos() - elapsed));
		this.extensionNanos = elapsed + granted - this.timeoutNanos;
		return granted >= nanos;
	}

	/**
	 * Whether at least half of the time from the start to the deadline has passed. Only
	 * then may a running record be cancelled for blocking its partition.
	 */
	public boolean isHalfOver(long nowNanos) {
		return elapsedNanos(nowNanos) >= (this.timeoutNanos + this.extensionNanos) / 2;
	}

	/**
	 * The waits of a task for permits.
	 *
	 * @param totalNanos duration of those that have ended
	 * @param sinceNanos when the last one began or ended
	 */
	private record PermitWaits(long totalNanos, boolean isWaiting, long sinceNanos) {
	}

}
