package io.queuestarter.internal.engine.dispatch;

/**
 * The slots that large tenants leave to small ones. Tasks arrive in bursts, so without a
 * reserve a slow tenant would take the slots of a quick one between two bursts.
 *
 * @param large number of tenants that use an equal share of the slots, or want to
 * @param hasSmall whether any other tenant was recently active
 * @param usedBySmall slots that those use together, on average
 * @param isSlow whether the calls of the largest tenant are slow
 */
record SlotReserve(int large, boolean hasSmall, double usedBySmall, boolean isSlow) {

	static final SlotReserve NONE = new SlotReserve(1, false, 0, false);

	/** At least one in this many slots is reserved. */
	private static final int PARTS = 16;

	/** Of fewer slots, one is no small reserve. */
	private static final int LEAST_SLOTS = 4;

	/** A tenant that would reach its share by growing this much counts as large. */
	private static final double GROWTH = 1.1;

	/**
	 * Divides the tenants. From the smallest on, each leaves the rest of its share to the
	 * larger ones. The largest always counts as large.
	 * @param used average slots of each tenant, in ascending order
	 * @param usedByOthers average slots of all small tenants that are not listed
	 * @param limit number of slots
	 * @param isSlow whether the calls of the largest tenant are slow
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

	private static boolean isSmall(double used, double largest, double share) {
		return used * GROWTH <= largest && (used * GROWTH + 1 < share || 2 * used < share);
	}

	/** Number of slots for the small tenants, used or not. */
	int slots(int limit) {
		if (this.hasSmall && !this.isSlow) {
			return limit / PARTS;
		}
		if (!this.hasSmall || limit < LEAST_SLOTS) {
			return 0;
		}
		int least = Math.max(1, limit / PARTS);
		return (int) Math.min(limit - 1.0, Math.max(least, this.usedBySmall + least / 2.0));
	}

	/** A tenant may take a free slot if it has fewer than this number. */
	int bound(int limit, int free) {
		int reserved = slots(limit);
		return (free > reserved) ? Integer.MAX_VALUE : Math.max(1, (limit - reserved) / this.large);
	}

}
