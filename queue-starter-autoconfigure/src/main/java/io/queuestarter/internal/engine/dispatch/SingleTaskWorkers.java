package io.queuestarter.internal.engine.dispatch;

/**
 * The loop that the worker threads of a {@link Dispatcher} run if there are no batches. A
 * worker runs one task after the other, and ends when it can take no further task. All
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
			int slot = next(Slots.NONE, true);
			while (slot != Slots.NONE) {
				boolean isFinished = runTask(slot);
				worker.callReturned();
				slot = next(isFinished ? slot : Slots.NONE, false);
			}
		}
	}

	/**
	 * Runs the task in a slot. Returns false if the task continues asynchronously and
	 * keeps the slot.
	 */
	private boolean runTask(int slot) {
		try {
			return this.runner.run(this.dispatcher.slots.task(slot), slot);
		}
		catch (Throwable ex) {
			this.dispatcher.workers.callFailed();
			this.dispatcher.release(slot);
			throw ex;
		}
	}

	/**
	 * Releases the slot of the finished task, if any, and takes the next task. If few
	 * tasks are left, it calls the low-mark listener, so that the consumer adds more.
	 * @param isNew whether the worker has just started
	 * @return the slot of the next task, or {@link Slots#NONE}
	 */
	private int next(int finishedSlot, boolean isNew) {
		int slot;
		int workersToStart;
		boolean lowMarkReached;
		this.dispatcher.lock.lock();
		try {
			this.dispatcher.workers.arrived(isNew);
			if (finishedSlot != Slots.NONE) {
				this.dispatcher.free(finishedSlot);
			}
			TaskQueue<T> queue = this.dispatcher.mayCall() ? this.dispatcher.waitingTasks.next() : null;
			slot = (queue != null) ? this.dispatcher.take(queue) : Slots.NONE;
			if (queue != null) {
				this.dispatcher.workers.callBegins();
			}
			workersToStart = this.dispatcher.reserveWorkers();
			lowMarkReached = queue != null && this.dispatcher.waitingTasks.isAtLowMark(queue);
		}
		finally {
			this.dispatcher.lock.unlock();
		}
		this.dispatcher.notifyAndStartWorkers(lowMarkReached, workersToStart);
		return slot;
	}

}
