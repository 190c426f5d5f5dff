package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Measures how long successful tasks take now, and how long they usually take. The
 * {@link OverloadLimit} takes the difference as time that calls spend queueing at their
 * service.
 * <p>
 * Successes are averaged in rounds. A round lasts about as long as a task, and at least
 * 100 ms. The quickest round gives the usual duration: after rounds with tasks of 300,
 * 200 and 500 ms, the usual duration is 200 ms and the latest is 500 ms. <em>Not
 * thread-safe.</em>
 */
final class LatencyTracker {

	static final double MIN_ROUND_NANOS = 100_000_000;

	/**
	 * A round below this fraction of the usual duration shows that the service is still
	 * working off queued calls.
	 */
	private static final double FALLING = 0.8;

	/**
	 * A task is clearly slower if it exceeds the duration of the last round by this
	 * factor.
	 */
	private static final double RISING = 1.1;

	/**
	 * Caps the uncertainty, because tasks that return at once would make any round seem
	 * uncertain.
	 */
	private static final double MAX_UNCERTAINTY = 0.1;

	private long startNanos;

	private final Durations tasks = new Durations();

	private double lastNanos;

	private double uncertainty;

	private double usualNanos;

	private boolean isUsualKnown;

	/** Adds a success, and returns whether it ends a round. */
	boolean add(long startedNanos, long nowNanos) {
		// Idle time before the first task of a round is not part of the round.
		if (this.tasks.count() == 0 && (this.usualNanos == 0 || startedNanos - this.startNanos > 0)) {
			this.startNanos = startedNanos;
		}
		this.tasks.add(nowNanos - startedNanos);
		double duration = this.tasks.weightedNanos();
		if (nowNanos - this.startNanos < Math.max(MIN_ROUND_NANOS, 0.9 * duration)) {
			return false;
		}
		boolean isFirst = this.usualNanos == 0;
		this.isUsualKnown = !isFirst && duration > FALLING * this.usualNanos;
		this.usualNanos = isFirst ? duration : Math.min(duration, this.usualNanos);
		this.lastNanos = duration;
		this.uncertainty = Math.min(MAX_UNCERTAINTY, this.tasks.relativeError());
		this.startNanos = nowNanos;
		this.tasks.clear();
		return true;
	}

	/**
	 * Mean duration of the latest tasks. Each is weighted by its duration, because tasks
	 * that return at once say nothing about the service.
	 */
	double latestNanos() {
		return (this.tasks.count() > 0) ? Math.max(this.lastNanos, this.tasks.weightedNanos()) : this.lastNanos;
	}

	/**
	 * Weighted mean duration in the quickest round, in which tasks have queued least.
	 */
	double usualNanos() {
		return this.usualNanos;
	}

	/** The fraction by which the duration of the last round may be wrong by chance. */
	double uncertainty() {
		return this.uncertainty;
	}

	/**
	 * Makes the last round's duration the usual duration, because tasks now take longer
	 * without queueing.
	 */
	void takeLastAsUsual() {
		this.usualNanos = this.lastNanos;
	}

	/** Whether a task took clearly longer than those of the last round. */
	boolean isSlower(long nanos) {
		return this.lastNanos > 0 && nanos > Math.max(MIN_ROUND_NANOS, RISING * this.lastNanos);
	}

	/**
	 * Whether the usual duration is known: at least two rounds have ended, and durations
	 * have stopped falling.
	 */
	boolean isUsualKnown() {
		return this.isUsualKnown;
	}

}
