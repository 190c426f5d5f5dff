package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * The use of slots by a tenant or lane, as averages that fade with time. <em>Not
 * thread-safe.</em>
 */
public final class SlotUsage {

	private final Average recent = new Average(TimeUnit.SECONDS.toNanos(2));

	private final Average usual = new Average(TimeUnit.SECONDS.toNanos(30));

	private int inFlight;

	private long updatedNanos;

	/**
	 * Starts without a task.
	 * @param nowNanos current time
	 */
	public SlotUsage(long nowNanos) {
		this.updatedNanos = nowNanos;
	}

	/**
	 * Notes the time since the last call, and what has changed at its end.
	 * @param occupied number of occupied slots from now on
	 * @param started number of tasks that have started
	 * @param nowNanos current time
	 */
	public void update(int occupied, long started, long nowNanos) {
		long nanos = Math.max(0, nowNanos - this.updatedNanos);
		this.recent.add(nanos, this.inFlight, started);
		this.usual.add(nanos, this.inFlight, started);
		this.inFlight = occupied;
		this.updatedNanos = nowNanos;
	}

	/** Lets time pass without a change. */
	SlotUsage at(long nowNanos) {
		update(this.inFlight, 0, nowNanos);
		return this;
	}

	void addSlots(double slots) {
		this.recent.slots += slots;
	}

	/**
	 * Occupied slots.
	 * @return the number at the last update
	 */
	public int inFlight() {
		return this.inFlight;
	}

	/**
	 * Occupied slots on average, over the last seconds.
	 * @return the number
	 */
	public double slots() {
		return this.recent.slots;
	}

	/**
	 * Time for which a task keeps its slot. Running tasks count, too.
	 * @return the time
	 */
	public CallTime callTime() {
		return new CallTime(this.recent.nanosPerTask(), this.usual.nanosPerTask());
	}

	/**
	 * Rate of starts, over the last seconds.
	 * @return the tasks per second
	 */
	public double perSecond() {
		return this.recent.starts * TimeUnit.SECONDS.toNanos(1) / this.recent.fadingNanos;
	}

	private static final class Average {

		private final long fadingNanos;

		private double slots;

		private double starts;

		Average(long fadingNanos) {
			this.fadingNanos = fadingNanos;
		}

		void add(long nanos, int inFlight, long started) {
			double kept = Math.exp(-(double) nanos / this.fadingNanos);
			this.slots = this.slots * kept + inFlight * (1 - kept);
			this.starts = this.starts * kept + started;
		}

		/** Little's law. */
		double nanosPerTask() {
			return this.slots * this.fadingNanos / Math.max(Double.MIN_NORMAL, Math.max(this.starts, this.slots));
		}

	}

}
