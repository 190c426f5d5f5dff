package io.queuestarter.internal.engine.dispatch;

/**
 * Decides whether the next free slot goes to the backlog of {@code fresh-first}. The task
 * queues of that backlog <em>yield</em>, which means that they let new records go first.
 * This class gives them a fifth of the slots, so that the backlog does not starve. The
 * {@link Dispatcher}'s lock guards all state.
 */
/*
 * The share is a fifth of the slots in use and not of all slots, because a rate limit may
 * leave most slots empty. With 20 slots in use, the backlog gets 4. With 3 in use, its
 * share is less than a whole slot, so it gets every fifth start instead.
 */
final class BacklogShare {

	/** The yielding queues get one in this many slots. */
	private static final int ONE_IN = 5;

	private int running;

	/** Running tasks of the queues that yield. */
	private int yielding;

	/**
	 * Tasks of other queues that have started since the last task of a yielding queue.
	 */
	private int otherStarts;

	void started(TaskQueue<?> queue) {
		count(queue, 1);
		this.otherStarts = queue.yields ? 0 : Math.min(this.otherStarts + 1, ONE_IN);
	}

	void ended(TaskQueue<?> queue) {
		count(queue, -1);
	}

	private void count(TaskQueue<?> queue, int change) {
		queue.running += change;
		this.running += change;
		this.yielding += queue.yields ? change : 0;
	}

	/** Number of running tasks of the queues that yield. */
	int runningOfYielding() {
		return this.yielding;
	}

	/** Sets whether a queue yields, and counts its running tasks accordingly. */
	void setYielding(TaskQueue<?> queue, boolean yields) {
		int tasks = queue.running;
		count(queue, -tasks);
		queue.yields = yields;
		count(queue, tasks);
	}

	/**
	 * Whether a yielding queue should get the next slot. It does if the backlog then has
	 * at most a fifth of the slots in use. If the backlog lacks less than a whole slot of
	 * that share, it gets the slot only after four other tasks have started.
	 */
	boolean isDue() {
		int slots = this.running + 1;
		return ONE_IN * (this.yielding + 1) <= slots
				|| (ONE_IN * this.yielding < slots && this.otherStarts >= ONE_IN - 1);
	}

}
