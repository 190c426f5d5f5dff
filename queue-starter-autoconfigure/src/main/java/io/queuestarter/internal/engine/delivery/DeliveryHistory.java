package io.queuestarter.internal.engine.delivery;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * The part of a {@link Delivery} (a polled record with its state) that remembers what has
 * happened to the record on this instance: its failures, its last wait, and whether it
 * has passed the application's filters. These values explain the state of the delivery,
 * but take no part in its atomic changes.
 * <p>
 * An adopted listener is a plain {@code @KafkaListener} method that runs as a queue.
 * <em>Thread-safe.</em>
 */
public abstract class DeliveryHistory extends PolledRecord {

	/** End of a wait that has no known end. */
	public static final long NOT_KNOWN = Long.MAX_VALUE;

	/** Volatile; whether the filter and interceptors have accepted the record once. */
	private volatile boolean hasPassedFilters;

	/** Volatile; the oldest attempt that may be waiting for their answer. */
	private volatile @Nullable Attempt inFilters;

	/**
	 * Volatile; whether the record has passed all filters and interceptors. Those of an
	 * adopted listener's container run after those of the queue.
	 */
	private volatile boolean hasReachedListener;

	/** Volatile; null while no attempt has failed. */
	private volatile @Nullable FailedAttempts failures;

	/**
	 * Volatile; reason of the last wait. It is set before the state that it explains.
	 */
	private volatile @Nullable WaitReason reason;

	/** Volatile; end of the last wait. */
	private volatile long untilNanos;

	/**
	 * Volatile; from when the record may move again; not known until a move has failed.
	 */
	private volatile long nextMoveNanos = NOT_KNOWN;

	/** Volatile; set once. */
	private volatile boolean isTurnChecked;

	/** Set before the delivery is dispatched. */
	private boolean isPlain;

	/** Volatile; written under the dispatcher's lock. */
	private volatile @Nullable Predecessors predecessors;

	DeliveryHistory(PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long admittedNanos) {
		super(range, record, context, size, admittedNanos);
	}

	final @Nullable FailedAttempts failedAttemptsOrNull() {
		return this.failures;
	}

	/** Whether it is a merged letter that was not superseded when its turn came. */
	public boolean isTurnChecked() {
		return this.isTurnChecked;
	}

	public void markTurnChecked() {
		this.isTurnChecked = true;
	}

	/**
	 * Whether it may supersede older records of its key. Only {@code ordering = "latest"}
	 * has such records.
	 */
	public boolean isPlain() {
		return this.isPlain;
	}

	public void setPlain(boolean isPlain) {
		this.isPlain = isPlain;
	}

	/** Notes records that it has superseded. */
	public void succeed(Predecessors superseded) {
		Predecessors known = this.predecessors;
		this.predecessors = (known != null) ? known.after(superseded) : superseded;
	}

	/** The records that it has superseded, or null. */
	public @Nullable Predecessors predecessors() {
		return this.predecessors;
	}

	/**
	 * Whether it has superseded a record that had failed. Its own failure is then no news
	 * about the service.
	 */
	public boolean followsFailure() {
		Predecessors known = this.predecessors;
		return known != null && known.hasFailure();
	}

	final @Nullable WaitReason reason() {
		return this.reason;
	}

	/**
	 * Failure of the last attempt.
	 * @return exception class and location, or {@code null} if no attempt failed
	 */
	public @Nullable String lastError() {
		FailedAttempts current = this.failures;
		return (current != null) ? current.lastError() : null;
	}

	/** The message of the last failure, or null. */
	public @Nullable ErrorMessage lastMessage() {
		FailedAttempts current = this.failures;
		return (current != null) ? current.lastMessage() : null;
	}

	/** Time since the start of the first attempt that has failed here, or null. */
	public @Nullable Duration failingFor(long nowNanos) {
		FailedAttempts current = this.failures;
		return (current != null && !current.isEmpty()) ? Duration.ofNanos(nowNanos - current.firstStartNanos()) : null;
	}

	/** End of the last attempt that has failed here, or null. */
	public @Nullable Long lastFailedNanos() {
		FailedAttempts current = this.failures;
		return (current != null) ? current.lastEndNanos() : null;
	}

	/** Why the record was retried or dead-lettered after its last failure, or null. */
	public @Nullable String lastDecision() {
		FailedAttempts current = this.failures;
		return (current != null) ? current.decision() : null;
	}

	/**
	 * Whether an attempt has failed on this instance. The failure of a whole batch is not
	 * held against its records, unless a busy service or resource refused it.
	 */
	public boolean hasFailed() {
		return lastError() != null;
	}

	/**
	 * Whether an attempt has failed, or was cancelled for a move, here or before a move.
	 */
	public boolean hasEverFailed() {
		return hasFailed() || history().attempts() > 0;
	}

	/**
	 * Returns the failed attempts of the record, and creates that object on first use.
	 * Only the thread that decides the result of an attempt may call this.
	 */
	public FailedAttempts failedAttempts() {
		FailedAttempts current = this.failures;
		if (current == null) {
			current = new FailedAttempts(range().role().retryState(record()));
			this.failures = current;
		}
		return current;
	}

	/**
	 * Notes what the record waits for. Call it before the state changes.
	 * @param until end of the wait in {@link TimeSource#nanoTime()}, or
	 * {@link #NOT_KNOWN}
	 */
	public void noteWait(WaitReason why, long until) {
		this.untilNanos = until;
		this.reason = why;
	}

	/** Whether the record's last wait had this reason, even if that wait is over. */
	public boolean waitedFor(WaitReason why) {
		return this.reason == why;
	}

	/** Notes that a move has failed, and from when another may be tried. */
	public void noteFailedMove(long nextNanos) {
		this.nextMoveNanos = nextNanos;
	}

	public boolean hasFailedMove() {
		return this.nextMoveNanos != NOT_KNOWN;
	}

	/** Whether a move to a side or schedule topic may be tried. */
	public boolean mayMove(long nowNanos) {
		return !hasFailedMove() || nowNanos - this.nextMoveNanos >= 0;
	}

	/** Notes that the filter and interceptors have accepted the record. */
	public void markPassedFilters() {
		this.hasPassedFilters = true;
		this.inFilters = null;
	}

	/** Notes that an attempt passes the record to the filter and interceptors. */
	public void enterFilters(Attempt attempt) {
		if (!this.hasPassedFilters && !isInFiltersBeside(attempt)) {
			this.inFilters = attempt;
		}
	}

	/** Whether an earlier attempt, which has ended, still waits for their answer. */
	public boolean isInFiltersBeside(Attempt attempt) {
		Attempt earlier = this.inFilters;
		return earlier != null && earlier != attempt && !earlier.hasLeft();
	}

	/**
	 * Whether the filter and interceptors have accepted the record in any attempt. They
	 * must not drop its retries then.
	 */
	public boolean hasPassedFilters() {
		return this.hasPassedFilters;
	}

	/** Notes that the record has passed the last filter or interceptor. */
	public void markReachedListener() {
		this.hasReachedListener = true;
	}

	public boolean hasReachedListener() {
		return this.hasReachedListener;
	}

	/**
	 * End of the last wait in {@link TimeSource#nanoTime()}.
	 * @return the nanoseconds, or {@link #NOT_KNOWN}; not valid before the first wait
	 */
	public long waitsUntil() {
		return this.untilNanos;
	}

	/**
	 * Since when a queued record could run, in {@link TimeSource#nanoTime()}.
	 * @return the end of its last timed wait, or the time at which it was polled
	 */
	public long readyNanos() {
		long until = this.untilNanos;
		return (this.reason != null && until != NOT_KNOWN && until - admittedNanos() > 0) ? until : admittedNanos();
	}

}
