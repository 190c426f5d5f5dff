package io.queuestarter.internal.engine.room;

import io.queuestarter.internal.engine.admission.Lane;

/**
 * Detects that a lane makes no progress. Its waiting records then count as
 * {@link Blockers blocking} a nearly full partition, so that other lanes can continue.
 * <em>Consumer thread only.</em>
 */
final class LaneWatch {

	private final Lane lane;

	private long handled;

	private long lastProgressNanos;

	private boolean isStalled;

	LaneWatch(Lane lane, long nowNanos) {
		this.lane = lane;
		this.lastProgressNanos = nowNanos;
	}

	Lane lane() {
		return this.lane;
	}

	/**
	 * Checks for progress. Time in which the lane is idle, because it has no unsettled
	 * record, does not count as a stall.
	 */
	void update(boolean isIdle, long nowNanos) {
		long current = this.lane.settler().handledCount();
		if (isIdle || current != this.handled) {
			this.handled = current;
			this.lastProgressNanos = nowNanos;
		}
		this.isStalled = this.lane.dispatcher().isPaused() || this.lane.circuits().isPaused()
				|| nowNanos - this.lastProgressNanos >= this.lane.timeout().toNanos() / 2;
	}

	/** Whether the lane is paused, or nothing has succeeded for half a timeout. */
	boolean isStalled() {
		return this.isStalled;
	}

}
