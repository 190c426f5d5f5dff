package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * The loop that the worker threads of a {@link Dispatcher} run if there are no batches. A
 * worker takes one {@link Run} after the other, and ends when it can take no further
 * task. All workers share this object.
 */
final class SingleTaskWorkers<T> implements Runnable {

	private final Dispatcher<T> dispatcher;

	private final TaskRunner<T> runner;

	SingleTaskWorkers(Dispatcher<T> dispatcher, TaskRunner<T> runner) {
		this.dispatcher = dispatcher;
		this.runner = runner;
	}

	/** Main loop of a worker. */
	@Override
	public void run() {
		try (CallGate.Worker worker = this.dispatcher.workers.enter()) {
			Run<T> run = next(null, false);
			while (run != null) {
				run = next(run, runTasks(run, worker));
			}
		}
	}

	/**
	 * Runs tasks until none is left, or one does not succeed at once. Returns false if
	 * that one continues asynchronously and keeps the slot.
	 */
	private boolean runTasks(Run<T> run, CallGate.Worker worker) {
		T task = this.dispatcher.slots.task(run.slot);
		while (true) {
			boolean isFinished = runTask(task, run.slot);
			worker.callReturned();
			if (!isFinished || !this.dispatcher.runs.hasSucceeded(task)) {
				return isFinished;
			}
			run.succeeded++;
			task = run.next();
			if (task == null) {
				return true;
			}
			this.dispatcher.slots.replace(run.slot, task);
		}
	}

	/** If the task throws, the timer takes the rest of its run back. */
	private boolean runTask(T task, int slot) {
		try {
			return this.runner.run(task, slot);
		}
		catch (Throwable ex) {
			this.dispatcher.workers.callFailed();
			this.dispatcher.release(slot);
			throw ex;
		}
	}

	/**
	 * Ends a run, and takes the next. If few tasks are left, it calls the low-mark
	 * listener, so that the consumer adds more.
	 * @param ended null if the worker has just started
	 * @return null if the worker must end
	 */
	private @Nullable Run<T> next(@Nullable Run<T> ended, boolean freesSlot) {
		long now = this.dispatcher.runs.nanoTime();
		Run<T> run;
		int workersToStart;
		boolean lowMarkReached;
		this.dispatcher.lock.lock();
		try {
			this.dispatcher.workers.arrived(ended == null);
			if (ended != null) {
				if (freesSlot) {
					this.dispatcher.free(ended.slot);
				}
				this.dispatcher.runs.ended(ended, now);
			}
			run = this.dispatcher.mayCall() ? this.dispatcher.runs.begin(now) : null;
			if (run != null) {
				this.dispatcher.workers.callBegins();
			}
			workersToStart = this.dispatcher.reserveWorkers();
			lowMarkReached = run != null && this.dispatcher.waitingTasks.isAtLowMark(run.queue(), 1 + run.laterTasks());
		}
		finally {
			this.dispatcher.lock.unlock();
		}
		this.dispatcher.notifyAndStartWorkers(lowMarkReached, workersToStart);
		return run;
	}

}
