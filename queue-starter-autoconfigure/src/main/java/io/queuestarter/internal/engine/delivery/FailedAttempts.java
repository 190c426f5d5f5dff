package io.queuestarter.internal.engine.delivery;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.headers.RetryState;

/**
 * Failed attempts of one record. Written by the thread that ends an attempt, before the
 * delivery changes state; the thread that starts the next attempt sees all changes. Other
 * threads may read slightly older values.
 */
public final class FailedAttempts {

	/** Volatile; shown to operators. */
	private volatile @Nullable String lastError;

	/** Volatile; shown to operators. */
	private volatile @Nullable String decision;

	private long firstNanos;

	private int faults;

	private int outages;

	private int retries;

	private boolean hasTimedOut;

	/** Whether the last attempt does not count. */
	private boolean uncounted;

	/** Time of the first refusal by a busy service; valid if there was one. */
	private long busyNanos;

	/** Volatile; read by the consumer thread. */
	private volatile boolean refused;

	/** What was counted before the record was moved. */
	private final @Nullable RetryState stored;

	FailedAttempts(@Nullable RetryState stored) {
		this.stored = stored;
		this.faults = (stored != null) ? stored.faults() : 0;
		this.outages = (stored != null) ? stored.outages() : 0;
		this.retries = (stored != null) ? stored.retries() : 0;
	}

	/**
	 * What a copy of the record must carry.
	 * @param nowMillis current time
	 * @param workingNanos current time on the clock that {@link #add} was given
	 * @param dueMillis time of the next attempt
	 */
	public RetryState toStore(long nowMillis, long workingNanos, long dueMillis) {
		RetryState before = this.stored;
		long failingNanos = isCounted() ? workingNanos - this.firstNanos : 0;
		long since = (before != null && before.isCounted()) ? before.sinceMillis()
				: nowMillis - TimeUnit.NANOSECONDS.toMillis(failingNanos);
		return new RetryState(this.faults, this.outages, this.retries, since, dueMillis);
	}

	/**
	 * Milliseconds for which the record has been failing, according to its copy. The
	 * result is 0 if the record was moved without a counted failure, such as during a
	 * slow call.
	 * @param nowMillis current time
	 * @param copiedMillis timestamp of the copy, which counts if it has no
	 * {@link RetryState}
	 */
	public long storedAgeMillis(long nowMillis, long copiedMillis) {
		if (this.stored == null) {
			return nowMillis - Math.max(0, copiedMillis);
		}
		return this.stored.isCounted() ? nowMillis - this.stored.sinceMillis() : 0;
	}

	/**
	 * Adds a failure.
	 * @param error the failure
	 * @param nowNanos the time on any monotonic clock, always the same one
	 */
	public void add(Throwable error, long nowNanos) {
		if (isEmpty()) {
			this.firstNanos = nowNanos;
		}
		this.lastError = Errors.describe(error);
	}

	/** Counts a failure against the record's retry limit. */
	public void count(boolean isOutage) {
		this.outages += isOutage ? 1 : 0;
		this.faults += isOutage ? 0 : 1;
	}

	public int faults() {
		return this.faults;
	}

	public int outages() {
		return this.outages;
	}

	/**
	 * Notes why the record is retried or dead-lettered; null if an error handler has
	 * decided.
	 */
	public void decided(@Nullable String reason) {
		this.decision = reason;
	}

	@Nullable String decision() {
		return this.decision;
	}

	/**
	 * Notes whether the last failure was a timeout.
	 * @param isTimeout whether it was
	 */
	public void timedOut(boolean isTimeout) {
		this.hasTimedOut = isTimeout;
	}

	/**
	 * Whether the last failure was a timeout.
	 * @return {@code true} if the next attempt may hold its slot for as long
	 */
	public boolean hasTimedOut() {
		return this.hasTimedOut;
	}

	/** Counts a retry that a gRPC service has caused. */
	public void countRetry() {
		this.retries++;
	}

	/**
	 * Attempts for which a gRPC service has asked for a retry, or took too long. Other
	 * failures are not included, so a service that gives up after some retries loses
	 * nothing in an outage.
	 * @return the number
	 */
	public int retries() {
		return this.retries;
	}

	/**
	 * Excludes the last attempt from the count. The next attempt gets the same number.
	 */
	public void countNothing() {
		this.uncounted = true;
	}

	/** Time since the record was first refused, or 0 if it never was. */
	public long refusedNanos(long nowNanos) {
		return this.refused ? nowNanos - this.busyNanos : 0;
	}

	/**
	 * A busy service, or a bounded resource of the application, has refused the record.
	 */
	public void refused(long nowNanos) {
		this.busyNanos = this.refused ? this.busyNanos : nowNanos;
		this.refused = true;
	}

	/**
	 * Whether nothing but refusals speaks against the record.
	 * @return {@code false} once a failure was counted
	 */
	public boolean isOnlyRefused() {
		return this.refused && !isCounted();
	}

	/** Returns whether the next attempt keeps the last number, and resets the flag. */
	boolean takeUncounted() {
		boolean taken = this.uncounted;
		this.uncounted = false;
		return taken;
	}

	/**
	 * Whether a failure was counted.
	 * @return {@code false} also if the queue was paused during all failures
	 */
	public boolean isCounted() {
		return this.faults + this.outages > 0;
	}

	/**
	 * Whether a failure was counted as an outage.
	 * @return {@code true} also if that was before a move
	 */
	public boolean hasOutage() {
		return this.outages > 0;
	}

	/**
	 * Whether the record has no failure in this queue yet.
	 * @return {@code true} before the first failure
	 */
	public boolean isEmpty() {
		return this.lastError == null;
	}

	/**
	 * Time of the first failure.
	 * @return the nanoseconds, as passed to {@link #add}
	 */
	public long firstNanos() {
		return this.firstNanos;
	}

	/**
	 * Failure of the last attempt.
	 * @return exception class and location, or {@code null} if no attempt failed
	 */
	public @Nullable String lastError() {
		return this.lastError;
	}

}
