package io.queuestarter.internal.engine.delivery;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * The state of one record, from the time it is polled until it is settled.
 * <em>Thread-safe.</em>
 * <p>
 * Every state change is a compare-and-set. So if a result, a timeout and a revocation
 * race, exactly one of them takes effect. A settled delivery drops its record at once, to
 * free memory.
 * <p>
 * A delivery ends in one of two ways. If it is <em>settled</em>, the watermark may pass
 * it. If it is <em>released</em>, Kafka delivers it again. While it waits, its content
 * can be <em>dropped</em> from memory, and is then fetched again.
 */
public final class Delivery extends DeliveryHistory {

	private static final AtomicReferenceFieldUpdater<Delivery, Object> STATE = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Object.class, "state");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Runnable> LET_GO_ACTION = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Runnable.class, "letGoAction");

	private static final AtomicReferenceFieldUpdater<Delivery, @Nullable Attempt> ATTEMPT = AtomicReferenceFieldUpdater
		.newUpdater(Delivery.class, Attempt.class, "attempt");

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

	/** Volatile; number of the attempt that {@link #forgetAttempt()} removed, or 0. */
	private volatile int forgottenAttempt;

	/** Volatile; whether there was an attempt that is no longer kept. */
	private volatile boolean begun;

	/** Cancels the current wait or copy; removed by the thread that runs it. */
	private volatile @Nullable Runnable letGoAction;

	/** Set once by the consumer thread, before the delivery is dispatched. */
	private @Nullable Runnable endAction;

	public Delivery(PartitionRange range, ConsumerRecord<byte[], byte[]> record, RecordContext context, int size,
			long admittedNanos) {
		super(range, record, context, size, admittedNanos);
	}

	/**
	 * Starts the next attempt.
	 * @param answers receives the result
	 * @param slot slot that the attempt occupies
	 * @param timeout maximum duration of the attempt
	 * @param circuit counts the outcome
	 * @return the attempt, or {@code null} if the delivery is no longer queued
	 */
	public @Nullable Attempt start(AttemptResultListener answers, int slot, TimeSource time, Duration timeout,
			Circuit circuit) {
		Attempt before = this.attempt;
		ConsumerRecord<byte[], byte[]> current = record();
		if (current == null) {
			fetch();
			return null;
		}
		FailedAttempts failed = failures();
		int number = attempts() + ((failed != null && failed.takeUncounted()) ? 0 : 1);
		if (before == null && this.forgottenAttempt == 0) {
			numberStart(circuit.partialOutage());
		}
		Attempt next = new Attempt(this, current, number, answers, slot, time, timeout.toNanos(), circuit);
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
	 * Keeps only the number of a parked record's last attempt. The attempt refers to the
	 * content, which can be dropped afterwards. Consumer thread only.
	 */
	public void forgetAttempt() {
		Attempt last = this.attempt;
		if (last != null && this.state == DeliveryState.BACKOFF) {
			this.forgottenAttempt = last.attempt();
			this.begun = true;
			ATTEMPT.compareAndSet(this, last, null);
		}
	}

	/** Lets a queued record wait until its content is fetched again. */
	public void fetch() {
		if (park(DeliveryState.QUEUED, WaitReason.FETCH, NOT_KNOWN)) {
			range().wanted().add(this);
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
		waits(why, until);
		return move(from, DeliveryState.BACKOFF);
	}

	/**
	 * Fetches a dropped record for an action that needs its content.
	 * @param action runs when the content is back
	 * @return {@code false} if the record is not dropped; the action does not run then
	 */
	public boolean fetchFor(Runnable action) {
		return onRestore(action) && range().wanted().add(this);
	}

	/**
	 * Claims a record that waits, so that only the caller decides its next state.
	 * @param needsContent whether to leave a dropped record alone
	 * @return {@code true} if it is {@link DeliveryState#DECIDED} now
	 */
	public synchronized boolean take(boolean needsContent) {
		if (needsContent && isDropped()) {
			return false;
		}
		boolean isTaken = move(DeliveryState.BACKOFF, DeliveryState.DECIDED)
				|| move(DeliveryState.QUEUED, DeliveryState.DECIDED)
				|| move(DeliveryState.DEAD_LETTER_HELD, DeliveryState.DECIDED);
		if (isTaken) {
			cancelBackoff();
		}
		return isTaken;
	}

	@Override
	boolean isUntouched() {
		Object current = this.state;
		return (current == DeliveryState.QUEUED || current == DeliveryState.BACKOFF) && this.attempt == null;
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
		return changeState(open, DeliveryState.DECIDED);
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
		}
		return first;
	}

	/**
	 * Settles the record, so that the watermark can advance.
	 * @param from expected state; {@link DeliveryState#DEAD_LETTERING} or
	 * {@link DeliveryState#DEAD_LETTER_HELD} if the record was written to another topic
	 * @return {@code false} if the delivery was in another state; nothing changes then
	 */
	public boolean settle(DeliveryState from) {
		boolean written = from == DeliveryState.DEAD_LETTERING || from == DeliveryState.DEAD_LETTER_HELD;
		if (!move(from, written ? DeliveryState.REDIRECTED : DeliveryState.SETTLED)) {
			return false;
		}
		settled();
		passTurnOn();
		return true;
	}

	/**
	 * Lets the record run, although it was about to be written to another topic.
	 */
	public void takeBack() {
		TaskQueue<Delivery> queue = queue();
		if (queue != null && (move(DeliveryState.DEAD_LETTER_HELD, DeliveryState.QUEUED)
				|| move(DeliveryState.DEAD_LETTERING, DeliveryState.QUEUED))) {
			cancelBackoff();
			queue.giveBack(this);
		}
	}

	private void settled() {
		this.attempt = null;
		range().settled(this);
		ended();
	}

	private void ended() {
		if (this.endAction != null) {
			this.endAction.run();
		}
	}

	/**
	 * Sets an action that runs once, when the record is settled or released. Must be
	 * called before the record is dispatched.
	 * @param action the action; must be quick and not throw
	 */
	public void onEnd(Runnable action) {
		this.endAction = action;
	}

	/**
	 * Releases the record unsettled, unless an attempt or a copy is in progress.
	 * @return {@code true} if nothing is in progress any more
	 */
	public boolean letGoIfIdle() {
		return letGo(DeliveryState.QUEUED) || letGo(DeliveryState.BACKOFF) || letGo(DeliveryState.DEAD_LETTER_HELD)
				|| isEnded();
	}

	/**
	 * Whether nothing is lost if the record is read again: it has had no attempt, and
	 * waits for no time.
	 */
	public boolean isReturnable() {
		return isUntouched() && !this.begun && (this.state == DeliveryState.QUEUED || reason() == WaitReason.OUTAGE
				|| reason() == WaitReason.PAUSE);
	}

	/** Releases the record if it is returnable. */
	public boolean letGoIfReturnable() {
		return isReturnable() && (letGo(DeliveryState.QUEUED) || letGo(DeliveryState.BACKOFF));
	}

	/**
	 * Releases the record unsettled and cancels its open attempt.
	 * @return {@code true} if an attempt or a copy was in progress
	 */
	public boolean letGo() {
		while (!letGoIfIdle()) {
			Object current = this.state;
			if ((current instanceof Attempt || current == DeliveryState.DEAD_LETTERING
					|| current == DeliveryState.DECIDED) && letGo(current)) {
				return true;
			}
		}
		return false;
	}

	private boolean letGo(Object from) {
		if (!changeState(from, DeliveryState.LET_GO)) {
			return false;
		}
		this.begun = isBegun();
		this.attempt = null;
		range().released(this);
		ended();
		cancelBackoff();
		if (from instanceof Attempt open) {
			open.abandon();
		}
		else {
			passTurnOn();
		}
		return true;
	}

	/**
	 * Lets the next record of the same key start. If an attempt is open, this happens
	 * when its slot is released.
	 */
	private void passTurnOn() {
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
	public void onLetGo(Runnable action) {
		this.letGoAction = action;
		if (this.state == DeliveryState.LET_GO) {
			cancelBackoff();
		}
	}

	/** Runs the action that cancels the current wait or copy, at most once. */
	public void cancelBackoff() {
		Runnable action = LET_GO_ACTION.getAndSet(this, null);
		if (action != null) {
			action.run();
		}
	}

	@Override
	public boolean isEnded() {
		Object current = this.state;
		return current == DeliveryState.SETTLED || current == DeliveryState.REDIRECTED
				|| current == DeliveryState.LET_GO;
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
			case BACKOFF, DEAD_LETTERING, DEAD_LETTER_HELD -> reason();
			case IN_FLIGHT, DECIDED, SETTLED, REDIRECTED, LET_GO -> null;
		};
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
		return this.state == DeliveryState.BACKOFF && waitedFor(WaitReason.RESULT);
	}

}
