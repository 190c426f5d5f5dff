package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * The loop that the worker threads of a {@link Dispatcher} run if there are no batches. A
 * worker takes one task after the other, and ends when it can take no further one. All
 * workers share this object.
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
			Run.Caller caller = Run.Caller.NEW_WORKER;
			Slots.Slot<T> ended = null;
			boolean mayStep = true;
			while (true) {
				Run.Step<T> step = this.dispatcher.lock.stepOrLock(caller, ended, mayStep);
				Slots.Slot<T> slot = (step != null) ? step.slot : nextAndUnlock(caller, ended);
				if (slot == null) {
					return;
				}
				Stretch<T> stretch = (step != null) ? step.stretch : null;
				boolean isFinished = runTasks(slot, stretch, worker);
				caller = Run.Caller.WORKER;
				ended = isFinished ? slot : null;
				// Only the lock returns the rest of a stretch to its place.
				mayStep = isFinished || stretch == null;
			}
		}
	}

	/**
	 * Runs the task of a slot, and then those of a stretch, as long as they succeed.
	 * Returns false if the last continues asynchronously, and keeps the slot.
	 */
	private boolean runTasks(Slots.Slot<T> slot, @Nullable Stretch<T> stretch, CallGate.Worker worker) {
		Entry<T> entry = slot.occupant();
		while (true) {
			boolean isFinished = runTask(entry.task, slot.number);
			worker.callReturned();
			entry = (isFinished && stretch != null && this.dispatcher.lock.mayEndInRun(entry)) ? stretch.next() : null;
			if (entry == null) {
				return isFinished;
			}
			slot.put(entry);
		}
	}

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
	 * Frees a slot, takes the next task, and releases the lock.
	 * @param ended null if the worker has no slot, or its task keeps the slot
	 * @return the slot of the next task, or null if the worker must end
	 */
	private Slots.@Nullable Slot<T> nextAndUnlock(Run.Caller caller, Slots.@Nullable Slot<T> ended) {
		try {
			this.dispatcher.workers.arrived(caller == Run.Caller.NEW_WORKER);
			if (ended != null) {
				this.dispatcher.starts.free(ended);
			}
			Entry<T> entry = this.dispatcher.starts.mayCall() ? this.dispatcher.starts.next() : null;
			if (entry == null) {
				return null;
			}
			this.dispatcher.workers.callBegins();
			return this.dispatcher.starts.take(entry);
		}
		finally {
			this.dispatcher.lock.unlockAndGoOn();
		}
	}

}
