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

	/** Number of windows in which no higher limit is tried after timeouts. */
	private static final int REST = 10;

	/** The high limit divided by the low limit. */
	private static final double STEP = 1.25;

	/** Scales how far a measured difference in throughput moves the limits. */
	private static final double GAIN = 2;

	/**
	 * Sets the gain in throughput that a higher limit must bring. The required gain grows
	 * with the limit, which also makes the limits of several instances converge.
	 */
	private static final double PRICE = 0.05;

	/**
	 * With fewer tasks in a window, the measurement is noisy, so the limit moves less.
	 */
	private static final double ENOUGH_TASKS = 100;

	private static final long SHORTEST_MILLIS = 1000;

	/** Tasks below this mean duration count as quick. */
	private static final long QUICK_MILLIS = 200;

	/** The shortest window, tripled six times. */
	private static final long LONGEST_MILLIS = 729_000;

	private static final double NANOS_PER_MILLI = 1_000_000;

	private int most;

	/** The low limit, unrounded. */
	private double level;

	private int limit;

	/** The first phase of the search; null once it is over. */
	private @Nullable LimitDoubling doubling;

	/** Whether tasks are quick enough to measure the throughput by counting them. */
	private boolean isCounted;

	private long brakedNanos;

	private int restingWindows;

	private long windowMillis = SHORTEST_MILLIS;

	/** Number of the current window since 1970. */
	private long window;

	private long startNanos;

	/** Tasks that succeeded in this window, or in this round of the doubling. */
	private final Durations ended = new Durations();

	/** Tasks that both started and succeeded in this window. */
	private final Durations inside = new Durations();

	/** Whether tasks were waiting all the time since the window started. */
	private boolean hadBacklog;

	/** Successes per nanosecond with the low limit, or 0 if unknown. */
	private double lowRate;

	private int lowLimit;

	AdaptiveLimit(int most) {
		this.most = most;
		this.doubling = new LimitDoubling(most);
		this.level = this.doubling.level();
		this.limit = (int) this.level;
	}

	int limit() {
		return this.limit;
	}

	/** Changes the highest limit. */
	void resize(int newMost) {
		this.most = newMost;
		if (this.doubling != null) {
			follow(new LimitDoubling(newMost));
		}
		else {
			lower(Math.min(this.limit, newMost));
		}
	}

	/** Scales the first limit by this instance's fraction of the group's partitions. */
	void share(double share) {
		if (this.doubling != null) {
			this.doubling.share(share);
			follow(this.doubling);
		}
	}

	private void follow(LimitDoubling start) {
		this.level = start.level();
		this.limit = (int) this.level;
		this.hadBacklog = false;
		this.doubling = start.isOver() ? null : start;
	}

	/** Continues from a lower limit. */
	void lower(int newLimit) {
		this.level = newLimit;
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
	 * @param allowed the limit that the timeouts allow
	 */
	void braked(int allowed, long startedNanos, long nowNanos) {
		if (allowed <= this.limit - Math.max(2, this.limit / 10)
				&& (this.restingWindows == 0 || startedNanos - this.brakedNanos > 0)) {
			lower((int) Math.max(1, this.limit / STEP));
			this.brakedNanos = nowNanos;
			this.restingWindows = REST;
		}
	}

	void succeeded(long startedNanos, long nowNanos) {
		this.ended.add(nowNanos - startedNanos);
		if (startedNanos - this.startNanos >= 0) {
			this.inside.add(nowNanos - startedNanos);
		}
	}

	/**
	 * Returns the limit to use from now on. Call it several times in each window.
	 * @param clockMillis time of day
	 * @param hasBacklog whether tasks wait for a slot
	 * @param allowed the limit that timeouts and slow start allow; while it is lower than
	 * this limit, measurements are discarded
	 */
	int look(long clockMillis, long nowNanos, boolean hasBacklog, int allowed) {
		this.hadBacklog &= hasBacklog;
		if (this.doubling != null) {
			doubleIfDue(this.doubling, nowNanos, hasBacklog, allowed);
		}
		else if (clockMillis / this.windowMillis != this.window) {
			endWindow(nowNanos - this.startNanos, allowed);
			this.window = clockMillis / this.windowMillis;
			begin(nowNanos, hasBacklog);
			if (this.restingWindows > 0) {
				this.restingWindows--;
			}
			// Without a backlog, the limit has no effect and stays as it is.
			else if (hasBacklog) {
				this.limit = isHigh() ? high() : low();
			}
		}
		return this.limit;
	}

	private void begin(long nowNanos, boolean hasBacklog) {
		this.startNanos = nowNanos;
		this.ended.clear();
		this.inside.clear();
		this.hadBacklog = hasBacklog;
	}

	private void doubleIfDue(LimitDoubling start, long nowNanos, boolean hasBacklog, int allowed) {
		long nanos = nowNanos - this.startNanos;
		if (!this.hadBacklog || allowed < this.limit) {
			begin(nowNanos, hasBacklog);
		}
		else if (nanos >= SHORTEST_MILLIS * NANOS_PER_MILLI && start.endRound(this.ended, nanos)) {
			follow(start);
			fit();
			begin(nowNanos, !start.isOver());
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
		int belowMost = this.most - (this.most + 19) / 20;
		return (int) Math.max(1, Math.min(Math.round(this.level), belowMost));
	}

	private int high() {
		return (int) Math.min(this.most, Math.max(low() + 1, Math.round(this.level * STEP)));
	}

	private void endWindow(long nanos, int allowed) {
		double before = this.lowRate;
		this.lowRate = 0;
		// A window is short if the clock has jumped, or if the length has changed.
		if (!this.hadBacklog || nanos < this.windowMillis * NANOS_PER_MILLI / 2 || this.ended.count() == 0) {
			return;
		}
		if (this.inside.count() == 0 || allowed < this.limit) {
			fit();
		}
		else if (!isHigh()) {
			this.lowRate = rate(nanos);
			this.lowLimit = this.limit;
		}
		else {
			if (before > 0 && this.limit > this.lowLimit) {
				learn(Math.log((double) this.limit / this.lowLimit), Math.log(rate(nanos) / before));
			}
			fit();
		}
	}

	/**
	 * Successes per nanosecond. For slow tasks it is derived from their duration, because
	 * tasks that start together end together, so that a count would mislead.
	 */
	private double rate(long nanos) {
		return this.isCounted ? (double) this.ended.count() / nanos : this.limit / this.inside.meanNanos();
	}

	/**
	 * Moves both limits, at most by the factor 2.
	 * @param more by how much the high limit is higher, as a logarithm
	 * @param gained by how much its rate was higher, as a logarithm
	 */
	private void learn(double more, double gained) {
		double trust = Math.min(1, Math.sqrt(this.inside.count() / ENOUGH_TASKS));
		double change = GAIN * trust * (gained - more * PRICE * Math.log(this.level));
		double factor = Math.max(0.5, Math.min(2, Math.exp(change)));
		this.level = Math.max(1, Math.min(this.most, this.level * factor));
	}

	/**
	 * Makes windows long enough to see the effect of a limit. Instances may choose
	 * different lengths. As each length is three times the one before, their high windows
	 * still overlap more than they would by chance.
	 */
	private void fit() {
		this.isCounted = this.ended.meanNanos() < QUICK_MILLIS * NANOS_PER_MILLI;
		// A few slow tasks may hold most slots. They at most triple the window each
		// time, so that a single one does not stop the search for minutes.
		double slowNanos = Math.min(this.ended.weightedNanos(), this.windowMillis * NANOS_PER_MILLI);
		double taskNanos = Math.max(this.ended.meanNanos(), slowNanos);
		this.windowMillis = SHORTEST_MILLIS;
		while (this.windowMillis * NANOS_PER_MILLI < 3 * taskNanos && this.windowMillis < LONGEST_MILLIS) {
			this.windowMillis *= 3;
		}
	}

}
