package io.queuestarter.internal.engine.dispatch.limit;

/**
 * The first phase of an {@link AdaptiveLimit}, which finds a rough limit quickly. The
 * limit doubles after each round, until that makes tasks slower. A round is the time in
 * which as many tasks succeed as the limit allows in flight.
 * <p>
 * For example, a round takes 100 ms with the limits 16 and 32, but 200 ms with 64. The
 * service then gains nothing from 64, so the phase ends with 64 / 2 = 32. <em>Not
 * thread-safe.</em>
 */
final class LimitDoubling {

	private static final int START = 16;

	private static final int LEAST_START = 4;

	private static final int LEAST_TASKS = 12;

	/**
	 * Number of tasks that must confirm a slower round, unless their durations hardly
	 * vary.
	 */
	private static final int SURE_TASKS = 36;

	/** Up to this relative standard error, durations count as hardly varying. */
	private static final double SURE_ERROR = 0.03;

	/** A doubled limit that makes a round this much longer was too high. */
	private static final double SLOWER = 1.3;

	/** Tasks that take this much longer than in the last round have been slowed. */
	private static final double SLOWER_TASKS = 1.1;

	/** A round that is this much longer has hardly gained from the doubled limit. */
	private static final double NO_GAIN = 1.7;

	/** Standard errors by which chance may make a round longer. */
	private static final double CHANCE = 3;

	private final int most;

	private double level;

	private boolean isOver;

	/** Duration of the last round; 0 before the first. */
	private double roundNanos;

	/** Duration of the last round, divided by that of the round before. */
	private double slower;

	/** Mean duration of the tasks that ended in the last round. */
	private double taskNanos;

	LimitDoubling(int most) {
		this.most = most;
		this.level = Math.min(START, most);
	}

	double level() {
		return this.level;
	}

	boolean isOver() {
		return this.isOver;
	}

	/** Scales the first limit by this instance's fraction of the group's partitions. */
	void share(double share) {
		if (this.roundNanos == 0) {
			this.level = Math.min(this.most, Math.max(LEAST_START, Math.ceil(START * share)));
		}
	}

	/**
	 * Ends the round and sets the next limit, if enough tasks have succeeded.
	 * @param nanos the time in which the tasks succeeded
	 * @return {@code false} if more tasks must be measured first
	 */
	boolean endRound(Durations tasks, long nanos) {
		if (tasks.count() < Math.max(this.level, LEAST_TASKS)) {
			return false;
		}
		double round = nanos * this.level / tasks.count();
		double longer = (this.roundNanos > 0) ? round / this.roundNanos : 1;
		// A longer round alone proves little, because rare slow tasks accumulate in the
		// slots at any limit.
		boolean isServiceFull = longer > NO_GAIN || tasks.meanNanos() > SLOWER_TASKS * this.taskNanos;
		boolean isTooHigh = isServiceFull && longer > SLOWER + CHANCE * tasks.error();
		if (isTooHigh && tasks.count() < SURE_TASKS && tasks.error() > SURE_ERROR) {
			return false;
		}
		// Noise may have hidden that the previous limit was too high already, so its
		// slowdown counts, too.
		double beyond = Math.min(4, longer * Math.max(1, this.slower));
		this.isOver = isTooHigh || this.level == this.most;
		this.level = isTooHigh ? Math.max(1, this.level / beyond) : Math.min(this.most, 2 * this.level);
		this.roundNanos = round;
		this.slower = longer;
		this.taskNanos = tasks.meanNanos();
		return true;
	}

}
