package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * Measures how many slots a scope occupies and how many tasks it starts, as exponential
 * moving averages. The duration of its calls follows from these two: 10 occupied slots at
 * 50 starts a second mean 200 ms per call. <em>Not thread-safe.</em>
 */
public final class SlotUsage {

	/** After this time, a value has 1/e of its weight. */
	private static final double DECAY_NANOS = TimeUnit.SECONDS.toNanos(2);

	private double slots;

	private double starts;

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
		double kept = Math.exp(-nanos / DECAY_NANOS);
		this.slots = this.slots * kept + this.inFlight * (1 - kept);
		this.starts = this.starts * kept + started;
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
		this.slots += slots;
	}

	/** Occupied slots at the last update. */
	int inFlight() {
		return this.inFlight;
	}

	/** Occupied slots on average, over the last seconds. */
	double slots() {
		return this.slots;
	}

	/**
	 * Time for which a task keeps its slot; at most two seconds. By Little's law, that is
	 * the occupied slots divided by the rate of starts.
	 */
	double callNanos() {
		return this.slots * DECAY_NANOS / Math.max(Double.MIN_NORMAL, Math.max(this.starts, this.slots));
	}

	public ShareLoad toLoad(String name, int waiting, boolean isNew) {
		return new ShareLoad(name, this.inFlight, waiting, callNanos(), isNew,
				this.starts * TimeUnit.SECONDS.toNanos(1) / DECAY_NANOS);
	}

}
