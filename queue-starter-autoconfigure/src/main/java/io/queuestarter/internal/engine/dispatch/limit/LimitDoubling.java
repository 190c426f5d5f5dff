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

	private static final int INITIAL_LIMIT = 16;

	private static final int MIN_INITIAL_LIMIT = 4;

	private static final int MIN_TASKS_PER_ROUND = 12;

	/**
	 * Number of tasks that must confirm a slower round, unless their durations hardly
	 * vary.
	 */
	private static final int CONFIRMING_TASKS = 36;

	/** Up to this relative standard error, durations count as hardly varying. */
	private static final double SMALL_ERROR = 0.03;

	/**
	 * The limit is too high if the service is full, and the round is longer than the
	 * previous round by more than this factor plus a margin for noise.
	 */
	private static final double SLOWER = 1.3;

	/**
	 * The service counts as full if the mean duration of a task grows by more than this
	 * factor from one round to the next.
	 */
	private static final double SLOWER_TASKS = 1.1;

	/**
	 * The service also counts as full if the duration of a round grows by more than this
	 * factor. Twice the tasks then take nearly twice the time or more, so the throughput
	 * has hardly risen.
	 */
	private static final double NO_GAIN = 1.7;

	/** Standard errors by which chance may make a round longer. */
	private static final double NOISE_MARGIN = 3;

	private final int maxLimit;

	private double exactLimit;

	private boolean isOver;

	/** Duration of the last round; 0 before the first. */
	private double roundNanos;

	/** Duration of the last round, divided by that of the round before. */
	private double lastSlowdown;

	/** Mean duration of the tasks that ended in the last round. */
	private double taskNanos;

	LimitDoubling(int maxLimit) {
		this.maxLimit = maxLimit;
		this.exactLimit = Math.min(INITIAL_LIMIT, maxLimit);
	}

	double exactLimit() {
		return this.exactLimit;
	}

	boolean isOver() {
		return this.isOver;
	}

	/** Scales the first limit by this instance's fraction of the group's partitions. */
	void share(double share) {
		if (this.roundNanos == 0) {
			this.exactLimit = Math.min(this.maxLimit, Math.max(MIN_INITIAL_LIMIT, Math.ceil(INITIAL_LIMIT * share)));
		}
	}

	/**
	 * Ends the round and sets the next limit, if enough tasks have succeeded.
	 * @param nanos the time in which the tasks succeeded
	 * @return {@code false} if more tasks must be measured first
	 */
	boolean endRound(Durations tasks, long nanos) {
		if (tasks.count() < Math.max(this.exactLimit, MIN_TASKS_PER_ROUND)) {
			return false;
		}
		double round = nanos * this.exactLimit / tasks.count();
		double slowdown = (this.roundNanos > 0) ? round / this.roundNanos : 1;
		// A slightly longer round does not prove that the service is full. If a few
		// tasks are very slow, they occupy more and more slots over time, which makes
		// rounds longer even if the service has spare capacity.
		boolean isServiceFull = slowdown > NO_GAIN || tasks.meanNanos() > SLOWER_TASKS * this.taskNanos;
		boolean isTooHigh = isServiceFull && slowdown > SLOWER + NOISE_MARGIN * tasks.relativeError();
		if (isTooHigh && tasks.count() < CONFIRMING_TASKS && tasks.relativeError() > SMALL_ERROR) {
			return false;
		}
		// Noise may have hidden that the previous limit was too high already, so its
		// slowdown counts, too. At most two doublings are undone, a factor of 4.
		double overshoot = Math.min(4, slowdown * Math.max(1, this.lastSlowdown));
		this.isOver = isTooHigh || this.exactLimit == this.maxLimit;
		this.exactLimit = isTooHigh ? Math.max(1, this.exactLimit / overshoot)
				: Math.min(this.maxLimit, 2 * this.exactLimit);
		this.roundNanos = round;
		this.lastSlowdown = slowdown;
		this.taskNanos = tasks.meanNanos();
		return true;
	}

}
