package io.queuestarter.internal.engine.admission;

/**
 * Whether the records of one lane get anywhere. <em>Consumer thread only.</em>
 */
final class LaneWatch {

	private final Lane lane;

	private long handled;

	private long sinceNanos;

	private boolean isHeldUp;

	LaneWatch(Lane lane, long nowNanos) {
		this.lane = lane;
		this.sinceNanos = nowNanos;
	}

	Lane lane() {
		return this.lane;
	}

	/** An idle lane is not stuck: its time restarts with the next record. */
	void look(boolean isIdle, long nowNanos) {
		long current = this.lane.settler().handledCount();
		if (isIdle || current != this.handled) {
			this.handled = current;
			this.sinceNanos = nowNanos;
		}
		this.isHeldUp = this.lane.dispatcher().isPaused() || this.lane.circuits().isPaused()
				|| nowNanos - this.sinceNanos >= this.lane.timeout().toNanos() / 2;
	}

	/** Whether the lane is paused, or nothing has succeeded for half a timeout. */
	boolean isHeldUp() {
		return this.isHeldUp;
	}

}
