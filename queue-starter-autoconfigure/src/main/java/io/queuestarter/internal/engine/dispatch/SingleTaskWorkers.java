package io.queuestarter.internal.engine.dispatch;

/**
 * Workers of a {@link Dispatcher} that run one task at a time.
 *
 * @param <T> type of the tasks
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
		int slot = next(Slots.NONE, 1);
		while (slot != Slots.NONE) {
			slot = next(ends(slot) ? slot : Slots.NONE, 0);
		}
	}

	private boolean ends(int slot) {
		try {
			return this.runner.run(this.allocator.slots.task(slot), slot);
		}
		catch (Throwable ex) {
			this.allocator.release(slot);
			throw ex;
		}
	}

	/** Releases the slot of the finished task, if any, and takes the next task. */
	private int next(int ended, int reservations) {
		int slot;
		int start;
		boolean room;
		this.allocator.lock.lock();
		try {
			this.allocator.ended(ended, reservations);
			TaskQueue<T> queue = this.allocator.mayTake() ? this.allocator.queues.next() : null;
			slot = (queue != null) ? this.allocator.take(queue) : Slots.NONE;
			start = this.allocator.reserve();
			room = queue != null && this.allocator.queues.isRoom(queue);
		}
		finally {
			this.allocator.lock.unlock();
		}
		this.allocator.tell(room, start);
		return slot;
	}

}
