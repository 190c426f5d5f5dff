package io.queuestarter.internal.engine.dispatch.limit;

import org.jspecify.annotations.Nullable;

/**
 * Searches for the number of tasks in flight at which the most tasks succeed per second.
 * <em>Not thread-safe.</em>
 */
/*
 * At the start, the limit doubles until tasks get slower. After that, time is divided
 * into measuring windows of a second or more. The limit is low in even windows and a
 * quarter higher in odd windows, for example 40 and 50. If clearly more tasks succeed per
 * second with 50, both limits rise; otherwise they fall. In the end they lie on either
 * side of the best limit.
 *
 * Windows follow the time of day, so all instances have their high limit at the same
 * time. If each instance tried alone, it would take throughput from the others, mistake
 * that for success, and all would grow until the service is overloaded. So the clocks
 * should differ by a tenth of a second at most.
 */
final class AdaptiveLimit {

	/**
	 * After timeouts, no higher limit is tried for this many windows of the length that
	 * the tasks need. The real windows can be three times as long.
	 */
	private static final int COOLDOWN_WINDOWS = 10;

	/** The high limit divided by the low limit. */
	private static final double STEP = 1.25;

	/** Scales how far a measured difference in throughput moves the limits. */
	private static final double GAIN = 2;

	/**
	 * Sets the gain in throughput that a higher limit must bring. For example, 50 instead
	 * of 40 tasks must bring about 4% more. The required gain grows with the limit, which
	 * also makes the limits of several instances converge.
	 */
	private static final double LIMIT_PENALTY = 0.05;

	/**
	 * With fewer tasks in a window, the measurement is noisy, so the limit moves less.
	 */
	private static final double ENOUGH_TASKS = 100;

	/** Fewer tasks may take equally long by chance. */
	private static final int MIN_EQUAL_TASKS = 4;

	/** Up to this relative standard error, a mean duration counts as exact. */
	private static final double EXACT_ERROR = 0.01;

	private static final long MIN_WINDOW_MILLIS = 1000;

	/** Tasks below this mean duration count as quick. */
	private static final long QUICK_MILLIS = 200;

	/** The shortest window, tripled six times. */
	private static final long MAX_WINDOW_MILLIS = 729_000;

	private static final double NANOS_PER_MILLI = 1_000_000;

	private int maxLimit;

	/** The low limit, unrounded. */
	private double exactLimit;

	private int limit;

	/** The first phase of the search; null once it is over. */
	private @Nullable LimitDoubling doubling;

	/** Whether tasks are quick enough to measure the throughput by counting them. */
	private boolean hasQuickTasks;

	private long steppedDownNanos;

	private boolean isCoolingDown;

	/** The shortest window in which a limit shows its effect. */
	private double neededWindowNanos = MIN_WINDOW_MILLIS * NANOS_PER_MILLI;

	private long windowMillis = MIN_WINDOW_MILLIS;

	/** Number of the current window since 1970. */
	private long window;

	private long startNanos;

	/** Tasks that succeeded in this window, or in this round of the doubling. */
	private final Durations ended = new Durations();

	/** Tasks that both started and succeeded in this window. */
	private final Durations startedAndEnded = new Durations();

	/** Whether tasks were waiting all the time since the window started. */
	private boolean hadBacklog;

	/** Successes per nanosecond with the low limit, or 0 if unknown. */
	private double lowRate;

	private int lowLimit;

	private boolean wasLowRateExact;

	AdaptiveLimit(int maxLimit) {
		this.maxLimit = maxLimit;
		this.doubling = new LimitDoubling(maxLimit);
		this.exactLimit = this.doubling.exactLimit();
		this.limit = (int) this.exactLimit;
	}

	int limit() {
		return this.limit;
	}

	/** Changes the highest limit. */
	void resize(int newMaxLimit) {
		this.maxLimit = newMaxLimit;
		if (this.doubling != null) {
			applyDoubling(new LimitDoubling(newMaxLimit));
		}
		else {
			lower(Math.min(this.limit, newMaxLimit));
		}
	}

	/** Scales the first limit by this instance's fraction of the group's partitions. */
	void share(double share) {
		if (this.doubling != null) {
			this.doubling.share(share);
			applyDoubling(this.doubling);
		}
	}

	private void applyDoubling(LimitDoubling phase) {
		this.exactLimit = phase.exactLimit();
		this.limit = (int) this.exactLimit;
		this.hadBacklog = false;
		this.doubling = phase.isOver() ? null : phase;
	}

	/** Continues from a lower limit. */
	void lower(int newLimit) {
		this.exactLimit = newLimit;
		this.limit = newLimit;
		this.lowRate = 0;
		this.hadBacklog = false;
		this.doubling = null;
	}

	/**
	 * Lowers the limit by one step and suspends the search, because timeouts have pushed
	 * the overload limit clearly below it. A small drop is ignored, because a few
	 * timeouts may be the fault of their tasks. So is a task that started before the last
	 * step down, because it ran with another limit.
	 * @param overloadLimit the limit that the timeouts allow
	 */
	void stepDownAfterTimeout(int overloadLimit, long startedNanos, long nowNanos) {
		if (overloadLimit <= this.limit - Math.max(2, this.limit / 10)
				&& (!this.isCoolingDown || startedNanos - this.steppedDownNanos > 0)) {
			lower((int) Math.max(1, this.limit / STEP));
			this.steppedDownNanos = nowNanos;
			this.isCoolingDown = true;
		}
	}

	void succeeded(long startedNanos, long nowNanos) {
		this.ended.add(nowNanos - startedNanos);
		if (startedNanos - this.startNanos >= 0) {
			this.startedAndEnded.add(nowNanos - startedNanos);
		}
	}

	/**
	 * Returns the limit to use from now on. Call it several times in each window.
	 * @param clockMillis time of day
	 * @param hasBacklog whether tasks wait for a slot
	 * @param overloadLimit the limit that timeouts and slow start allow; while it is
	 * lower than this limit, measurements are discarded
	 */
	int update(long clockMillis, long nowNanos, boolean hasBacklog, int overloadLimit) {
		this.hadBacklog &= hasBacklog;
		if (this.doubling != null) {
			doubleIfDue(this.doubling, nowNanos, hasBacklog, overloadLimit);
		}
		else if (clockMillis / this.windowMillis != this.window) {
			endWindow(nowNanos - this.startNanos, overloadLimit);
			this.window = clockMillis / this.windowMillis;
			beginMeasurement(nowNanos, hasBacklog);
			this.isCoolingDown &= nowNanos - this.steppedDownNanos < COOLDOWN_WINDOWS * this.neededWindowNanos;
			// Without a backlog, the limit has no effect and stays as it is.
			if (hasBacklog && !this.isCoolingDown) {
				this.limit = isHigh() ? high() : low();
			}
		}
		return this.limit;
	}

	private void beginMeasurement(long nowNanos, boolean hasBacklog) {
		this.startNanos = nowNanos;
		this.ended.clear();
		this.startedAndEnded.clear();
		this.hadBacklog = hasBacklog;
	}

	/**
	 * Ends a round of the doubling after a second or more. The round starts over if tasks
	 * did not wait all the time or the overload limit is lower, because the limit under
	 * test was then not used.
	 */
	private void doubleIfDue(LimitDoubling phase, long nowNanos, boolean hasBacklog, int overloadLimit) {
		long nanos = nowNanos - this.startNanos;
		if (!this.hadBacklog || overloadLimit < this.limit) {
			beginMeasurement(nowNanos, hasBacklog);
		}
		else if (nanos >= MIN_WINDOW_MILLIS * NANOS_PER_MILLI && phase.endRound(this.ended, nanos)) {
			applyDoubling(phase);
			fitWindowLength();
			beginMeasurement(nowNanos, !phase.isOver());
		}
	}

	private boolean isHigh() {
		return this.window % 2 != 0;
	}

	/**
	 * The limit of even windows. If the maximum is best, this limit stays only 5% below
	 * it, because half of the time is spent in these windows.
	 */
	private int low() {
		int belowMax = this.maxLimit - (this.maxLimit + 19) / 20;
		return (int) Math.max(1, Math.min(Math.round(this.exactLimit), belowMax));
	}

	private int high() {
		return (int) Math.min(this.maxLimit, Math.max(low() + 1, Math.round(this.exactLimit * STEP)));
	}

	/**
	 * Evaluates a window. The rate of a low window is remembered. The rate of the
	 * following high window is compared with it, which moves the limits.
	 */
	private void endWindow(long nanos, int overloadLimit) {
		double before = this.lowRate;
		this.lowRate = 0;
		// A window is short if the clock has jumped, or if the length has changed.
		if (!this.hadBacklog || nanos < this.windowMillis * NANOS_PER_MILLI / 2 || this.ended.count() == 0) {
			return;
		}
		if (this.startedAndEnded.count() == 0 || overloadLimit < this.limit) {
			fitWindowLength();
		}
		else if (!isHigh()) {
			this.lowRate = rate(nanos);
			this.lowLimit = this.limit;
			this.wasLowRateExact = isRateExact();
		}
		else {
			if (before > 0 && this.limit > this.lowLimit) {
				moveLimits(Math.log((double) this.limit / this.lowLimit), Math.log(rate(nanos) / before));
			}
			fitWindowLength();
		}
	}

	/**
	 * Successes per nanosecond. For slow tasks it is derived from their duration, because
	 * tasks that start together end together, so that a count would mislead.
	 */
	private double rate(long nanos) {
		return this.hasQuickTasks ? (double) this.ended.count() / nanos : this.limit / this.startedAndEnded.meanNanos();
	}

	/** A few slow tasks are enough to measure a rate if their durations hardly vary. */
	private boolean isRateExact() {
		return !this.hasQuickTasks && this.startedAndEnded.count() >= MIN_EQUAL_TASKS
				&& this.startedAndEnded.relativeError() <= EXACT_ERROR;
	}

	/**
	 * Moves both limits, at most by the factor 2.
	 * @param logLimitRatio by how much the high limit is higher, as a logarithm
	 * @param logRateRatio by how much its rate was higher, as a logarithm
	 */
	private void moveLimits(double logLimitRatio, double logRateRatio) {
		double trust = (this.wasLowRateExact && isRateExact()) ? 1
				: Math.min(1, Math.sqrt(this.startedAndEnded.count() / ENOUGH_TASKS));
		double change = GAIN * trust * (logRateRatio - logLimitRatio * LIMIT_PENALTY * Math.log(this.exactLimit));
		double factor = Math.max(0.5, Math.min(2, Math.exp(change)));
		this.exactLimit = Math.max(1, Math.min(this.maxLimit, this.exactLimit * factor));
	}

	/**
	 * Makes windows long enough to see the effect of a limit. Instances may choose
	 * different lengths. As each length is three times the one before, their high windows
	 * still overlap more than they would by chance.
	 */
	private void fitWindowLength() {
		this.hasQuickTasks = this.ended.meanNanos() < QUICK_MILLIS * NANOS_PER_MILLI;
		// A few slow tasks may hold most slots. They at most triple the window each
		// time, so that a single one does not stop the search for minutes.
		double slowNanos = Math.min(this.ended.weightedNanos(), this.windowMillis * NANOS_PER_MILLI);
		double taskNanos = Math.max(this.ended.meanNanos(), slowNanos);
		this.neededWindowNanos = Math.max(MIN_WINDOW_MILLIS * NANOS_PER_MILLI, 3 * taskNanos);
		this.windowMillis = MIN_WINDOW_MILLIS;
		while (this.windowMillis * NANOS_PER_MILLI < this.neededWindowNanos && this.windowMillis < MAX_WINDOW_MILLIS) {
			this.windowMillis *= 3;
		}
	}

}
