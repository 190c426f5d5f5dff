package io.queuestarter.internal.engine.dispatch;

/**
 * The loop that the worker threads of a {@link Dispatcher} run if there are no batches. A
 * worker runs one task after the other, and ends when it can take no further task. All
 * workers share this object.
 */
final class SingleTaskWorkers<T> implements Runnable {

	private final SlotAllocator<T> allocator;

	private final TaskRunner<T> runner;

	SingleTaskWorkers(SlotAllocator<T> allocator, TaskRunner<T> runner) {
		this.allocator = allocator;
		this.runner = runner;
	}

	/** Main loop of a worker. */
	@Override
	public void run() {
		try (CallGate.Worker worker = this.allocator.workers.enter()) {
			int slot = next(Slots.NONE, 1);
			while (slot != Slots.NONE) {
				boolean isFinished = runTask(slot);
				worker.callReturned();
				slot = next(isFinished ? slot : Slots.NONE, 0);
			}
		}
	}

	/**
	 * Runs the task in a slot. Returns false if the task continues asynchronously and
	 * keeps the slot.
	 */
	private boolean runTask(int slot) {
		try {
			return this.runner.run(this.allocator.slots.task(slot), slot);
		}
		catch (Throwable ex) {
			this.allocator.callFailed();
			this.allocator.release(slot);
			throw ex;
		}
	}

	/**
	 * Releases the slot of the finished task, if any, and takes the next task. If few
	 * tasks are left, it calls the low-mark listener, so that the consumer adds more.
	 * @param reservations 1 in the first call of a new worker, which was counted as
	 * reserved until now; otherwise 0
	 * @return the slot of the next task, or {@link Slots#NONE}
	 */
	private int next(int finishedSlot, int reservations) {
		int slot;
		int workersToStart;
		boolean lowMarkReached;
		this.allocator.lock.lock();
		try {
			this.allocator.ended(finishedSlot, reservations);
			TaskQueue<T> queue = this.allocator.mayCall() ? this.allocator.waitingTasks.next() : null;
			slot = (queue != null) ? this.allocator.take(queue) : Slots.NONE;
			if (queue != null) {
				this.allocator.workers.callBegins();
			}
			workersToStart = this.allocator.reserveWorkers();
			lowMarkReached = queue != null && this.allocator.waitingTasks.isAtLowMark(queue);
		}
		finally {
			this.allocator.lock.unlock();
		}
		this.allocator.notifyAndStartWorkers(lowMarkReached, workersToStart);
		return slot;
	}

}
