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
			Slots.Slot<T> slot = next(Run.Caller.NEW_WORKER, null);
			while (slot != null) {
				boolean isFinished = runTask(slot);
				worker.callReturned();
				slot = next(Run.Caller.WORKER, isFinished ? slot : null);
			}
		}
	}

	private boolean runTask(Slots.Slot<T> slot) {
		try {
			return this.runner.run(slot.occupant().task, slot.number);
		}
		catch (Throwable ex) {
			this.dispatcher.workers.callFailed();
			this.dispatcher.release(slot.number);
			throw ex;
		}
	}

	/**
	 * Frees a slot, and takes the next task.
	 * @param ended null if the worker has no slot, or its task keeps the slot
	 * @return the slot of the next task, or null if the worker must end
	 */
	private Slots.@Nullable Slot<T> next(Run.Caller caller, Slots.@Nullable Slot<T> ended) {
		Run.Step<T> step = this.dispatcher.stepOrLock(caller, ended);
		if (step != null) {
			return step.slot;
		}
		try {
			this.dispatcher.workers.arrived(caller == Run.Caller.NEW_WORKER);
			if (ended != null) {
				this.dispatcher.free(ended);
			}
			Entry<T> entry = this.dispatcher.mayCall() ? this.dispatcher.next() : null;
			if (entry == null) {
				return null;
			}
			this.dispatcher.workers.callBegins();
			return this.dispatcher.take(entry);
		}
		finally {
			this.dispatcher.unlockAndGoOn();
		}
	}

}
