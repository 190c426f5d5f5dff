package io.queuestarter.internal.engine.dispatch.limit;

import org.jspecify.annotations.Nullable;

/**
 * Searches for the number of tasks in flight at which the most tasks succeed per second.
 * <em>Not thread-safe.</em>
 */
/*
 * After the doubling, time is divided into windows. The limit is low in even windows and
 * a quarter higher in odd ones. After each pair, both limits rise if the higher one
 * processed more, else they fall. Near the best limit the two windows are on either side
 * of it.
 *
 * Windows follow the time of day, so all instances have their high limit at the same
 * time. If each instance tried alone, it would take throughput from the others, mistake
 * that for success, and all would grow until the service is overloaded. So the clocks
 * should differ by a tenth of a second at most.
 */
final class AdaptiveLimit {

	/** Windows without a higher limit after timeouts. */
	private static final int REST = 10;

	private static final double STEP = 1.25;

	private static final double GAIN = 2;

	/**
	 * The larger the limit, the more a higher one must process. This also makes the
	 * limits of several instances alike.
	 */
	private static final double PRICE = 0.05;

	/** With fewer tasks in a window, chance decides, and the limit moves less. */
	private static final double ENOUGH_TASKS = 100;

	private static final long SHORTEST_MILLIS = 1000;

	private static final long QUICK_MILLIS = 200;

	private static final long LONGEST_MILLIS = 729_000;

	private static final double NANOS_PER_MILLI = 1_000_000;

	private int most;

	/** The low limit, unrounded. */
	private double level;

	private int limit;

	/** Null once it is over. */
	private @Nullable LimitDoubling doubling;

	/** Whether tasks are quick enough to count them. */
	private boolean isCounted;

	private long brakedNanos;

	private int restingWindows;

	private long windowMillis = SHORTEST_MILLIS;

	/** Number of the current window since 1970. */
	private long window;

	private long startNanos;

	/** Tasks that ended in this window or round. */
	private final Durations ended = new Durations();

	/** Those of them that started in it, too. */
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
	 * Timeouts have lowered the limit, so the search takes a step back and rests. A few
	 * timeouts may be the fault of their tasks, and older tasks ran with another limit.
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
	 * @param nowNanos current time
	 * @param hasBacklog whether tasks wait for a slot
	 * @param allowed number of tasks that may be in flight in any case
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
	 * Stays close to the maximum if that is best, since half of the time is spent here.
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

	/** A count would mislead for slow tasks: those that start together end together. */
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
