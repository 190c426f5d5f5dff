package io.queuestarter.internal.engine.dispatch;

/**
 * Workers of a {@link Dispatcher} that run one task at a time.
 *
 * @param <T> type of the tasks
 */
final class Singles<T> implements Runnable {

	private final Roster<T> roster;

	private final TaskRunner<T> runner;

	Singles(Roster<T> roster, TaskRunner<T> runner) {
		this.roster = roster;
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
			return this.runner.run(this.roster.slots.task(slot), slot);
		}
		catch (Throwable ex) {
			this.roster.release(slot);
			throw ex;
		}
	}

	/** Releases the slot of the finished task, if any, and takes the next task. */
	private int next(int ended, int reservations) {
		int slot;
		int start;
		boolean room;
		this.roster.lock.lock();
		try {
			this.roster.ended(ended, reservations);
			TaskQueue<T> queue = this.roster.mayTake() ? this.roster.queues.next() : null;
			slot = (queue != null) ? this.roster.take(queue) : Slots.NONE;
			start = this.roster.reserve();
			room = queue != null && this.roster.queues.isRoom(queue);
		}
		finally {
			this.roster.lock.unlock();
		}
		this.roster.tell(room, start);
		return slot;
	}

}
