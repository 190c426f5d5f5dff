package io.queuestarter.internal.engine.delivery.attempt;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets other threads cancel an {@link Attempt}. The "task" is the call of the handler on
 * a worker thread. Cancelling sets a flag, interrupts the worker and runs an action,
 * which cancels an asynchronous result. The worker of a batch is not interrupted here,
 * because it also runs other records.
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
public final class Cancellation {

	private static final Logger LOGGER = LoggerFactory.getLogger(Cancellation.class);

	private static final Object INTERRUPTING = new Object();

	private static final AtomicReferenceFieldUpdater<Cancellation, @Nullable Object> RUNNER = AtomicReferenceFieldUpdater
		.newUpdater(Cancellation.class, Object.class, "runner");

	private static final AtomicReferenceFieldUpdater<Cancellation, @Nullable Runnable> CANCELLATION = AtomicReferenceFieldUpdater
		.newUpdater(Cancellation.class, Runnable.class, "cancellation");

	private final Attempt attempt;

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

	Cancellation(Attempt attempt) {
		this.attempt = attempt;
	}

	/**
	 * The calling thread starts the task. If the task is already cancelled, the thread is
	 * interrupted at once.
	 */
	void enter() {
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
	void leave() {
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
	void onCancel(Runnable action) {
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
			LOGGER.warn("Could not cancel the asynchronous result of {}", this.attempt, ex);
		}
	}

	/**
	 * Cancels the task: sets the flag, interrupts the worker or postpones that, and runs
	 * the cancellation action.
	 */
	public void cancel() {
		if (!this.cancelled) {
			Thread running = worker();
			this.isInterruptPostponed = running != null && running.isVirtual()
					&& (this.attempt.isOrdered() || DatabaseWaits.isInDriver(running));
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

	boolean isCancelled() {
		return this.cancelled;
	}

}
