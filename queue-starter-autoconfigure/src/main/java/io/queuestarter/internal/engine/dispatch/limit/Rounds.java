package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Divides successes into rounds, each as long as a task, and follows how long tasks take.
 * <em>Not thread-safe.</em>
 */
final class Rounds {

	static final double SHORTEST_NANOS = 100_000_000;

	/** A round this much quicker than all before shows that a line is still shrinking. */
	private static final double FALLING = 0.8;

	private static final double RISING = 1.1;

	/** Tasks that return at once would make any round seem uncertain. */
	private static final double MOST_UNCERTAINTY = 0.1;

	private long startNanos;

	private final Durations tasks = new Durations();

	private double lastNanos;

	private double uncertainty;

	private double usualNanos;

	private boolean isSettled;

	/** Adds a success, and returns whether it ends a round. */
	boolean add(long startedNanos, long nowNanos) {
		if (this.tasks.count() == 0 && (this.usualNanos == 0 || startedNanos - this.startNanos > 0)) {
			this.startNanos = startedNanos;
		}
		this.tasks.add(nowNanos - startedNanos);
		double duration = this.tasks.weightedNanos();
		if (nowNanos - this.startNanos < Math.max(SHORTEST_NANOS, 0.9 * duration)) {
			return false;
		}
		boolean isFirst = this.usualNanos == 0;
		this.isSettled = !isFirst && duration > FALLING * this.usualNanos;
		this.usualNanos = isFirst ? duration : Math.min(duration, this.usualNanos);
		this.lastNanos = duration;
		this.uncertainty = Math.min(MOST_UNCERTAINTY, this.tasks.error());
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

	/** The same for the quickest round, in which tasks have waited least. */
	double usualNanos() {
		return this.usualNanos;
	}

	/** The part by which the duration of the last round may be wrong by chance. */
	double uncertainty() {
		return this.uncertainty;
	}

	/** The tasks have changed: they take longer now, although they do not wait. */
	void takeLastAsUsual() {
		this.usualNanos = this.lastNanos;
	}

	/** Whether a task took clearly longer than those of the last round. */
	boolean isSlower(long nanos) {
		return this.lastNanos > 0 && nanos > Math.max(SHORTEST_NANOS, RISING * this.lastNanos);
	}

	/** Whether the usual duration is known. */
	boolean isSettled() {
		return this.isSettled;
	}

}
