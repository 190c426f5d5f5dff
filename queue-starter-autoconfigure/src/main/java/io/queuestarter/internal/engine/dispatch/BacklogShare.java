package io.queuestarter.internal.engine.dispatch;

/**
 * Decides whether the next slot belongs to the queues that yield. The
 * {@link Dispatcher}'s lock guards all state.
 */
/*
 * Their share is a fifth of the slots in use, because a rate limit may leave most slots
 * empty. If that is less than a whole slot, they get every fifth start instead.
 */
final class BacklogShare {

	private static final int PARTS = 5;

	private int running;

	/** Running tasks of the queues that yield. */
	private int yielding;

	/** Other tasks that have started since the last of those. */
	private int passed;

	void started(TaskQueue<?> queue) {
		count(queue, 1);
		this.passed = queue.yields ? 0 : Math.min(this.passed + 1, PARTS);
	}

	void ended(TaskQueue<?> queue) {
		count(queue, -1);
	}

	private void count(TaskQueue<?> queue, int change) {
		queue.running += change;
		this.running += change;
		this.yielding += queue.yields ? change : 0;
	}

	void set(TaskQueue<?> queue, boolean yields) {
		int tasks = queue.running;
		count(queue, -tasks);
		queue.yields = yields;
		count(queue, tasks);
	}

	boolean isDue() {
		int slots = this.running + 1;
		return PARTS * (this.yielding + 1) <= slots || (PARTS * this.yielding < slots && this.passed >= PARTS - 1);
	}

}
