package io.queuestarter.internal.engine.delivery.attempt;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Decides when an {@link Attempt} gives up its slot. <em>Thread-safe.</em>
 */
/*
 * The slot is released once the attempt is decided and its handler has returned. The
 * deciding thread and the worker both check for that, and a compare-and-set ensures that
 * only one of them releases the slot. In an ordered queue, the slot holds the key. So it
 * also waits for the call's asynchronous work, and the thread that ends it checks, too.
 */
public final class SlotHold {

	private static final AtomicIntegerFieldUpdater<SlotHold> FREED = AtomicIntegerFieldUpdater
		.newUpdater(SlotHold.class, "freed");

	private final Attempt attempt;

	private final AttemptResultListener resultListener;

	private final int number;

	/** 1 once the slot was released. */
	private volatile int freed;

	/** Volatile; set once the method and its result have ended. */
	private volatile boolean unacknowledged;

	/** Volatile; whether the handler has reported a result, even a late one. */
	private volatile boolean answered;

	/** Volatile; set by the worker. */
	private volatile boolean isParked;

	/** Volatile; created by the worker, and only in an ordered queue. */
	private volatile @Nullable LaterWork laterWork;

	SlotHold(Attempt attempt, AttemptResultListener resultListener, int number) {
		this.attempt = attempt;
		this.resultListener = resultListener;
		this.number = number;
	}

	/** Number of the slot. */
	public int slot() {
		return this.number;
	}

	/**
	 * Claims the right to release the slot, if the attempt is decided and its call is
	 * over.
	 * @return {@code true} if the caller must release the slot
	 */
	public boolean claimSlotIfEnded() {
		return needsNoSlot() && this.attempt.isDecided() && claimSlot();
	}

	private boolean needsNoSlot() {
		return hasEnded() || (this.isParked && this.attempt.cancellation().hasLeft());
	}

	/** Reports the end of a call, once both its worker and its later work are done. */
	void reportIfLeft() {
		if (needsNoSlot()) {
			this.resultListener.left(this.attempt);
		}
	}

	private void laterWorkEnded() {
		reportIfLeft();
		if (claimSlotIfEnded()) {
			this.resultListener.slotUnused(this.number);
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

	/**
	 * Notes that the handler has ended, and that only {@link Attempt#acknowledge()}
	 * settles the record.
	 */
	public void awaitAcknowledgment() {
		this.unacknowledged = true;
	}

	/**
	 * Whether the handler has ended and left the record to {@link Attempt#acknowledge()}.
	 */
	public boolean awaitsAcknowledgment() {
		return this.unacknowledged;
	}

	/** See {@link HandlerCall#continuesLater}. */
	Runnable continuesLater(Runnable giveUp) {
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
		return this.attempt.cancellation().hasLeft() && !isLaterWorkRunning()
				&& !(this.unacknowledged && !this.answered && this.attempt.isOrdered());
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
		if (this.attempt.clock().isOverMaximum(nowNanos)) {
			markAnswered();
			LaterWork work = this.laterWork;
			if (work != null) {
				work.giveUp();
			}
		}
	}

}
