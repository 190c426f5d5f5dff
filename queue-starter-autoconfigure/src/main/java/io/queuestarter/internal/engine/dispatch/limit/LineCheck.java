package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Finds out whether slow calls wait in a line at their service, or are slow by nature. It
 * adds a few slots in each round. If the calls get slower, they wait in a line, and all
 * added slots are taken back. <em>Not thread-safe.</em>
 */
final class LineCheck {

	/** The part of the limit that a round adds, and by which calls may get slower. */
	private static final double STEP = 0.1;

	/**
	 * Each line that is found doubles the rounds until the next check, up to this number.
	 */
	private static final int LONGEST_WAIT = 64;

	private int waitRounds = 1;

	private int roundsUntilCheck;

	/** The slots that the running check has added, or 0 if none runs. */
	private double added;

	/**
	 * Duration of the quickest round since the last check. The checks of other instances
	 * slow the other rounds.
	 */
	private double quickestNanos = Double.MAX_VALUE;

	/**
	 * Returns the slots to add to the limit after a round. The number is negative if they
	 * are taken back.
	 * @param isStalled whether the limit hardly rises, because calls are slower than
	 * usual
	 * @param share this instance's part of the calls that the service gets
	 */
	double afterRound(Rounds rounds, double limit, boolean isStalled, double share) {
		if (!isStalled && this.added == 0) {
			this.quickestNanos = Double.MAX_VALUE;
			return 0;
		}
		this.quickestNanos = Math.min(this.quickestNanos, rounds.latestNanos() * (1 + rounds.uncertainty()));
		if (this.added == 0 && this.roundsUntilCheck-- > 0) {
			return 0;
		}
		if (rounds.latestNanos() > this.quickestNanos * (1 + STEP + rounds.uncertainty())) {
			this.waitRounds = Math.min(LONGEST_WAIT, 2 * this.waitRounds);
			this.roundsUntilCheck = this.waitRounds;
			return -end();
		}
		// A line can stay as it is because other instances take slots back meanwhile. So
		// this instance must add as many calls as the whole group had.
		if (this.added * share >= Math.max(2, limit - this.added)) {
			rounds.takeLastAsUsual();
			end();
			return 0;
		}
		double step = Math.max(share, limit * STEP);
		this.added += step;
		return step;
	}

	/** Returns the slots that the check has added. */
	private double end() {
		double slots = this.added;
		this.added = 0;
		this.quickestNanos = Double.MAX_VALUE;
		return slots;
	}

}
