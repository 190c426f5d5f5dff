package io.queuestarter.internal.engine.dispatch;

/**
 * The slots that large scopes must leave free for small scopes. Tasks arrive in bursts,
 * so without a reserve a slow scope would take the slots of a quick scope between two
 * bursts.
 * <p>
 * With 160 slots, the reserve is a sixteenth, or 10 slots. If the largest scope has slow
 * calls, the reserve grows with the use by small scopes: if they use 20 slots, it is 20
 * plus half of 10, or 25.
 *
 * @param large number of scopes that use an equal share of the slots, or want to
 * @param hasSmall whether any other scope was recently active
 * @param usedBySmall slots that the small scopes use together, on average
 * @param isSlow whether the calls of the largest scope are slow
 */
record SlotReserve(int large, boolean hasSmall, double usedBySmall, boolean isSlow) {

	static final SlotReserve NONE = new SlotReserve(1, false, 0, false);

	/**
	 * While a small scope is active, at least one in this many slots is reserved, rounded
	 * down.
	 */
	private static final int ONE_IN = 16;

	/**
	 * Below this limit nothing is reserved, because even one slot would be a large part.
	 */
	private static final int MIN_LIMIT = 4;

	/** A scope that would reach its share by growing this much counts as large. */
	private static final double GROWTH = 1.1;

	/**
	 * Divides the scopes into small and large. Starting with the smallest, a scope is
	 * small if it uses clearly less than an equal share of the slots that the smaller
	 * scopes leave. The largest always counts as large.
	 * @param used average slots of each scope, in ascending order
	 * @param usedByOthers average slots of all small scopes that are not listed
	 */
	static SlotReserve of(double[] used, double usedByOthers, int limit, boolean isSlow) {
		double sum = usedByOthers;
		int small = 0;
		while (small < used.length - 1
				&& isSmall(used[small], used[used.length - 1], (limit - sum) / (used.length - small))) {
			sum += used[small++];
		}
		return new SlotReserve(Math.max(1, used.length - small), small > 0, sum, isSlow);
	}

	/**
	 * Whether a scope is small. Even with a tenth more slots, it must not exceed the
	 * largest scope, and must stay over one slot below the equal share. Using under half
	 * of the share is also far enough below it, which matters for shares of one or two
	 * slots.
	 */
	private static boolean isSmall(double used, double largest, double share) {
		return used * GROWTH <= largest && (used * GROWTH + 1 < share || 2 * used < share);
	}

	/** Number of slots for the small scopes, used or not. */
	int slots(int limit) {
		if (this.hasSmall && !this.isSlow) {
			return limit / ONE_IN;
		}
		if (!this.hasSmall || limit < MIN_LIMIT) {
			return 0;
		}
		int minReserve = Math.max(1, limit / ONE_IN);
		return (int) Math.min(limit - 1.0, Math.max(minReserve, this.usedBySmall + minReserve / 2.0));
	}

	/**
	 * A scope may take a free slot if it has fewer slots than this number. There is no
	 * bound while more slots are free than reserved. Otherwise the large scopes divide
	 * the unreserved slots: with a limit of 160, a reserve of 10 and two large scopes,
	 * the bound is 75.
	 */
	int bound(int limit, int free) {
		int reserved = slots(limit);
		return (free > reserved) ? Integer.MAX_VALUE : Math.max(1, (limit - reserved) / this.large);
	}

}
