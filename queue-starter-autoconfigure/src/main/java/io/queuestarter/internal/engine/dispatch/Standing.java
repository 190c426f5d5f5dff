package io.queuestarter.internal.engine.dispatch;

/**
 * The slots and waiting tasks of the scopes of a {@link RunPlan}, by their index there.
 * With it, a {@link Run} gives each slot to the scope that has the fewest, as the
 * {@link Turns} do. Each step changes a copy of its own, before others see that.
 */
final class Standing {

	/** One bit for each. */
	static final int MAX_SCOPES = Long.SIZE;

	static final int NONE = -1;

	private static final int SLOTS = 0;

	private static final int LEFT = 1;

	/** For each scope, its slots and its planned tasks that have not started. */
	private final int[] counts;

	/** The scopes with waiting tasks beyond the plan. */
	private long haveMore;

	/** No waiting scope outside of the plan has fewer slots. */
	private int fewestOfOthers = Integer.MAX_VALUE;

	/** Among scopes with as many slots, this one goes first. */
	private int turn;

	Standing(int scopes) {
		this.counts = new int[2 * scopes];
	}

	Standing(Standing before) {
		this.counts = before.counts.clone();
		this.haveMore = before.haveMore;
		this.fewestOfOthers = before.fewestOfOthers;
		this.turn = before.turn;
	}

	void add(int scope, int slots, int planned, boolean hasMore) {
		this.counts[2 * scope + SLOTS] = slots;
		this.counts[2 * scope + LEFT] = planned;
		this.haveMore |= hasMore ? 1L << scope : 0;
	}

	/** Notes that a scope with so many slots waits, which is not in the plan. */
	void leaveOut(int slots) {
		this.fewestOfOthers = Math.min(this.fewestOfOthers, slots);
	}

	/** Notes a free slot of a scope, or with {@link #NONE} of one outside of the plan. */
	void ended(int scope) {
		if (scope != NONE) {
			this.counts[2 * scope + SLOTS]--;
		}
		else if (this.fewestOfOthers != Integer.MAX_VALUE) {
			this.fewestOfOthers = Math.max(0, this.fewestOfOthers - 1);
		}
	}

	/** Notes a task that has got its key, and now waits. */
	void queued(int scope) {
		if (scope != NONE) {
			this.haveMore |= 1L << scope;
		}
		else {
			leaveOut(0);
		}
	}

	/** The scope whose turn it is, or {@link #NONE} unless it has a planned task. */
	int next() {
		int scopes = this.counts.length / 2;
		int best = NONE;
		for (int step = 0; step < scopes; step++) {
			int scope = (this.turn + step) % scopes;
			if ((left(scope) > 0 || (this.haveMore & 1L << scope) != 0)
					&& (best == NONE || slots(scope) < slots(best))) {
				best = scope;
			}
		}
		return (best != NONE && left(best) > 0 && slots(best) <= this.fewestOfOthers) ? best : NONE;
	}

	/** Gives a scope a slot for its next planned task. */
	void start(int scope) {
		this.counts[2 * scope + SLOTS]++;
		this.counts[2 * scope + LEFT]--;
		this.turn = scope + 1;
	}

	int slots(int scope) {
		return this.counts[2 * scope + SLOTS];
	}

	int left(int scope) {
		return this.counts[2 * scope + LEFT];
	}

}
