package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.delivery.transaction.OpenSends;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * One attempt to process a record. It holds a slot, and is the handler's
 * {@link Acknowledgment}. Success, failure, a timeout and a revocation may race, and only
 * the first of them decides the result. An attempt is "open" until then. It is "cut off"
 * if the queue has ended it without a result from its handler.
 * <p>
 * Results are passed to an {@link AttemptResultListener}, which settles, retries or
 * dead-letters the record. <em>Thread-safe.</em>
 */
/*
 * While an attempt is open, its Delivery (the polled record with its state) holds the
 * attempt in its state field. The thread that replaces it there decides the result; all
 * later results are ignored.
 *
 * The slot is released once the attempt is decided and its handler has returned. The
 * deciding thread and the worker both check for that, and a compare-and-set ensures that
 * only one of them releases the slot. In an ordered queue, the slot holds the key. So it
 * also waits for the call's asynchronous work, and the thread that ends it checks, too.
 */
public final class Attempt extends AttemptContext implements Acknowledgment {

	private static final AtomicIntegerFieldUpdater<Attempt> FREED = AtomicIntegerFieldUpdater.newUpdater(Attempt.class,
			"freed");

	private final AttemptResultListener resultListener;

	private final int slot;

	private final Circuit circuit;

	private final CallSends callSends = new CallSends(this);

	/** 1 once the slot was released. */
	private volatile int freed;

	/**
	 * Volatile; set when the attempt was ended by a timeout, a cancellation or a move to
	 * another topic.
	 */
	private volatile boolean cutOff;

	/** Worker thread only. */
	private boolean hasAsyncResult;

	/** Worker thread only. */
	private boolean rolledBack;

	/** Worker thread only. */
	private CallCondition callCondition = CallCondition.NONE;

	/** Volatile; set before any other thread can report a failure. */
	private volatile boolean called;

	/** Volatile; set by the worker before the handler runs. */
	private volatile @Nullable SharedCall sharedCall;

	/** Volatile; set by the worker before the handler runs. */
	private volatile @Nullable OpenSends sends;

	/** Volatile; written by the worker. */
	private volatile boolean holdsPermit;

	/** Volatile; set once, by the worker. */
	private volatile @Nullable Long firstPermitNanos;

	/** Volatile; set once the method and its result have ended. */
	private volatile boolean unacknowledged;

	/** Volatile; whether the handler has reported a result, even a late one. */
	private volatile boolean answered;

	/** Volatile; set by the worker. */
	private volatile boolean isParked;

	/** Volatile; created by the worker, and only in an ordered queue. */
	private volatile @Nullable LaterWork laterWork;

	/**
	 * Volatile; null unless the handler is a plain {@code @KafkaListener} that runs as a
	 * queue (an adopted listener).
	 */
	private volatile @Nullable CallNotes notes;

	public Attempt(Delivery delivery, ConsumerRecord<byte[], byte[]> record, int number,
			AttemptResultListener resultListener, int slot, TimeSource time, long timeoutNanos, Circuit circuit) {
		super(delivery, record, number, time, timeoutNanos);
		this.resultListener = resultListener;
		this.slot = slot;
		this.circuit = circuit;
	}

	/**
	 * Claims the right to decide the attempt's result.
	 * @return {@code false} if the result was already decided
	 */
	public boolean claim() {
		return delivery().claim(this);
	}

	/**
	 * Ends the attempt without its handler's result, for example after a timeout. A
	 * result that arrives afterwards is late.
	 * @return {@code false} if the result was already decided
	 */
	public boolean cutOff() {
		if (!delivery().claim(this)) {
			return false;
		}
		this.cutOff = true;
		return true;
	}

	/** Whether the attempt's result is decided. */
	public boolean isDecided() {
		return !delivery().isOpen(this);
	}

	/**
	 * Whether the attempt was ended without its handler's result, so that a result that
	 * arrives now is late.
	 */
	public boolean isCutOff() {
		return this.cutOff;
	}

	/**
	 * Claims the right to release the slot, if the attempt is decided and its call is
	 * over.
	 * @return {@code true} if the caller must release the slot
	 */
	public boolean claimSlotIfEnded() {
		return needsNoSlot() && isDecided() && claimSlot();
	}

	private boolean needsNoSlot() {
		return hasEnded() || (this.isParked && hasLeft());
	}

	/** Reports the end of a call, once both its worker and its later work are done. */
	private void reportIfLeft() {
		if (needsNoSlot()) {
			this.resultListener.left(this);
		}
	}

	private void laterWorkEnded() {
		reportIfLeft();
		if (claimSlotIfEnded()) {
			this.resultListener.slotUnused(this.slot);
		}
	}

	/**
	 * Claims the right to release the slot, even if the handler is stuck.
	 * @return {@code true} if the caller must release the slot
	 */
	public boolean claimSlot() {
		return FREED.compareAndSet(this, 0, 1);
	}

	/** Whether the slot was released, or is about to be. */
	public boolean isSlotClaimed() {
		return this.freed == 1;
	}

	@Override
	public void expectAsyncResult() {
		this.hasAsyncResult = true;
	}

	/**
	 * Whether the result arrives after the handler has returned. Worker thread only.
	 * @return {@code false} if the handler's return is the result
	 */
	public boolean hasAsyncResult() {
		return this.hasAsyncResult;
	}

	/**
	 * Notes that the handler has ended, and that only {@link #acknowledge()} settles the
	 * record.
	 */
	public void awaitAcknowledgment() {
		this.unacknowledged = true;
	}

	/** Whether the handler has ended and left the record to {@link #acknowledge()}. */
	public boolean awaitsAcknowledgment() {
		return this.unacknowledged;
	}

	@Override
	public boolean isOrdered() {
		TaskQueue<Delivery> queue = delivery().queue();
		return queue != null && queue.isOrdered();
	}

	@Override
	public Runnable continuesLater(Runnable giveUp) {
		LaterWork work = Objects.requireNonNullElseGet(this.laterWork, LaterWork::new);
		work.begin(giveUp);
		this.laterWork = work;
		return () -> {
			work.end();
			laterWorkEnded();
		};
	}

	/** Whether its key waits for work that the handler has left to other threads. */
	public boolean hasLaterWork() {
		return this.laterWork != null;
	}

	/** Whether such work still runs. */
	public boolean isLaterWorkRunning() {
		LaterWork work = this.laterWork;
		return work != null && work.isRunning();
	}

	/**
	 * Notes that the record waits for the result of an adopted listener. That needs no
	 * slot, because the record itself holds its key. Worker thread only.
	 */
	public void markParked() {
		this.isParked = true;
	}

	/**
	 * Whether the call is over, so that the next call of its key may start. In an ordered
	 * queue, that includes its asynchronous work, and the answer of a handler that takes
	 * an {@link Acknowledgment}.
	 */
	public boolean hasEnded() {
		return hasLeft() && !isLaterWorkRunning() && !(this.unacknowledged && !this.answered && isOrdered());
	}

	/** Notes that no answer of the handler is outstanding. */
	public void markAnswered() {
		this.answered = true;
		if (this.unacknowledged) {
			laterWorkEnded();
		}
	}

	/**
	 * Once {@code max-timeout} has passed, stops waiting for an acknowledgment, and
	 * cancels the work whose end cannot be seen after a cancellation.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 */
	public void giveUpIfOverMaximum(long nowNanos) {
		if (isOverMaximum(nowNanos)) {
			markAnswered();
			LaterWork work = this.laterWork;
			if (work != null) {
				work.giveUp();
			}
		}
	}

	@Override
	public void called() {
		this.called = true;
	}

	/**
	 * Whether the handler was called.
	 * @return {@code false} if the attempt failed earlier, for example while its
	 * arguments were converted
	 */
	public boolean isCalled() {
		return this.called;
	}

	@Override
	public void enter() {
		super.enter();
		this.resultListener.entered(this);
	}

	@Override
	public void leave() {
		super.leave();
		reportIfLeft();
	}

	/**
	 * The calling thread starts the handler for a batch. A timeout of this attempt alone
	 * does not interrupt the thread.
	 * @param cancellation runs when the attempt is cancelled, and again when its
	 * postponed interrupt is due
	 * @param shared the call, or {@code null} if the batch has no other record
	 */
	public void enterBatch(Runnable cancellation, @Nullable SharedCall shared) {
		this.sharedCall = shared;
		enteredBatch(cancellation);
		onCancel(cancellation);
		this.resultListener.entered(this);
	}

	/** The handler of the batch has returned. */
	public void leaveBatch() {
		markLeft();
		reportIfLeft();
	}

	/**
	 * Whether the handler was called with several records. A failure or timeout then says
	 * nothing about this record.
	 */
	public boolean isInSharedCall() {
		return this.sharedCall != null;
	}

	/** Null unless the handler was called with several records. */
	public @Nullable SharedCall sharedCall() {
		return this.sharedCall;
	}

	/** Cancels the attempt, because its record was released unsettled. */
	public void abandon() {
		this.cutOff = true;
		this.resultListener.abandoned(this);
		cancel();
	}

	/**
	 * Whether the attempt must time out, because its deadline has passed without a
	 * result.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 */
	public boolean isOverdue(long nowNanos) {
		return nanosLeft(nowNanos) <= 0 && !isDecided();
	}

	/**
	 * Whether the handler must be cancelled although the attempt has its result. For
	 * example, a handler acknowledges its record and then hangs beyond the deadline. That
	 * result still applies, but the handler still holds the slot.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 */
	public boolean isOverdueAfterResult(long nowNanos) {
		return nanosLeft(nowNanos) <= 0 && isDecided() && !isCancelled() && !hasEnded();
	}

	/** Whether the handler holds a permit of a connection pool. */
	public boolean holdsPermit() {
		return this.holdsPermit;
	}

	public void setHoldsPermit(boolean holdsPermit) {
		this.holdsPermit = holdsPermit;
		if (holdsPermit && this.firstPermitNanos == null) {
			this.firstPermitNanos = nanoTime();
		}
	}

	/** When the handler got its first permit, or null if it has had none. */
	public @Nullable Long firstPermitNanos() {
		return this.firstPermitNanos;
	}

	/** Circuit that counts the attempt's outcome. */
	public Circuit circuit() {
		return this.circuit;
	}

	/** The outage pause that decides about its record, whether or not it is in effect. */
	public OutagePause outagePause() {
		return this.circuit.pauseOf(delivery().tenantOrNull());
	}

	/** The time on a clock that stops while its record is paused. */
	public long workingNanos(long nowNanos) {
		return this.circuit.workingNanos(delivery().tenantOrNull(), nowNanos);
	}

	/** Number of the slot that the attempt occupies. */
	public int slot() {
		return this.slot;
	}

	@Override
	public List<Attempt> attempts() {
		return List.of(this);
	}

	@Override
	public void requireOpen() {
		if (!mayBeCalled()) {
			postpone();
			throw new AttemptEndedException();
		}
	}

	/** Whether its handler may still be called. Worker thread only. */
	public boolean mayBeCalled() {
		return this.callCondition.mayCall(delivery()) && !isDecided();
	}

	/** Worker thread only, before the handler is called. */
	public void setCallCondition(CallCondition condition) {
		this.callCondition = condition;
	}

	@Override
	public void omit(Attempt attempt) {
		// Nothing to remove: the caller reports a result for the only record instead.
	}

	@Override
	public void awaitSends(OpenSends open) {
		this.sends = open;
	}

	@Override
	public CallSends sends() {
		return this.callSends;
	}

	@Override
	public void markUndone() {
		// An exception follows, which fails the attempt.
	}

	/** Reports that the record had already been processed. */
	public void duplicate() {
		this.resultListener.duplicate(this);
	}

	/** Rejects the record, because its work is committed but a later send has failed. */
	void partlyCommitted(QueuePartialCommitException error) {
		if (!isDecided()) {
			this.resultListener.partlyCommitted(this, error);
		}
	}

	/** Reports that a filter has dropped the record. */
	public void filtered() {
		this.resultListener.filtered(this);
	}

	/** Reports that the record must run in a later call. This attempt is not counted. */
	public void postpone() {
		this.resultListener.notReached(this);
	}

	@Override
	public void handled() {
		AfterCommit.run(() -> {
			markAnswered();
			OpenSends.after(this.sends, () -> this.callSends.then(attempts(), () -> this.resultListener.handled(this)));
		}, this::rolledBack);
	}

	/**
	 * Handles the rollback of a transaction in which the record was acknowledged. On the
	 * worker it is only noted, because the handler may still throw the exception that
	 * caused the rollback.
	 */
	private void rolledBack() {
		if (isRunByCaller()) {
			this.rolledBack = true;
			markAnswered();
		}
		else {
			failed(new RolledBackException());
		}
	}

	/**
	 * Whether the handler acknowledged in a transaction that was then rolled back. Worker
	 * thread only.
	 * @return {@code true} if the attempt failed although the handler returned
	 */
	public boolean isRolledBack() {
		return this.rolledBack;
	}

	@Override
	public void failed(Throwable error) {
		markAnswered();
		this.resultListener.failed(this, error);
	}

	@Override
	public void ack() {
		handled();
	}

	@Override
	public void acknowledge() {
		handled();
	}

	@Override
	public boolean isOutOfOrderCommit() {
		return true;
	}

	@Override
	public void nack(Duration sleep) {
		retryAfter(sleep);
	}

	@Override
	public void retryAfter(Duration delay) {
		Duration left = delay.isNegative() ? Duration.ZERO : delay;
		markAnswered();
		run(() -> this.resultListener.retryAfter(this, left));
	}

	@Override
	public void reject(String reason) {
		markAnswered();
		run(() -> this.resultListener.rejected(this, reason));
	}

	/**
	 * What an adopted listener did with the record. The worker creates the notes on first
	 * use.
	 */
	public CallNotes notes() {
		CallNotes current = this.notes;
		if (current == null) {
			current = new CallNotes();
			this.notes = current;
		}
		return current;
	}

	public boolean hasNotes() {
		return this.notes != null;
	}

}
