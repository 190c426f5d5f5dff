package io.queuestarter.internal.engine.delivery.attempt;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The part of an {@link Attempt} that has a deadline and can be cancelled by other
 * threads. The "task" is the call of the handler on a worker thread. Cancelling sets a
 * flag, interrupts the worker and runs an action, which cancels an asynchronous result.
 * The worker of a batch is not interrupted here, because it also runs other records.
 * <p>
 * On a virtual thread, an interrupt closes the socket that the call waits for. The call
 * then returns, while the server works on. So the interrupt is <em>postponed</em> if the
 * real end matters: in an ordered queue, where the next record of the key must not
 * overtake that work, and in a database, where each closed connection leaves a session
 * behind. <em>Thread-safe.</em>
 */
/*
 * The interrupt must not hit the next task of the same thread. So worker and canceller
 * both remove the thread from a field by compare-and-set.
 *
 * The canceller puts a marker there while it interrupts. A worker that finds the marker
 * spins until the interrupt has arrived, then clears its interrupt flag.
 */
public abstract class Interruptible {

	private static final Logger LOGGER = LoggerFactory.getLogger(Interruptible.class);

	private static final Object INTERRUPTING = new Object();

	private static final AtomicReferenceFieldUpdater<Interruptible, @Nullable Object> RUNNER = AtomicReferenceFieldUpdater
		.newUpdater(Interruptible.class, Object.class, "runner");

	private static final AtomicReferenceFieldUpdater<Interruptible, @Nullable Runnable> CANCELLATION = AtomicReferenceFieldUpdater
		.newUpdater(Interruptible.class, Runnable.class, "cancellation");

	private final long openedNanos;

	/** How long the task may run. Volatile; only grows. */
	private volatile long timeoutNanos;

	/** Volatile; null until the task first waits for a permit. Written by the worker. */
	private volatile @Nullable PermitWaits waits;

	/** Set by the worker; removed by worker or canceller, by compare-and-set. */
	private volatile @Nullable Object runner;

	/** Volatile; set by the canceller, and cleared with the interrupt. */
	private volatile boolean isInterruptPostponed;

	private volatile boolean cancelled;

	/**
	 * The worker, if it must not be interrupted: it runs the batch that contains this
	 * task, or has had its interrupt.
	 */
	private volatile @Nullable Thread uninterruptedRunner;

	/**
	 * Interrupts the batch that contains this task, unless another task still needs it.
	 */
	private volatile @Nullable Runnable batchInterrupt;

	/** Set by the worker when the handler has returned. */
	private volatile boolean left;

	@SuppressWarnings("unused") // Read by its updater
	private volatile @Nullable Runnable cancellation;

	Interruptible(long openedNanos, long timeoutNanos) {
		this.openedNanos = openedNanos;
		this.timeoutNanos = timeoutNanos;
	}

	/** When the task got its slot, in {@link TimeSource#nanoTime()}. */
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

	/** How long the task has run, without its waits for permits. */
	public long elapsedNanos(long nowNanos) {
		PermitWaits known = this.waits;
		if (known == null) {
			return nowNanos - this.openedNanos;
		}
		return (known.isWaiting ? known.sinceNanos : nowNanos) - this.openedNanos - known.totalNanos;
	}

	/**
	 * Stops the task's time while it waits for a permit of a connection pool. Worker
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

	/** Time until the deadline; negative once that has passed. */
	public long nanosLeft(long nowNanos) {
		return this.timeoutNanos - elapsedNanos(nowNanos);
	}

	/**
	 * Moves the deadline to {@code nanos} from now, but never backwards, and at most to
	 * {@code maxTotalNanos} after the start. An overdue or cancelled task is not
	 * extended.
	 * @return whether the task now has at least the requested time
	 */
	synchronized boolean extend(long nowNanos, long nanos, long maxTotalNanos) {
		long elapsed = elapsedNanos(nowNanos);
		long left = this.timeoutNanos - elapsed;
		if (left <= 0 || this.cancelled) {
			return false;
		}
		long granted = Math.max(left, Math.min(nanos, maxTotalNanos - elapsed));
		this.timeoutNanos = elapsed + granted;
		return granted >= nanos;
	}

	/**
	 * Whether at least half of the time from the start to the deadline has passed. Only
	 * then may a running record be cancelled for blocking its partition.
	 */
	public boolean isHalfOver(long nowNanos) {
		return elapsedNanos(nowNanos) >= this.timeoutNanos / 2;
	}

	/**
	 * The calling thread starts the task. If the task is already cancelled, the thread is
	 * interrupted at once.
	 */
	public void enter() {
		Thread worker = Thread.currentThread();
		this.runner = worker;
		if (this.cancelled && RUNNER.compareAndSet(this, worker, null)) {
			this.uninterruptedRunner = worker;
			worker.interrupt();
		}
	}

	/**
	 * The calling thread has finished the task. Clears its interrupt flag.
	 */
	public void leave() {
		if (!RUNNER.compareAndSet(this, Thread.currentThread(), null)) {
			while (this.runner == INTERRUPTING) {
				Thread.onSpinWait();
			}
		}
		Thread.interrupted();
		markLeft();
	}

	/** The calling thread starts the batch that contains this task. */
	void enteredBatch(Runnable interrupt) {
		this.batchInterrupt = interrupt;
		this.uninterruptedRunner = Thread.currentThread();
	}

	/** Notes that the handler has returned, for this task alone or for its batch. */
	void markLeft() {
		this.left = true;
	}

	/** Whether the handler has returned. */
	public boolean hasLeft() {
		return this.left;
	}

	/** Whether the calling thread runs the task. */
	boolean isRunByCaller() {
		return this.runner == Thread.currentThread();
	}

	/**
	 * Sets the action to run on cancellation.
	 * @param action the action; runs once, or at once if the task is already cancelled
	 */
	public void onCancel(Runnable action) {
		this.cancellation = action;
		if (this.cancelled) {
			runCancellation();
		}
	}

	private void runCancellation() {
		Runnable action = CANCELLATION.getAndSet(this, null);
		if (action == null) {
			return;
		}
		try {
			action.run();
		}
		catch (RuntimeException ex) {
			// The timer and consumer threads call this and must not fail.
			LOGGER.warn("Could not cancel the asynchronous result of {}", this, ex);
		}
	}

	/** Whether the next task of its key waits for the end of this one. */
	public abstract boolean isOrdered();

	/**
	 * Cancels the task: sets the flag, interrupts the worker or postpones that, and runs
	 * the cancellation action.
	 */
	public void cancel() {
		if (!this.cancelled) {
			Thread running = worker();
			this.isInterruptPostponed = running != null && running.isVirtual()
					&& (isOrdered() || DatabaseWaits.isInDriver(running));
		}
		this.cancelled = true;
		if (!this.isInterruptPostponed) {
			interrupt();
		}
		runCancellation();
	}

	/** Whether the task is cancelled, but its worker has not had its interrupt yet. */
	public boolean isInterruptPostponed() {
		return this.isInterruptPostponed;
	}

	/** Interrupts the worker of a cancelled task, unless that has been done. */
	public void interrupt() {
		this.isInterruptPostponed = false;
		Object thread = this.runner;
		if (thread instanceof Thread worker && RUNNER.compareAndSet(this, worker, INTERRUPTING)) {
			this.uninterruptedRunner = worker;
			worker.interrupt();
			this.runner = null;
		}
		Runnable ofBatch = this.batchInterrupt;
		if (ofBatch != null) {
			ofBatch.run();
		}
	}

	/** The thread that runs the task, or null if none does. */
	public @Nullable Thread worker() {
		return this.left ? null : (this.runner instanceof Thread own) ? own : this.uninterruptedRunner;
	}

	/**
	 * What the thread of the task is doing, down to the call of the handler.
	 * @return stack frames, the innermost first; empty if no thread runs the task
	 */
	public List<StackTraceElement> stack() {
		Thread worker = worker();
		if (worker == null) {
			return List.of();
		}
		List<StackTraceElement> frames = Arrays.stream(worker.getStackTrace())
			.takeWhile((frame) -> !frame.getClassName().startsWith("org.springframework.messaging.")
					&& !frame.getClassName().startsWith("io.queuestarter.internal.engine.handler."))
			.filter((frame) -> !frame.getClassName().contains(".reflect."))
			.map((frame) -> new StackTraceElement(frame.getClassName(), frame.getMethodName(), frame.getFileName(),
					frame.getLineNumber()))
			.toList();
		// Meanwhile the thread may have begun another task.
		return this.left ? List.of() : frames;
	}

	public boolean isCancelled() {
		return this.cancelled;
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
