package io.queuestarter.internal.engine.delivery;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;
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
 */
public final class Delivery extends DeliveryHistory {

	private static final AtomicReferenceFieldUpdater<Delivery, Object> STATE = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Object.class, "state");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Runnable> RELEASE_ACTION = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Runnable.class, "releaseAction");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Attempt> ATTEMPT = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Attempt.class, "attempt");

	private static final AtomicReferenceFieldUpdater<Delivery, Tracking> TRACKING = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Tracking.class, "tracking");

	/**
	 * Its position in the ledger. Set once by the consumer thread, before the delivery is
	 * dispatched.
	 */
	public long sequence;

	/**
	 * The open attempt, or else a {@link DeliveryState}. Any thread, by compare-and-set.
	 */
	private volatile Object state = DeliveryState.QUEUED;

	/** Volatile; the current or last attempt; null once settled or released. */
	private volatile @Nullable Attempt attempt;

	/** Volatile; see {@link #noteHold()}. */
	private volatile boolean wasHeld;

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

	/** Volatile; see {@link #isOutOfLine()}. */
	private volatile boolean isOutOfLine;

	/** Any thread, atomically. */
	private volatile Tracking tracking = Tracking.LEDGER;

	/** Cancels the current wait or copy; removed by the thread that runs it. */
	private volatile @Nullable Runnable releaseAction;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	private @Nullable Runnable endAction;

	public Delivery(PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long admittedNanos) {
		super(range, record, context, size, admittedNanos);
	}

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
		FailedAttempts failed = failedAttemptsOrNull();
		int number = attempts() + ((failed != null && failed.takeUncounted()) ? 0 : 1);
		Attempt next = new Attempt(this, current, number, resultListener, slot, time, timeout.toNanos(), circuit);
		if (before == null && this.forgottenAttempt == 0) {
			startedFirst(circuit.nextStartNumber(), next.startedNanos());
		}
		this.attempt = next;
		if (!changeState(DeliveryState.QUEUED, next)) {
			// An operator may have queued the record twice; the other attempt runs.
			this.attempt = (this.state instanceof Attempt open) ? open : null;
			return null;
		}
		if (record() == null) {
			// The consumer thread has just dropped it.
			restore(current);
		}
		return next;
	}

	/** Number of the current or last attempt, including those before a move. */
	public int attempts() {
		Attempt last = this.attempt;
		return (last != null) ? last.attempt() : Math.max(this.forgottenAttempt, history().attempts());
	}

	/**
	 * Keeps only the number and circuit of a waiting record's last attempt. The attempt
	 * refers to the content, which can be dropped afterwards. Consumer thread only.
	 */
	public void forgetAttempt() {
		Attempt last = this.attempt;
		// An attempt whose handler has not returned may be starting just now.
		if (last != null && last.hasLeft() && isWaiting()) {
			this.forgottenCircuit = last.circuit();
			this.forgottenAttempt = last.attempt();
			this.begun = true;
			ATTEMPT.compareAndSet(this, last, null);
			FailedAttempts failed = failedAttemptsOrNull();
			// In an ordered queue, the message explains why a whole key waits.
			if (failed != null && !hasOrderKey()) {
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
		Long failed = lastFailedNanos();
		if (circuit != null && failed != null && (circuit.pauseOf(tenantOrNull()).isPaused()
				|| circuit.nanosSinceLastPause(tenantOrNull(), nowNanos) < nowNanos - failed)) {
			failedAttempts().membership().paused();
		}
		return sharesBatches();
	}

	private boolean sharesBatches() {
		FailedAttempts failed = failedAttemptsOrNull();
		return failed != null && failed.membership().shares();
	}

	/**
	 * A retry that was fetched again runs alone, and within the quota for retries, unless
	 * it {@linkplain #rejoinsBatches rejoins batches}.
	 */
	@Override
	public @Nullable TaskQueue<Delivery> queue() {
		return (this.forgottenAttempt > 0 && !sharesBatches()) ? range().queues().of(context(), true) : super.queue();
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
		noteWait(why, until);
		return move(from, DeliveryState.WAITING);
	}

	/**
	 * Fetches a dropped record for an action that needs its content.
	 * @param action runs when the content is back
	 * @return {@code false} if the record is not dropped; the action does not run then
	 */
	public boolean refetchThen(Runnable action) {
		return onRestore(action) && range().refetchRequests().add(this);
	}

	/**
	 * Claims a record that waits, so that only the caller decides its next state.
	 * @param needsContent whether to leave a dropped record alone
	 * @return {@code true} if it is {@link DeliveryState#DECIDING} now
	 */
	public synchronized boolean claimWaiting(boolean needsContent) {
		if (needsContent && isDropped()) {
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

	@Override
	boolean isWaitingWithoutAttempt() {
		return isWaiting() && this.attempt == null;
	}

	private boolean isWaiting() {
		Object current = this.state;
		return current == DeliveryState.QUEUED || current == DeliveryState.WAITING;
	}

	/** Whether the attempt's result is still undecided. */
	public boolean isOpen(Attempt open) {
		return this.state == open;
	}

	/**
	 * Claims the right to decide an attempt's result.
	 * @return {@code false} if the result was already decided
	 */
	public boolean claim(Attempt open) {
		return changeState(open, DeliveryState.DECIDING);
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
	private boolean changeState(Object from, Object to) {
		assert stateOf(from).successors().contains(stateOf(to)) : stateOf(from) + " must not change to " + stateOf(to);
		if (to == DeliveryState.COPYING) {
			this.mayHaveCopy = true;
		}
		return STATE.compareAndSet(this, from, to);
	}

	private static DeliveryState stateOf(Object stateOrAttempt) {
		return (stateOrAttempt instanceof DeliveryState named) ? named : DeliveryState.IN_FLIGHT;
	}

	/**
	 * Settles the record with the result of its open attempt, so that the watermark can
	 * advance.
	 * @return {@code false} if the result was already decided; nothing changes then
	 */
	public boolean settle(Attempt open) {
		boolean first = changeState(open, DeliveryState.SETTLED);
		if (first) {
			settled();
			// The worker may have released the slot before the ledger was updated.
			if (open.isSlotClaimed()) {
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
		if (this.isOutOfLine) {
			this.isOutOfLine = false;
			range().backlogs().holdOr(this, () -> queue.resubmit(this));
		}
		else {
			queue.resubmit(this);
		}
	}

	/**
	 * Whether the record has no place among those of its key in the dispatcher, as while
	 * it waits for its scheduled time.
	 */
	public boolean isOutOfLine() {
		return this.isOutOfLine;
	}

	public void setOutOfLine(boolean isOutOfLine) {
		this.isOutOfLine = isOutOfLine;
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
			Object current = this.state;
			if ((current instanceof Attempt || current == DeliveryState.COPYING || current == DeliveryState.DECIDING)
					&& release(current)) {
				return true;
			}
		}
		return false;
	}

	private boolean release(Object from) {
		if (!changeState(from, DeliveryState.RELEASED)) {
			return false;
		}
		this.begun = isBegun();
		this.attempt = null;
		range().released(this);
		ended();
		runReleaseAction();
		if (from instanceof Attempt open) {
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

	@Override
	public boolean isEnded() {
		Object current = this.state;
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
		return stateOf(this.state);
	}

	/**
	 * The current or last attempt.
	 * @return the attempt, or {@code null} before the first attempt, after
	 * {@link #forgetAttempt()}, and once the record is settled or released
	 */
	public @Nullable Attempt attempt() {
		return this.attempt;
	}

	/**
	 * What the record waits for.
	 * @return the reason, or {@code null} while it runs and once it has ended
	 */
	public @Nullable WaitReason waitsFor() {
		TaskQueue<Delivery> queue = queue();
		return switch (state()) {
			case QUEUED -> (queue != null) ? WaitReason.of(queue.obstacle(this)) : reason();
			case WAITING, COPYING, COPY_FAILED -> reason();
			case IN_FLIGHT, DECIDING, SETTLED, COPIED, RELEASED -> null;
		};
	}

	/**
	 * Whether it waits only because its tenant is paused, has used up its rate, or is
	 * busy. That may last for hours, while other records run.
	 */
	public boolean isHeldForTenant() {
		Obstacle closed = closedInTurn();
		return closed != null && closed.holds() && Objects.requireNonNull(queue()).obstacle(this) == closed;
	}

	/** Whether an operator has paused its tenant, or that tenant's rate is zero. */
	public boolean isTenantPaused() {
		return closedBy() == Obstacle.SCOPE_PAUSE;
	}

	/** Why the gate would not let it start now, whatever its state is; or null. */
	public @Nullable Obstacle closedBy() {
		TaskQueue<Delivery> queue = queue();
		return (queue != null) ? queue.closedBy(this) : null;
	}

	/** Why it waits in a closed line, or null if it does not. */
	private @Nullable Obstacle closedInTurn() {
		TaskQueue<Delivery> queue = queue();
		Obstacle closed = (queue != null && this.state == DeliveryState.QUEUED && !queue.isPaused())
				? queue.closedBy(this) : null;
		return (queue == null || closed == null || queue.isFollower(this)) ? null : closed;
	}

	/** What it is parked for, outside the dispatcher or in a closed line; or null. */
	public @Nullable WaitReason parkedFor() {
		if (this.state == DeliveryState.WAITING) {
			return reason();
		}
		Obstacle closed = closedInTurn();
		return (closed != null && closed.parks()) ? WaitReason.of(closed) : null;
	}

	/** Whether it waits for something that no free slot ends, such as a retry or an outage. */
	public boolean isParked() {
		return this.state == DeliveryState.WAITING || parkedFor() != null;
	}

	/** Whether it is queued, and not {@linkplain #isParked() parked} by the gate. */
	public boolean isQueued() {
		return this.state == DeliveryState.QUEUED && parkedFor() == null;
	}

	/** When its wait ends, or {@link #NOT_KNOWN} unless it waits for a time. */
	public long parkedUntil() {
		return (this.state == DeliveryState.WAITING) ? waitsUntil() : NOT_KNOWN;
	}

	/** Whether it was processed or skipped. */
	public boolean isSettled() {
		return this.state == DeliveryState.SETTLED;
	}

	/** Notes that its tenant was held while it waited for a slot. */
	public void noteHold() {
		this.wasHeld = true;
	}

	/**
	 * Ends the wait that began when it was queued. If its tenant was held meanwhile, that
	 * wait does not count as time in which it has been failing. Only the thread that
	 * decides about the record may call this.
	 * @param endNanos when the wait has ended
	 */
	public void endWait(long endNanos, TimeSource time) {
		boolean isHeldCopy = this.wasHeld && !hasFailed() && hasEverFailed();
		failedAttempts().endWait(this.wasHeld, endNanos,
				isHeldCopy ? nanosDue(time) - (time.nanoTime() - endNanos) : 0);
		this.wasHeld = false;
	}

	/** The time since this copy was written, or since its due time if that is later. */
	private long nanosDue(TimeSource time) {
		ConsumerRecord<byte[], byte[]> record = record();
		long due = (record != null) ? Schedule.dueMillis(record, time) : 0;
		return TimeUnit.MILLISECONDS
			.toNanos(Math.min(time.brokerNow().toEpochMilli() - timestamp(), time.now().toEpochMilli() - due));
	}

	/**
	 * Whether the former owner of its partition may still run it, or has a result for it.
	 */
	public boolean isWithFormerOwner() {
		AwaitedCalls calls = range().ranges().awaitedCalls();
		return calls != null && calls.covers(this);
	}

	/**
	 * Whether its adopted listener has returned, but the asynchronous result or
	 * acknowledgment is outstanding.
	 */
	public boolean awaitsResult() {
		return isParkedFor(WaitReason.RESULT);
	}

	/**
	 * Whether it {@link #awaitsResult() awaits its result}, but the next record of its
	 * key does not.
	 */
	public boolean awaitsResultAlone() {
		if (!awaitsResult()) {
			return false;
		}
		// Without an attempt, it has just ended, and the ledger may not have it yet.
		Attempt last = this.attempt;
		return last != null && !last.hasLaterWork();
	}

	/**
	 * Whether it is the first record of its key, or shared a failed batch with that
	 * record, and is not about to run. No call uses its content any more.
	 */
	public boolean isHeldUp() {
		Attempt last = this.attempt;
		boolean isParked = isParked();
		WaitReason reason = (isParked || isBegun()) ? waitsFor() : null;
		return reason != null && (last == null || last.hasEnded()) && switch (reason) {
			case RETRY, RETRY_AFTER, OUTAGE, CALL -> true;
			case KEY, PAUSE -> isBegun();
			// Without an attempt, it has just been fetched, and waits for its turn.
			case SLOT, TENANT -> last != null && (isParked || reason == WaitReason.TENANT);
			default -> false;
		};
	}

	public boolean isParkedFor(WaitReason reason) {
		return (this.state == DeliveryState.WAITING) ? waitedFor(reason) : reason.isOfGate() && parkedFor() == reason;
	}

	/** Whether it waits in memory for its scheduled time. */
	public boolean awaitsSchedule() {
		return isParkedFor(WaitReason.SCHEDULE);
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

}
