package io.queuestarter.internal.engine.dispatch.limit;

/**
 * The start of a {@link AdaptiveLimit}: the limit doubles with each round of tasks, until
 * that makes them slower. <em>Not thread-safe.</em>
 */
final class LimitDoubling {

	private static final int START = 16;

	private static final int LEAST_START = 4;

	private static final int LEAST_TASKS = 12;

	/** Tasks that must confirm a slower round, unless they all take as long. */
	private static final int SURE_TASKS = 36;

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

	/** By how much it was longer than the one before. */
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

	/** The instances divide the first limit by their share of the partitions. */
	void share(double share) {
		if (this.roundNanos == 0) {
			this.level = Math.min(this.most, Math.max(LEAST_START, Math.ceil(START * share)));
		}
	}

	/** Returns whether the tasks of some time were enough to end a round. */
	boolean endRound(Durations tasks, long nanos) {
		if (tasks.count() < Math.max(this.level, LEAST_TASKS)) {
			return false;
		}
		double round = nanos * this.level / tasks.count();
		double longer = (this.roundNanos > 0) ? round / this.roundNanos : 1;
		// Rare slow tasks gather in the slots at any limit, and lengthen a round, too.
		boolean isServiceFull = longer > NO_GAIN || tasks.meanNanos() > SLOWER_TASKS * this.taskNanos;
		boolean isTooHigh = isServiceFull && longer > SLOWER + CHANCE * tasks.error();
		if (isTooHigh && tasks.count() < SURE_TASKS && tasks.error() > SURE_ERROR) {
			return false;
		}
		// Chance may have hidden that the last limit was too high already.
		double beyond = Math.min(4, longer * Math.max(1, this.slower));
		this.isOver = isTooHigh || this.level == this.most;
		this.level = isTooHigh ? Math.max(1, this.level / beyond) : Math.min(this.most, 2 * this.level);
		this.roundNanos = round;
		this.slower = longer;
		this.taskNanos = tasks.meanNanos();
		return true;
	}

}
