package io.queuestarter.internal.engine.delivery;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * The state of one record, from the time it is polled until it is settled.
 * <em>Thread-safe.</em>
 * <p>
 * Every state change is a compare-and-set. So if a result, a timeout and a revocation
 * race, exactly one of them takes effect. An attempt is <em>open</em> until one of them
 * has. A settled delivery drops its record at once, to free memory.
 * <p>
 * A delivery ends in one of two ways. If it is <em>settled</em>, the watermark may pass
 * it. If it is <em>released</em>, Kafka delivers it again.
 * <p>
 * Between attempts, a record is <em>queued</em> for a slot, or <em>parked</em>: it waits
 * in memory for something else, such as its retry. Meanwhile its content can be
 * <em>dropped</em> from memory, and is then fetched again.
 * <p>
 * This class makes the changes of state. Its parts know the rest: the
 * {@link PolledRecord}, the {@link FailedAttempts}, the {@link Waits}, the
 * {@link OrderMarks} and the {@link FilterMarks}. All but the first are created when they
 * are first needed.
 */
public final class Delivery {

	/** End of a wait that has no known end. */
	public static final long NOT_KNOWN = Long.MAX_VALUE;

	private static final AtomicReferenceFieldUpdater<Delivery, RecordState> STATE = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, RecordState.class, "state");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Runnable> RELEASE_ACTION = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Runnable.class, "releaseAction");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Attempt> ATTEMPT = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Attempt.class, "attempt");

	private static final AtomicReferenceFieldUpdater<Delivery, Tracking> TRACKING = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Tracking.class, "tracking");

	private final PolledRecord polled;

	/**
	 * Its position in the ledger. Set once by the consumer thread, before the delivery is
	 * dispatched.
	 */
	public long sequence;

	/** Any thread, by compare-and-set. */
	private volatile RecordState state = DeliveryState.QUEUED;

	/** Volatile; the current or last attempt; null once settled or released. */
	private volatile @Nullable Attempt attempt;

	/** Volatile; number of the attempt that {@link #forgetAttempt()} removed, or 0. */
	private volatile int forgottenAttempt;

	/** Volatile; the circuit of that attempt. */
	private volatile @Nullable Circuit forgottenCircuit;

	/** Volatile; whether there was an attempt that is no longer kept. */
	private volatile boolean begun;

	/** Volatile; whether a write to another topic was ever begun. */
	private volatile boolean mayHaveCopy;

	/** Volatile; set shortly after the state says that the record is settled. */
	private volatile boolean isSettledInLedger;

	/** Any thread, atomically. */
	private volatile Tracking tracking = Tracking.LEDGER;

	/** Cancels the current wait or copy; removed by the thread that runs it. */
	private volatile @Nullable Runnable releaseAction;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	private @Nullable Runnable endAction;

	/** Volatile; null while no attempt has failed. */
	private volatile @Nullable FailedAttempts failures;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable Waits waits;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable OrderMarks order;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable FilterMarks filters;

	/** Set before the first attempt starts. */
	private long startNumber;

	/** Set before the first attempt starts. */
	private long firstStartNanos;

	public Delivery(PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long admittedNanos) {
		this.polled = new PolledRecord(this, range, record, context, size, admittedNanos);
	}

	// Its parts

	public PolledRecord polled() {
		return this.polled;
	}

	public Waits waits() {
		Waits known = this.waits;
		if (known != null) {
			return known;
		}
		synchronized (this) {
			this.waits = Objects.requireNonNullElseGet(this.waits, () -> new Waits(this));
			return this.waits;
		}
	}

	public OrderMarks order() {
		OrderMarks known = this.order;
		if (known != null) {
			return known;
		}
		synchronized (this) {
			this.order = Objects.requireNonNullElseGet(this.order, OrderMarks::new);
			return this.order;
		}
	}

	public FilterMarks filters() {
		FilterMarks known = this.filters;
		if (known != null) {
			return known;
		}
		synchronized (this) {
			this.filters = Objects.requireNonNullElseGet(this.filters, FilterMarks::new);
			return this.filters;
		}
	}

	/** The failed attempts, to be read only; see {@link #failedAttempts()}. */
	public FailedAttempts failures() {
		return Objects.requireNonNullElse(this.failures, FailedAttempts.NONE);
	}

	/**
	 * Whether an attempt has failed on this instance. The failure of a whole batch is not
	 * held against its records, unless a busy service or resource refused it.
	 */
	public boolean hasFailed() {
		return failures().lastError() != null;
	}

	/**
	 * Whether an attempt has failed, or was cancelled for a move, here or before a move.
	 */
	public boolean hasEverFailed() {
		return hasFailed() || this.polled.history().attempts() > 0;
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

	/** What the record waits for; null while it runs, and once it has ended. */
	public @Nullable WaitReason waitsFor() {
		return (this.state instanceof RecordState.InFlight || isEnded()) ? null : waits().waitsFor();
	}

	// What most callers need of the polled record

	/**
	 * The span of offsets that tracks the record, in the partition from which it was
	 * polled.
	 */
	public PartitionRange range() {
		return this.polled.range;
	}

	/** Offset in the partition from which the record was polled. */
	public long offset() {
		return this.polled.offset;
	}

	/**
	 * The source partition that the record was sent to. Its order and pause apply even if
	 * the record waits in another topic.
	 */
	public TopicPartition source() {
		return this.polled.source;
	}

	/** Lane and zone of the record. */
	public RecordContext context() {
		return this.polled.context;
	}

	/** The record as polled; null if it is dropped, settled or released. */
	public @Nullable ConsumerRecord<byte[], byte[]> record() {
		return this.polled.record();
	}

	/** Its narrowest scope. */
	public Scope scope() {
		return this.polled.scope;
	}

	/**
	 * Tenant of the record.
	 * @return its name; empty if it has none
	 */
	public String tenant() {
		return this.polled.scope.name();
	}

	/** Tenant of the record, or null if its lane has no header that names tenants. */
	public @Nullable String tenantOrNull() {
		return this.polled.scope.tenant();
	}

	private void startedFirst(long number, long nowNanos) {
		this.firstStartNanos = nowNanos;
		this.startNumber = number;
	}

	/**
	 * Orders the first starts in an ordered queue; 0 until an attempt has started.
	 */
	public long startNumber() {
		return this.startNumber;
	}

	/** When its first attempt began here. It is valid once an attempt has started. */
	public long firstStartNanos() {
		return this.firstStartNanos;
	}

	// Its state

	/**
	 * Starts the next attempt of a queued record. If its content was dropped, the record
	 * is parked until it is fetched again.
	 * @param circuit the circuit breaker that counts the outcome
	 * @return the attempt, or {@code null} if the delivery is no longer queued, or must
	 * be fetched first
	 */
	public @Nullable Attempt start(AttemptResultListener resultListener, int slot, TimeSource time, Duration timeout,
			Circuit circuit) {
		Attempt before = this.attempt;
		ConsumerRecord<byte[], byte[]> current = record();
		if (current == null) {
			requestRefetch();
			return null;
		}
		FailedAttempts failed = this.failures;
		int number = attempts() + ((failed != null && failed.takeUncounted()) ? 0 : 1);
		Attempt next = new Attempt(this, current, number, resultListener, slot, time, timeout.toNanos(), circuit);
		if (before == null && this.forgottenAttempt == 0) {
			startedFirst(circuit.nextStartNumber(), next.clock().startedNanos());
		}
		this.attempt = next;
		if (!changeState(DeliveryState.QUEUED, new RecordState.InFlight(next))) {
			// An operator may have queued the record twice; the other attempt runs.
			this.attempt = (this.state instanceof RecordState.InFlight(Attempt open)) ? open : null;
			return null;
		}
		if (record() == null) {
			// The consumer thread has just dropped it.
			polled().restore(current);
		}
		return next;
	}

	/** Number of the current or last attempt, including those before a move. */
	public int attempts() {
		Attempt last = this.attempt;
		return (last != null) ? last.attempt() : Math.max(this.forgottenAttempt, polled().history().attempts());
	}

	/**
	 * Keeps only the number and circuit of a waiting record's last attempt. The attempt
	 * refers to the content, which can be dropped afterwards. Consumer thread only.
	 */
	public void forgetAttempt() {
		Attempt last = this.attempt;
		// An attempt whose handler has not returned may be starting just now.
		if (last != null && last.cancellation().hasLeft() && isWaiting()) {
			this.forgottenCircuit = last.circuit();
			this.forgottenAttempt = last.attempt();
			this.begun = true;
			ATTEMPT.compareAndSet(this, last, null);
			FailedAttempts failed = this.failures;
			// In an ordered queue, the message explains why a whole key waits.
			if (failed != null && !polled().hasOrderKey()) {
				failed.forgetMessage();
			}
		}
	}

	/**
	 * The circuit of the last attempt, or null if there was none since the record was
	 * polled.
	 */
	public @Nullable Circuit lastCircuit() {
		Attempt last = this.attempt;
		return (last != null) ? last.circuit() : this.forgottenCircuit;
	}

	/**
	 * Decides whether the next attempt may share a batch, although it is not the first.
	 * Only the thread that has ended the record's wait may call this.
	 */
	public boolean rejoinsBatches(long nowNanos) {
		Circuit circuit = lastCircuit();
		Long failed = failures().lastFailedNanos();
		if (circuit != null && failed != null && (circuit.pauseOf(tenantOrNull()).isPaused()
				|| circuit.nanosSinceLastPause(tenantOrNull(), nowNanos) < nowNanos - failed)) {
			failedAttempts().membership().paused();
		}
		return sharesBatches();
	}

	private boolean sharesBatches() {
		return failures().membership().shares();
	}

	/**
	 * The queue in which the record waits for a slot, or null if this instance does not
	 * serve its lane. A retry that was fetched again runs alone, and within the quota for
	 * retries, unless it {@linkplain #rejoinsBatches rejoins batches}.
	 */
	public @Nullable TaskQueue<Delivery> queue() {
		return range().queues()
			.of(context(), this.polled.history().attempts() > 0 || (this.forgottenAttempt > 0 && !sharesBatches()));
	}

	/** Lets a queued record wait until its content is fetched again. */
	public void requestRefetch() {
		if (park(DeliveryState.QUEUED, WaitReason.FETCH, NOT_KNOWN)) {
			range().refetchRequests().add(this);
		}
	}

	/**
	 * Parks the record. The caller must arrange for the end of the wait.
	 * @param from expected state
	 * @param why what the record waits for
	 * @param until end of the wait in {@link TimeSource#nanoTime()}, or
	 * {@link #NOT_KNOWN}
	 * @return {@code false} if the delivery was in another state
	 */
	public boolean park(DeliveryState from, WaitReason why, long until) {
		if (this.state != from) {
			return false;
		}
		waits().noteWait(why, until);
		return move(from, DeliveryState.WAITING);
	}

	/**
	 * Claims a record that waits, so that only the caller decides its next state.
	 * @param needsContent whether to leave a dropped record alone
	 * @return {@code true} if it is {@link DeliveryState#DECIDING} now
	 */
	public boolean claimWaiting(boolean needsContent) {
		// The content is dropped under the same lock.
		synchronized (this.polled) {
			if (needsContent && polled().isDropped()) {
				return false;
			}
			boolean isTaken = move(DeliveryState.WAITING, DeliveryState.DECIDING)
					|| move(DeliveryState.QUEUED, DeliveryState.DECIDING)
					|| move(DeliveryState.COPY_FAILED, DeliveryState.DECIDING);
			if (isTaken) {
				runReleaseAction();
			}
			return isTaken;
		}
	}

	/** Whether the record waits, and keeps no attempt that refers to its content. */
	boolean isWaitingWithoutAttempt() {
		return isWaiting() && this.attempt == null;
	}

	private boolean isWaiting() {
		RecordState current = this.state;
		return current == DeliveryState.QUEUED || current == DeliveryState.WAITING;
	}

	/** Whether the attempt's result is still undecided. */
	public boolean isOpen(Attempt open) {
		return this.state instanceof RecordState.InFlight(Attempt running) && running == open;
	}

	/**
	 * Claims the right to decide an attempt's result.
	 * @return {@code false} if the result was already decided
	 */
	public boolean claim(Attempt open) {
		return endAttempt(open, DeliveryState.DECIDING);
	}

	/**
	 * Changes to a state that keeps the record.
	 * @param from expected state
	 * @return {@code false} if the delivery was in another state
	 */
	public boolean move(DeliveryState from, DeliveryState to) {
		return changeState(from, to);
	}

	/**
	 * Makes every transition. The check runs only with assertions on, as in all tests.
	 */
	private boolean changeState(RecordState from, RecordState to) {
		assert from.named().successors().contains(to.named()) : from.named() + " must not change to " + to.named();
		if (to == DeliveryState.COPYING) {
			this.mayHaveCopy = true;
		}
		return STATE.compareAndSet(this, from, to);
	}

	private boolean endAttempt(Attempt open, DeliveryState to) {
		RecordState current = this.state;
		return current instanceof RecordState.InFlight(Attempt running) && running == open && changeState(current, to);
	}

	/**
	 * Settles the record with the result of its open attempt, so that the watermark can
	 * advance.
	 * @return {@code false} if the result was already decided; nothing changes then
	 */
	public boolean settle(Attempt open) {
		boolean first = endAttempt(open, DeliveryState.SETTLED);
		if (first) {
			settled();
			// The worker may have released the slot before the ledger was updated.
			if (open.hold().isSlotClaimed()) {
				unblockKey();
			}
		}
		return first;
	}

	/**
	 * Settles the record, so that the watermark can advance.
	 * @param from expected state; {@link DeliveryState#COPYING} or
	 * {@link DeliveryState#COPY_FAILED} if the record was written to another topic
	 * @return {@code false} if the delivery was in another state; nothing changes then
	 */
	public boolean settle(DeliveryState from) {
		boolean written = from == DeliveryState.COPYING || from == DeliveryState.COPY_FAILED;
		if (!move(from, written ? DeliveryState.COPIED : DeliveryState.SETTLED)) {
			return false;
		}
		settled();
		unblockKey();
		return true;
	}

	/**
	 * Lets the record run, although it was about to be written to another topic.
	 */
	public void requeueInsteadOfCopy() {
		TaskQueue<Delivery> queue = queue();
		if (queue != null && (move(DeliveryState.COPY_FAILED, DeliveryState.QUEUED)
				|| move(DeliveryState.COPYING, DeliveryState.QUEUED))) {
			runReleaseAction();
			requeue(queue);
		}
	}

	/**
	 * Submits a record that has just become {@link DeliveryState#QUEUED} again. If it is
	 * out of line, it must not overtake the backlog of a deferred key.
	 */
	public void requeue(TaskQueue<Delivery> queue) {
		OrderMarks marks = this.order;
		if (marks != null && marks.isOutOfLine()) {
			marks.setOutOfLine(false);
			range().backlogs().holdOr(this, () -> queue.resubmit(this));
		}
		else {
			queue.resubmit(this);
		}
	}

	private void settled() {
		this.attempt = null;
		range().settled(this);
		this.isSettledInLedger = true;
		ended();
	}

	private void ended() {
		if (this.endAction != null) {
			this.endAction.run();
		}
	}

	/**
	 * Adds an action that runs once, when the record is settled or released. Must be
	 * called before the record is dispatched.
	 * @param action the action; must be quick and not throw
	 */
	public void onEnd(Runnable action) {
		Runnable earlier = this.endAction;
		this.endAction = (earlier != null) ? () -> {
			earlier.run();
			action.run();
		} : action;
	}

	/**
	 * Releases the record unsettled, unless an attempt or a copy is in progress.
	 * @return {@code true} if nothing is in progress any more
	 */
	public boolean releaseIfIdle() {
		return release(DeliveryState.QUEUED) || release(DeliveryState.WAITING) || release(DeliveryState.COPY_FAILED)
				|| isEnded();
	}

	/**
	 * Whether the record can be released and read again later without losing any state,
	 * as {@code fresh-first} does when it jumps ahead. The record must have had no
	 * attempt since it was polled, and must be queued.
	 */
	public boolean isReturnable() {
		return this.state == DeliveryState.QUEUED && !isBegun();
	}

	/** Releases the record if it is returnable. */
	public boolean releaseIfReturnable() {
		return isReturnable() && release(DeliveryState.QUEUED);
	}

	/** Releases the record if it waits, and has had no attempt since it was polled. */
	public boolean releaseIfUntried() {
		return !isBegun() && (release(DeliveryState.QUEUED) || release(DeliveryState.WAITING));
	}

	/**
	 * Releases the record unsettled and cancels its open attempt.
	 * @return {@code true} if an attempt or a copy was in progress
	 */
	public boolean release() {
		while (!releaseIfIdle()) {
			RecordState current = this.state;
			if ((current instanceof RecordState.InFlight || current == DeliveryState.COPYING
					|| current == DeliveryState.DECIDING) && release(current)) {
				return true;
			}
		}
		return false;
	}

	private boolean release(RecordState from) {
		if (!changeState(from, DeliveryState.RELEASED)) {
			return false;
		}
		this.begun = isBegun();
		this.attempt = null;
		range().released(this);
		ended();
		runReleaseAction();
		if (from instanceof RecordState.InFlight(Attempt open)) {
			open.abandon();
		}
		else {
			unblockKey();
		}
		return true;
	}

	/**
	 * Lets the next record of the same key start. If an attempt is open, this happens
	 * when its slot is released.
	 */
	private void unblockKey() {
		TaskQueue<Delivery> queue = queue();
		if (queue != null) {
			queue.ended(this);
		}
	}

	/**
	 * Sets the action that cancels the current wait or copy. It runs when the record is
	 * released, and replaces the previous action.
	 * @param action the action; runs at once if the record is already released
	 */
	public void onRelease(Runnable action) {
		this.releaseAction = action;
		if (this.state == DeliveryState.RELEASED) {
			runReleaseAction();
		}
	}

	/** Runs the action that cancels the current wait or copy, at most once. */
	public void runReleaseAction() {
		Runnable action = RELEASE_ACTION.getAndSet(this, null);
		if (action != null) {
			action.run();
		}
	}

	/** Whether the record is settled, or was released unsettled. */
	public boolean isEnded() {
		RecordState current = this.state;
		return current == DeliveryState.SETTLED || current == DeliveryState.COPIED || current == DeliveryState.RELEASED;
	}

	/**
	 * Whether the record has ended, and its ledger has been told if it is settled. The
	 * next record of its key must not start earlier, or a commit could list that one
	 * alone.
	 */
	boolean isEndedInLedger() {
		return this.isSettledInLedger || this.state == DeliveryState.RELEASED;
	}

	/** Whether a copy of the record may exist, even if its write seems to have failed. */
	public boolean mayHaveCopy() {
		return this.mayHaveCopy;
	}

	/** Whether an attempt was started; may lag briefly behind. */
	public boolean isBegun() {
		return this.begun || this.attempt != null;
	}

	public DeliveryState state() {
		return this.state.named();
	}

	/**
	 * The current or last attempt.
	 * @return the attempt, or {@code null} before the first attempt, after
	 * {@link #forgetAttempt()}, and once the record is settled or released
	 */
	public @Nullable Attempt attempt() {
		return this.attempt;
	}

	/** Whether it was processed or skipped. */
	public boolean isSettled() {
		return this.state == DeliveryState.SETTLED;
	}

	/** Whether it is an unfinished record of a backlog outside the ledger. */
	public boolean isInBacklog() {
		return this.tracking == Tracking.BACKLOG;
	}

	/**
	 * Hands the record from its ledger to the backlog of its key.
	 * @return {@code false} if it has ended, or was handed over before
	 */
	public boolean trackByKey() {
		return TRACKING.compareAndSet(this, Tracking.LEDGER, Tracking.BACKLOG);
	}

	/** Notes the end of the record, and returns who has tracked it. */
	public Tracking endTracking() {
		return TRACKING.getAndSet(this, Tracking.ENDED);
	}

	@Override
	public String toString() {
		return range().partition() + "@" + offset();
	}

}
