package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Finds out whether slow calls are queueing at an overloaded service, or are slow by
 * nature. Without this probe, a limit that timeouts have lowered would stay low if calls
 * have become slower for good.
 * <p>
 * The probe adds a tenth to the limit after each round, which lasts about as long as a
 * call: 20, 22, 24.2 and so on. If calls get over a tenth slower, they are queueing, and
 * all added slots are taken back. If a single instance reaches 40 without that, the
 * current duration becomes the usual duration. <em>Not thread-safe.</em>
 */
final class QueueingProbe {

	/**
	 * The fraction of the limit that a round adds, and by which calls may get slower.
	 */
	private static final double STEP = 0.1;

	/**
	 * Each probe that finds queueing doubles the rounds until the next probe, up to this
	 * number.
	 */
	private static final int MAX_WAIT_ROUNDS = 64;

	private int waitRounds = 1;

	private int roundsUntilProbe;

	/** The slots that the running probe has added, or 0 if no probe runs. */
	private double addedSlots;

	/**
	 * Duration of the quickest round since the last probe. It is the baseline, because
	 * the probes of other instances slow the other rounds.
	 */
	private double quickestNanos = Double.MAX_VALUE;

	/**
	 * Returns the slots to add to the limit after a round. The number is negative if they
	 * are taken back.
	 * @param isStalled whether the limit hardly rises, because calls are slower than
	 * usual
	 * @param share this instance's part of the calls that the service gets
	 */
	double afterRound(LatencyTracker latency, double limit, boolean isStalled, double share) {
		if (!isStalled && this.addedSlots == 0) {
			this.quickestNanos = Double.MAX_VALUE;
			return 0;
		}
		this.quickestNanos = Math.min(this.quickestNanos, latency.latestNanos() * (1 + latency.uncertainty()));
		if (this.addedSlots == 0 && this.roundsUntilProbe-- > 0) {
			return 0;
		}
		if (latency.latestNanos() > this.quickestNanos * (1 + STEP + latency.uncertainty())) {
			this.waitRounds = Math.min(MAX_WAIT_ROUNDS, 2 * this.waitRounds);
			this.roundsUntilProbe = this.waitRounds;
			return -end();
		}
		// Queueing calls may keep their duration because other instances take slots back
		// meanwhile. To rule that out, this instance must add as many calls as the whole
		// group had.
		if (this.addedSlots * share >= Math.max(2, limit - this.addedSlots)) {
			latency.takeLastAsUsual();
			end();
			return 0;
		}
		double step = Math.max(share, limit * STEP);
		this.addedSlots += step;
		return step;
	}

	/** Ends the probe, and returns the slots that it has added. */
	private double end() {
		double slots = this.addedSlots;
		this.addedSlots = 0;
		this.quickestNanos = Double.MAX_VALUE;
		return slots;
	}

}
