package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * Measures how many slots a scope occupies and how many tasks it starts, as exponential
 * moving averages. The duration of its calls follows from these two: 10 occupied slots at
 * 50 starts a second mean 200 ms per call. <em>Not thread-safe.</em>
 */
public final class SlotUsage {

	private final Average recent = new Average(TimeUnit.SECONDS.toNanos(2));

	private final Average usual = new Average(TimeUnit.SECONDS.toNanos(30));

	private int inFlight;

	private long updatedNanos;

	public SlotUsage(long nowNanos) {
		this.updatedNanos = nowNanos;
	}

	/**
	 * Adds the time since the last update to the averages.
	 * @param occupied number of occupied slots from now on
	 * @param started number of tasks that have started since the last update
	 */
	public void update(int occupied, long started, long nowNanos) {
		long nanos = Math.max(0, nowNanos - this.updatedNanos);
		this.recent.add(nanos, this.inFlight, started);
		this.usual.add(nanos, this.inFlight, started);
		this.inFlight = occupied;
		this.updatedNanos += nanos;
	}

	/** Brings the averages up to the given time, and returns this object. */
	SlotUsage at(long nowNanos) {
		update(this.inFlight, 0, nowNanos);
		return this;
	}

	/**
	 * Adds the average slots of another scope, so that one object can sum up the scopes
	 * that are no longer measured separately.
	 */
	void addSlots(double slots) {
		this.recent.slots += slots;
	}

	/** Occupied slots at the last update. */
	public int inFlight() {
		return this.inFlight;
	}

	/** Occupied slots on average, over the last seconds. */
	public double slots() {
		return this.recent.slots;
	}

	/** Time for which a task keeps its slot. Running tasks count, too. */
	public CallTime callTime() {
		return new CallTime(this.recent.nanosPerTask(), this.usual.nanosPerTask());
	}

	/** Tasks started per second, over the last seconds. */
	public double perSecond() {
		return this.recent.starts * TimeUnit.SECONDS.toNanos(1) / this.recent.decayNanos;
	}

	private static final class Average {

		/** After this time, a value has 1/e of its weight. */
		private final long decayNanos;

		private double slots;

		private double starts;

		Average(long decayNanos) {
			this.decayNanos = decayNanos;
		}

		void add(long nanos, int inFlight, long started) {
			double kept = Math.exp(-(double) nanos / this.decayNanos);
			this.slots = this.slots * kept + inFlight * (1 - kept);
			this.starts = this.starts * kept + started;
		}

		/**
		 * By Little's law, the occupied slots divided by the rate of starts; at most
		 * {@code decayNanos}.
		 */
		double nanosPerTask() {
			return this.slots * this.decayNanos / Math.max(Double.MIN_NORMAL, Math.max(this.starts, this.slots));
		}

	}

}
