package io.queuestarter.internal.engine.delivery;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.headers.RetryState;

/**
 * The failed attempts of one record, from which the queue decides whether to retry or
 * dead-letter it. A failure that counts against the retry limits is either an outage (a
 * dependency of the handler seems to be down) or a fault (any other failure). A refusal
 * by a busy service is tracked separately. If the record was moved to a side or schedule
 * topic, the counts continue from the headers of its copy.
 * <p>
 * The thread that ends an attempt writes the values before the delivery changes state, so
 * the thread that starts the next attempt sees all changes. Other threads may read
 * slightly older values.
 */
public final class FailedAttempts {

	/** Those of a record without a failure. It must not be changed. */
	static final FailedAttempts NONE = new FailedAttempts(null);

	/** Volatile; shown to operators. */
	private volatile @Nullable String lastError;

	/** Volatile; shown to operators. */
	private volatile @Nullable String decision;

	/** Volatile; shown to operators who may see payloads. */
	private volatile @Nullable ErrorMessage lastMessage;

	/** Volatile; start of the first attempt that has failed here. */
	private volatile long firstStartNanos;

	/** Volatile; end of the last attempt that has failed here, or null. */
	private volatile @Nullable Long lastEndNanos;

	private long firstNanos;

	/** Time of the first call of {@link #nanosSinceFirstFault}, or null. */
	private @Nullable Long firstFaultNanos;

	private int faults;

	private int outages;

	private int retries;

	/**
	 * Volatile; whether a failure has looked like an outage, even one that is not
	 * counted.
	 */
	private volatile boolean hasMetOutage;

	private boolean hasTimedOut;

	private boolean wasThrottled;

	/** Volatile; read when a trial is chosen. */
	private volatile boolean isHeld;

	/** Whether the last attempt does not count. */
	private boolean uncounted;

	/** Volatile; time of the first refusal by a busy service, or null. */
	private volatile @Nullable Long firstRefusalNanos;

	/** Volatile; since when its next attempt has been due and queued, or null. */
	private volatile @Nullable Long queuedNanos;

	/** Time that it has waited for a hold of its tenant, since its copy was written. */
	private long heldNanos;

	private final BatchMembership membership = new BatchMembership();

	/** What was counted before the record was moved. */
	private final @Nullable RetryState stored;

	FailedAttempts(@Nullable RetryState stored) {
		this.stored = stored;
		this.faults = (stored != null) ? stored.faults() : 0;
		this.outages = (stored != null) ? stored.outages() : 0;
		this.retries = (stored != null) ? stored.retries() : 0;
	}

	/**
	 * Creates the retry state that a copy of the record must carry in its headers.
	 * @param workingNanos current time on the clock that {@link #add} was given
	 * @param dueMillis time of the next attempt
	 */
	public RetryState toRetryState(long nowMillis, long workingNanos, long dueMillis) {
		RetryState before = this.stored;
		long failingNanos = isCounted() ? workingNanos - this.firstNanos : 0;
		long since = (before != null && before.isCounted()) ? before.sinceMillis() + heldMillis()
				: nowMillis - TimeUnit.NANOSECONDS.toMillis(failingNanos);
		return new RetryState(this.faults, this.outages, this.retries, since, dueMillis);
	}

	/**
	 * Milliseconds for which the record has been failing, according to its copy. The
	 * result is 0 if the record was moved without a counted failure, such as during a
	 * slow call.
	 * @param copiedMillis timestamp of the copy, which is used if the copy has no
	 * {@link RetryState}
	 */
	public long storedAgeMillis(long nowMillis, long copiedMillis) {
		if (this.stored == null) {
			return nowMillis - Math.max(0, copiedMillis);
		}
		return this.stored.isCounted() ? nowMillis - this.stored.sinceMillis() - heldMillis() : 0;
	}

	private long heldMillis() {
		return TimeUnit.NANOSECONDS.toMillis(this.heldNanos);
	}

	/** Notes that the record waits for a slot, unless it did so already. */
	public void queued(long nowNanos) {
		this.queuedNanos = Objects.requireNonNullElse(this.queuedNanos, nowNanos);
	}

	/**
	 * Ends the wait for a slot.
	 * @param isExcluded whether that time does not count as time of failing
	 * @param copyWaitNanos for how long the record was due, if it is a copy that has not
	 * run here
	 */
	void endWait(boolean isExcluded, long endNanos, long copyWaitNanos) {
		Long since = this.queuedNanos;
		this.queuedNanos = null;
		long waited = (since != null) ? endNanos - since : isEmpty() ? copyWaitNanos - this.heldNanos : 0;
		if (isExcluded && waited > 0) {
			this.heldNanos += waited;
			this.firstNanos += waited;
			this.firstFaultNanos = (this.firstFaultNanos != null) ? this.firstFaultNanos + waited : null;
		}
	}

	/**
	 * Notes the error of a failed attempt, without counting it against the retry limits.
	 * @param nowNanos the time on a monotonic clock, which must be the same in all calls
	 * @param startNanos start of the attempt, on the clock that never stops
	 */
	public void add(Throwable error, long nowNanos, long startNanos) {
		if (isEmpty()) {
			this.firstNanos = nowNanos;
			this.firstStartNanos = startNanos;
		}
		this.lastMessage = ErrorMessage.of(error);
		this.lastError = Errors.describe(error);
	}

	/** The message of the last failure, or null. */
	public @Nullable ErrorMessage lastMessage() {
		return this.lastMessage;
	}

	/** Frees the memory of the message, because the record's content is dropped. */
	void forgetMessage() {
		this.lastMessage = null;
	}

	/** Start of the first attempt that has failed here; valid unless it is empty. */
	public long firstStartNanos() {
		return this.firstStartNanos;
	}

	/** Notes when a failed attempt has ended, also if its whole batch has failed. */
	public void ended(long nowNanos) {
		this.lastEndNanos = nowNanos;
	}

	/** End of the last attempt that has failed here, or null. */
	public @Nullable Long lastFailedNanos() {
		return this.lastEndNanos;
	}

	/** Counts a failure against the record's retry limit. */
	public void count(boolean isOutage) {
		this.outages += isOutage ? 1 : 0;
		this.faults += isOutage ? 0 : 1;
	}

	/**
	 * Notes an ordinary exception, and returns the time since the first.
	 * @param nowNanos the time on a clock that keeps running in an outage pause
	 */
	public long nanosSinceFirstFault(long nowNanos) {
		long first = Objects.requireNonNullElse(this.firstFaultNanos, nowNanos);
		this.firstFaultNanos = first;
		return nowNanos - first;
	}

	/** Whether {@link #nanosSinceFirstFault} has noted an exception. */
	public boolean hasFault() {
		return this.firstFaultNanos != null;
	}

	/** Notes whether the record has failed so often that it may hold its key for days. */
	public void held(boolean isHeldNow) {
		this.isHeld = isHeldNow;
	}

	public BatchMembership membership() {
		return this.membership;
	}

	/** Whether its retries must give way to the records of other keys. */
	public boolean isHeld() {
		return this.isHeld;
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

	/** Why the record was retried or dead-lettered after its last failure, or null. */
	public @Nullable String lastDecision() {
		return this.decision;
	}

	/** Notes whether the last failure was a timeout. */
	public void timedOut(boolean isTimeout) {
		this.hasTimedOut = isTimeout;
	}

	/**
	 * Whether the last failure was a timeout. The next attempt may then hold its slot for
	 * a whole timeout, too.
	 */
	public boolean hasTimedOut() {
		return this.hasTimedOut;
	}

	/** Notes that a client has reported throttling, such as HTTP 429. */
	public void throttled() {
		this.wasThrottled = true;
	}

	public boolean wasThrottled() {
		return this.wasThrottled;
	}

	/** Counts a retry that a gRPC service has caused. */
	public void countRetry() {
		this.retries++;
	}

	/**
	 * Number of attempts for which the gRPC service of a push queue has asked for a
	 * retry, or took too long. Other failures are not included, so that a service that
	 * discards a record after some retries loses no records in an outage.
	 */
	public int retries() {
		return this.retries;
	}

	/**
	 * Excludes the last attempt from the count. The next attempt gets the same number.
	 */
	public void excludeLastAttempt() {
		this.uncounted = true;
	}

	public boolean wasRefused() {
		return this.firstRefusalNanos != null;
	}

	/** Time since the record was first refused, or 0 if it never was. */
	public long nanosSinceFirstRefusal(long nowNanos) {
		return nowNanos - Objects.requireNonNullElse(this.firstRefusalNanos, nowNanos);
	}

	/**
	 * Notes that a busy service, or a bounded resource of the application, has refused
	 * the record.
	 */
	public void refused(long nowNanos) {
		this.firstRefusalNanos = Objects.requireNonNullElse(this.firstRefusalNanos, nowNanos);
	}

	/**
	 * Whether the record was refused, and has no counted failure. Such a record is not
	 * dead-lettered for blocking its partition.
	 */
	public boolean isOnlyRefused() {
		return this.firstRefusalNanos != null && !isCounted();
	}

	/** Returns whether the next attempt keeps the last number, and resets the flag. */
	boolean takeUncounted() {
		boolean taken = this.uncounted;
		this.uncounted = false;
		return taken;
	}

	/** Whether any failure was counted. Failures while the queue was paused are not. */
	public boolean isCounted() {
		return this.faults + this.outages > 0;
	}

	/** Notes a failure that looks like an outage. */
	public void metOutage() {
		this.hasMetOutage = true;
	}

	/** Like {@link #hasOutage()}, but also for attempts that did not count. */
	public boolean hasMetOutage() {
		return this.hasMetOutage || hasOutage();
	}

	/**
	 * Whether a failure was counted as an outage, here or before the record was moved.
	 */
	public boolean hasOutage() {
		return this.outages > 0;
	}

	/**
	 * Whether the record has not failed since it was polled. Failures before a move do
	 * not count here.
	 */
	public boolean isEmpty() {
		return this.lastError == null;
	}

	/** Time of the first failure, on the clock that {@link #add} was given. */
	public long firstNanos() {
		return this.firstNanos;
	}

	/**
	 * Class and location of the last attempt's exception, or null if no attempt failed.
	 */
	public @Nullable String lastError() {
		return this.lastError;
	}

	/** Time since the start of the first attempt that has failed here, or null. */
	public @Nullable Duration failingFor(long nowNanos) {
		return isEmpty() ? null : Duration.ofNanos(nowNanos - this.firstStartNanos);
	}

}
