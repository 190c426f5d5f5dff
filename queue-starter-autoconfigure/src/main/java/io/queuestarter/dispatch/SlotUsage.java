package io.queuestarter.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * The recent use of slots by a tenant or lane. Each figure fades within a few seconds.
 * <em>Not thread-safe.</em>
 */
public final class SlotUsage {

	private static final double FADING_NANOS = TimeUnit.SECONDS.toNanos(2);

	private int inFlight;

	private double slots;

	private double starts;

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
		double kept = Math.exp(-Math.max(0, nowNanos - this.updatedNanos) / FADING_NANOS);
		this.slots = this.slots * kept + this.inFlight * (1 - kept);
		this.starts = this.starts * kept + started;
		this.inFlight = occupied;
		this.updatedNanos = nowNanos;
	}

	/** Lets time pass without a change. */
	SlotUsage at(long nowNanos) {
		update(this.inFlight, 0, nowNanos);
		return this;
	}

	void add(SlotUsage other) {
		this.slots += other.slots;
	}

	/**
	 * Occupied slots.
	 * @return the number at the last update
	 */
	public int inFlight() {
		return this.inFlight;
	}

	/**
	 * Occupied slots on average.
	 * @return the number
	 */
	public double slots() {
		return this.slots;
	}

	/**
	 * Time for which a task keeps its slot, by Little's law. Running tasks count, too.
	 * @return the nanoseconds; exact only up to about a second
	 */
	public double nanosPerTask() {
		return this.slots * FADING_NANOS / Math.max(Double.MIN_NORMAL, Math.max(this.starts, this.slots));
	}

	/**
	 * Recent rate of starts.
	 * @return the tasks per second
	 */
	public double perSecond() {
		return this.starts * TimeUnit.SECONDS.toNanos(1) / FADING_NANOS;
	}

}
